package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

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
    private final Subject screener;

    /** The transitions that were checked for leaks, by {@link Transition#kind}. */
    private final Set<List<Object>> checked = new HashSet<>();

    private final List<Transition> failedPrivately = new ArrayList<>();

    WholePrograms(Kernels kernels, Explorer.Triage triage, Explorer.Monitor monitor) {
        this.kernels = kernels;
        this.triage = triage;
        this.monitor = monitor;
        this.ending = new Ending(triage, monitor);
        this.screener = new Subject(kernels.tested());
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

    /**
     * Checks for leaks, and then fails each allocation and I/O in turn if there is a patch.
     *
     * @param screening a further budget, for those that the first leaves without injected failures
     */
    long finish(List<Transition> transitions, long budget, long screening) {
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
        screen(injectable.subList(injected.size(), injectable.size()), screening);
        return work;
    }

    /**
     * Injects failures from the saved state before each call, which is several times as cheap and sees no leak. A
     * failure that leads through the changed functions in a new way then runs as a whole program.
     */
    private void screen(List<Transition> transitions, long budget) {
        Map<Integer, Program> byWay = new LinkedHashMap<>();
        int done = 0;
        try (screener) {
            for (; done < transitions.size() && screener.work() < budget * 2 / 3 && !enough(); done++) {
                monitor.progress("injected failures", screener.work(), budget);
                screen(transitions.get(done), byWay);
            }
        }
        statistics().add(Exploration.UNINJECTED, transitions.size() - done);
        checkAlone(List.copyOf(byWay.values()), budget / 3, Exploration.WHOLE_SCREENED);
    }

    /** The trip to swap is made once for each way. */
    private void screen(Transition transition, Map<Integer, Program> byWay) {
        Program plain = transition.from().path();
        Program withErrors = withIoErrors(plain);
        Program path = kernels.features().lacks(withErrors) == null ? withErrors : plain;
        int index = path.calls().size();
        Program whole = path == plain ? program(transition) : withIoErrors(program(transition));
        Set<Integer> ways = new HashSet<>();
        failEach(whole, index, failing -> {
            Outcome entered = screener.pauseAfter(path);
            if (!entered.paused()) {
                statistics().add(Exploration.UNINJECTED, 1);
                judge(entered);
                return false;
            }
            Outcome outcome = screener.resume(
                    new Program(path.setup(), failing.calls().subList(0, index + 1)), transition.open());
            boolean injected = injected(outcome, index);
            int way = outcome.trace().path(index + 1, kernels.around());
            if (injected && outcome.paused() && ways.add(way)) {
                outcome = screener.resume(new Program(path.setup(), failing.calls()), transition.open());
            }
            statistics().add(Exploration.SCREENED, injected ? 1 : 0);
            if (outcome.failure() != null) {
                judge(outcome);
                return false;
            }
            if (injected && way != 0 && way != transition.way().context()) {
                byWay.putIfAbsent(way, failing);
            }
            return injected;
        });
    }

    /** The judge takes over the VM, and gives it back. */
    private void judge(Outcome outcome) {
        screener.close();
        triage.bugs().add(List.of(), outcome.program(), outcome.failures());
        triage.runner().close();
    }

    /**
     * Runs each program from the initial state, where its race or its injected failure hits the same place again, with
     * the leak checks. Returns for how many the budget was enough.
     */
    int checkAlone(List<Program> programs, long budget, String counter) {
        long before = statistics().get(counter);
        each("leaks", programs, budget, program -> {
            session.test(program, false);
            session.endBatch();
            statistics().add(counter, 1);
        });
        return (int) (statistics().get(counter) - before);
    }

    /** The transitions that have passed, and whose whole program may show a security bug. */
    List<Transition> failedPrivately() {
        return failedPrivately;
    }

    /** It has made the calls with failures that were injected from a saved state. */
    Subject screener() {
        return screener;
    }

    Statistics statistics() {
        return session.statistics();
    }

    private <T> long each(String stage, List<T> all, long budget, Consumer<T> test) {
        long start = work();
        for (int i = 0; i < all.size() && work() - start < budget && !enough(); i++) {
            monitor.progress(stage, i, all.size());
            test.accept(all.get(i));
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
        Predicate<Program> run = failing -> injected(session.test(failing, false), index);
        failEach(program, index, run);
        Transition.Costs cost = transition.cost();
        if (cost == null || cost.now().get(Transition.Metric.SWAP_IO.ordinal()) > 0) {
            failEach(withIoErrors(program), index, run);
        }
    }

    private static Program withIoErrors(Program program) {
        return new Program(program.setup().with(Arg.IO_ERRORS, true), program.calls());
    }

    private static boolean injected(Outcome outcome, int index) {
        Trace.Completion done = outcome.trace().completion(index + 1);
        return done != null && done.injected();
    }

    /** {@code run} says whether to go on with the next allocation. */
    private void failEach(Program program, int index, Predicate<Program> run) {
        for (int n = 1; n <= Exploration.MAX_INJECTIONS && !enough(); n++) {
            int nth = n;
            Program failing = program.with(index, call -> call.with(Arg.FAIL_NTH, nth));
            if (kernels.features().lacks(failing) != null || !failing.defined().equals(failing) || !run.test(failing)) {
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
