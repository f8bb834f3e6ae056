package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.search.Session;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Runs transitions to the exit of their processes, which leak checks need, and with injected failures. That takes
 * several times as long, so it is done once for each root, type of call and way through the patch.
 */
final class WholePrograms {
    private final Kernels kernels;
    private final Explorer.Triage triage;
    private final Explorer.Monitor monitor;

    private final Ending ending;
    private final Session session;

    /** The transitions that were checked for leaks, by {@link Transition#kind}. */
    private final Set<List<Object>> checked = new HashSet<>();

    private final List<Transition> failedPrivately = new ArrayList<>();

    WholePrograms(Kernels kernels, Explorer.Triage triage, Explorer.Monitor monitor) {
        this.kernels = kernels;
        this.triage = triage;
        this.monitor = monitor;
        this.ending = new Ending(triage, monitor);
        this.session = new Session(triage.runner(), triage.bugs(), ending);
    }

    /** One of each kind. */
    private static List<Transition> chosen(List<Transition> transitions) {
        Set<List<Object>> kinds = new HashSet<>();
        return Novelty.order(
                transitions.stream().filter(one -> kinds.add(one.kind())).toList());
    }

    /** Checks the kinds that were not checked before. Returns the work done; like the budget it is in average calls. */
    long checkLeaks(List<Transition> transitions, long budget) {
        return checkChosen(chosen(transitions), budget);
    }

    private List<Transition> unchecked(List<Transition> chosen) {
        return chosen.stream().filter(one -> !checked.contains(one.kind())).toList();
    }

    private long checkChosen(List<Transition> chosen, long budget) {
        return each("leaks", unchecked(chosen), budget, one -> {
            checked.add(one.kind());
            if (session.test(program(one), false).failures().stream().anyMatch(Failure::sensitive)) {
                failedPrivately.add(one);
            }
        });
    }

    /** Checks for leaks, and then fails each allocation and I/O in turn if there is a patch. */
    long finish(List<Transition> transitions, long budget) {
        List<Transition> chosen = chosen(transitions);
        List<Transition> ran = chosen.stream().filter(Transition::passed).toList();
        List<Transition> injectable = chosen.stream()
                .filter(one ->
                        kernels.marked() && !CallTable.row(one.call().type()).has(CallRow.Flag.NO_INJECTION))
                .toList();
        long work = checkChosen(ran, injectable.isEmpty() ? budget : budget / 4);
        List<Transition> injected = new ArrayList<>();
        work += each("injected failures", injectable, budget - work, one -> {
            injected.add(one);
            inject(one);
        });
        statistics().add(Exploration.UNCHECKED, unchecked(ran).size());
        statistics().add(Exploration.UNINJECTED, injectable.size() - injected.size());
        return work;
    }

    /** The transitions that have passed, and whose whole program may show a security bug. */
    List<Transition> failedPrivately() {
        return failedPrivately;
    }

    Statistics statistics() {
        return session.statistics();
    }

    private long each(String stage, List<Transition> transitions, long budget, Consumer<Transition> test) {
        long start = work();
        for (int i = 0; i < transitions.size() && work() - start < budget && !enough(); i++) {
            monitor.progress(stage, i, transitions.size());
            test.accept(transitions.get(i));
        }
        session.endBatch();
        // The threads of the search can use its VM.
        triage.runner().close();
        return work() - start;
    }

    /** The runner counts a call without its share of the leak checks. */
    private long work() {
        return triage.runner().cost() / 2;
    }

    private Program program(Transition transition) {
        Alphabet.Move move = transition.move(kernels.features());
        List<Call> calls = new ArrayList<>(List.of(move.call()));
        calls.addAll(transition.from().root().trip(move.after()));
        Program program = transition.from().then(calls);
        return transition.open() ? new Program(program.setup().with(Arg.UNCHECKED, true), program.calls()) : program;
    }

    private void inject(Transition transition) {
        Program program = program(transition);
        int index = transition.from().path().calls().size();
        failEach(program, index);
        Transition.Costs cost = transition.cost();
        if (cost == null || cost.now().get(Transition.Metric.SWAP_IO.ordinal()) > 0) {
            failEach(new Program(program.setup().with(Arg.IO_ERRORS, true), program.calls()), index);
        }
    }

    private void failEach(Program program, int index) {
        for (int n = 1; n <= Exploration.MAX_INJECTIONS && !enough(); n++) {
            int nth = n;
            Program failing = program.with(index, call -> call.with(Arg.FAIL_NTH, nth));
            if (kernels.features().lacks(failing) != null || !failing.defined().equals(failing)) {
                return;
            }
            Trace.Completion done = session.test(failing, false).trace().completion(index + 1);
            if (done == null || !done.injected()) {
                return;
            }
        }
        statistics().add(Exploration.CAPPED, enough() ? 0 : 1);
    }

    /** After a new failure or a stop. */
    boolean enough() {
        return ending.enough();
    }

    private record Ending(Explorer.Triage triage, Stop stop) implements Search.Monitor {
        @Override
        public boolean enough() {
            return requested() || triage.bugs().all().stream().anyMatch(triage.ends());
        }

        @Override
        public boolean requested() {
            return stop.requested();
        }

        @Override
        public void advance(long calls) {}
    }
}
