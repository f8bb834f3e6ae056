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
 * Counts which races an exhaustive search has reached, as one group of its {@link CoverageCounters}. A race is counted
 * in each state in which two activities are in progress at once. The counters are in this order:
 *
 * <ol>
 *   <li>each pair of calls, in two processes;
 *   <li>each call together with each kind of background work: reclaim, migration, writeback and swapoff.
 * </ol>
 */
final class RaceCounters {
    /** The kinds of call that a process can be in the middle of, such as a fork or a swap-in. */
    private static final List<Class<?>> CALLS = Arrays.asList(Call.class.getPermittedSubclasses());

    /** The kinds of work that the kernel does in the background. */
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

    /** The name of each counter. */
    static final List<String> NAMES = names();

    /** The index of the first of these counters among all coverage counters. */
    private final int firstCounter;

    /** For each of the {@link #CALLS}, the number of processes that are in it. */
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

    /** Counts the races that are under way in a state. */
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
