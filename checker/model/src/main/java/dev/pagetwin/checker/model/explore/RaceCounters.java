package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Counts the states in which two activities are in progress at once: each pair of calls, and then each call with each
 * kind of background work.
 */
final class RaceCounters {
    private static final List<Class<?>> CALLS = Arrays.asList(Call.class.getPermittedSubclasses());

    private enum BackgroundWork {
        /** Reclaim shows in a state as the lock that it holds on a folio. */
        RECLAIM("a locked folio"),
        MIGRATION("migration"),
        WRITEBACK("writeback"),
        SWAPOFF("swapoff");

        private final String nameInReports;

        BackgroundWork(String nameInReports) {
            this.nameInReports = nameInReports;
        }

        boolean isRunningIn(Machine m) {
            return switch (this) {
                case RECLAIM -> m.folios().any(folio -> folio.lock() == FolioLock.RECLAIM);
                case MIGRATION -> m.folios().any(folio -> folio.lock() == FolioLock.MIGRATION);
                case WRITEBACK -> m.folios().any(Folio::writeback);
                case SWAPOFF -> m.swapoffRunning();
            };
        }
    }

    private static final BackgroundWork[] BACKGROUND_WORK = BackgroundWork.values();

    static final List<String> NAMES = names();

    private final int firstCounter;

    private final int[] processesInCall = new int[CALLS.size()];

    RaceCounters(int firstCounter) {
        this.firstCounter = firstCounter;
    }

    private static List<String> names() {
        List<String> names = new ArrayList<>();
        for (int first = 0; first < CALLS.size(); first++) {
            for (int second = 0; second <= first; second++) {
                names.add(callName(first) + " with " + callName(second));
            }
        }
        for (BackgroundWork work : BACKGROUND_WORK) {
            for (int call = 0; call < CALLS.size(); call++) {
                names.add(callName(call) + " with " + work.nameInReports);
            }
        }
        return List.copyOf(names);
    }

    private static String callName(int call) {
        return OpKind.toKebabCase(CALLS.get(call).getSimpleName());
    }

    void count(Machine m, Sink sink) {
        boolean isAnyCallInProgress = m.mms().any(mm -> mm.call() != null);
        if (!isAnyCallInProgress) {
            return;
        }
        Arrays.fill(processesInCall, 0);
        m.mms().forEach((_, mm) -> {
            Call call = mm.call();
            if (call != null) {
                processesInCall[CALLS.indexOf(call.getClass())]++;
            }
        });

        // These loops visit the counters in the same order as the loops in names().
        int counter = firstCounter;
        for (int first = 0; first < processesInCall.length; first++) {
            for (int second = 0; second <= first; second++) {
                if (areBothInProgress(first, second)) {
                    sink.count(counter);
                }
                counter++;
            }
        }
        for (BackgroundWork work : BACKGROUND_WORK) {
            boolean isRunning = work.isRunningIn(m);
            for (int processes : processesInCall) {
                if (isRunning && processes > 0) {
                    sink.count(counter);
                }
                counter++;
            }
        }
    }

    private boolean areBothInProgress(int firstCall, int secondCall) {
        if (firstCall == secondCall) {
            return processesInCall[firstCall] > 1;
        }
        return processesInCall[firstCall] > 0 && processesInCall[secondCall] > 0;
    }
}
