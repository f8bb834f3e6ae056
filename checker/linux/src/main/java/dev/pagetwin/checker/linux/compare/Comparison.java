package dev.pagetwin.checker.linux.compare;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.observe.Costs;
import dev.pagetwin.checker.linux.observe.Observable;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Subject;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Visit;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.state.Dimension;
import dev.pagetwin.checker.linux.state.Move;
import dev.pagetwin.checker.linux.state.StartState;
import dev.pagetwin.checker.linux.state.StartStates;
import dev.pagetwin.checker.linux.state.State;
import dev.pagetwin.checker.linux.triage.Disturbance;
import dev.pagetwin.checker.linux.triage.ProgramSlice;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.checker.linux.vm.Vm;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The differences from the base that do not depend on when a program runs, or on which frames it gets.
 *
 * @param timed in how many transitions something differed only for those reasons
 * @param failures those that showed while the differences were confirmed
 */
public record Comparison(List<Change> changes, List<CostChange> costs, int timed, List<JobResult.Failed> failures) {
    /** So many transitions that are due are compared after the search, each with another path or type of call. */
    private static final int LATE_COMPARISONS = 32;

    private static final Pattern NUMBER = Pattern.compile("[+-]?\\d{1,18}");

    /** Confirms and groups what a search has seen. After a stop it confirms nothing more. */
    public static Comparison of(Corpus corpus, Stop stop) {
        Vm.Image unpatched = corpus.kernels().base();
        if (unpatched == null) {
            return new Comparison(List.of(), List.of(), 0, List.of());
        }
        Capabilities kernel = corpus.kernels().features();

        try (Runner tested = new Runner(corpus.kernels().tested());
                Runner base = new Runner(unpatched)) {
            Worker worker = new Worker(corpus.kernels(), stop);
            Pair pair = new Pair(kernel, corpus.valid(), tested, base, new ArrayList<>());
            Set<List<Object>> kinds = new HashSet<>();
            corpus.transitions().stream()
                    .filter(Comparison::isDue)
                    .filter(one ->
                            kinds.add(List.of(one.reach().path(), one.move().type())))
                    .limit(LATE_COMPARISONS)
                    .forEach(one -> corpus.add(pair.compare(one.from(), one.move(), worker)));
            List<Transition> transitions = corpus.transitions();
            int[] timed = {0};
            List<Change> changes =
                    Change.group(kernel, transitions, (one, name) -> pair.simplified(one, name, worker), one -> {
                        List<Difference> lasting = stop.requested() ? List.of() : pair.lasting(one);
                        timed[0] += lasting.size() < one.differences().size() && !stop.requested() ? 1 : 0;
                        return lasting;
                    });
            // An observable that differs without a race differs in races too, which says nothing new.
            Set<String> known = new HashSet<>();
            changes.forEach(change -> known.addAll(change.names()));
            corpus.total().changedRaces().stream()
                    .filter(race -> !corpus.isPrivate(race.from()))
                    .map(Change::of)
                    .filter(change -> known.addAll(change.names()))
                    .forEach(changes::add);
            return new Comparison(
                    changes,
                    CostChange.of(transitions, (one, metric) -> !stop.requested() && pair.lasts(one, metric)),
                    timed[0],
                    pair.failures);
        }
    }

    /** Whether a transition has differed in a page state, and was not compared in full. */
    public static boolean isDue(Transition one) {
        return one.reach().differs() && one.result() == Transition.Result.PASSED;
    }

    private record Pair(
            Capabilities kernel, StartStates valid, Runner tested, Runner base, List<JobResult.Failed> failures) {
        JobResult compare(State state, Move move, Worker worker) {
            JobResult result = worker.run(new Visit.Batch(
                    List.of(new Visit.Plan(state, List.of(move), Visit.Checks.COMPARE)), SearchBudget.JOB));
            failures.addAll(result.failures());
            return result;
        }

        /** The same calls from a start state with as many defaults as leave an observable different. */
        Transition simplified(Transition example, String name, Worker worker) {
            tested.close();
            base.close();
            Transition best = example;
            for (Dimension.Value value : StartState.DEFAULT.values()) {
                StartState start = valid.vary(best.from().start(), List.of(value));
                if (start != null
                        && start.unusual().size()
                                < best.from().start().unusual().size()) {
                    for (JobResult.Made made : compare(
                                    new State(start, best.from().moves()), best.move(), worker)
                            .transitions()) {
                        best = Change.has(made.transition().differences(), name) ? made.transition() : best;
                    }
                }
            }
            return best;
        }

        List<Difference> lasting(Transition transition) {
            List<Difference> lasting = new ArrayList<>(transition.differences());
            for (int i = 0; i < Disturbance.FEW.size() && !lasting.isEmpty(); i++) {
                Program whole = Visit.compared(transition.space(kernel));
                Subject.Observed now = repeat(tested, transition, whole, Disturbance.FEW.get(i));
                Subject.Observed was = repeat(base, transition, whole, Disturbance.FEW.get(i));
                lasting.removeIf(one -> now.outcome().failure() != null
                        || was.outcome().failure() != null
                        || !Comparison.lasts(
                                one,
                                now.behaviour().value(one.observable()),
                                was.behaviour().value(one.observable())));
            }
            return lasting;
        }

        /**
         * Of instructions, at least half of the difference must stay. A refill of the per-CPU page lists costs more
         * than many calls, and the boot decides which call has to make it.
         */
        boolean lasts(Transition transition, Costs.Metric metric) {
            if (metric.isExemption()) {
                return Disturbance.FEW.stream()
                        .allMatch(
                                one -> needs(tested, transition, metric, one) && !needs(base, transition, metric, one));
            }
            if (metric != Costs.Metric.INSTRUCTIONS) {
                return metric == Costs.Metric.INVALIDATIONS
                        || !lasting(transition).isEmpty();
            }
            Costs first = transition.cost();
            long difference = first == null ? 0 : first.difference(metric);
            int index = parkKhugepaged(transition.program()).size()
                    + transition.program().calls().size()
                    + 1;
            return Disturbance.FEW.stream().allMatch(disturbance -> {
                Trace.Cost now = repeat(tested, transition, transition.program(), disturbance)
                        .outcome()
                        .trace()
                        .cost(index);
                Trace.Cost was = repeat(base, transition, transition.program(), disturbance)
                        .outcome()
                        .trace()
                        .cost(index);
                return now != null
                        && was != null
                        && (now.interrupts() != was.interrupts()
                                || 2 * (now.instructions() - was.instructions()) * Long.signum(difference)
                                        >= Math.abs(difference));
            });
        }

        private boolean needs(Runner runner, Transition transition, Costs.Metric exemption, Disturbance disturbance) {
            Subject.Observed seen = repeat(runner, transition, transition.program(), disturbance);
            return exemption.uses(seen.outcome().monitoring().rules()) > 0;
        }

        /**
         * A process's first THP wakes khugepaged ({@code __khugepaged_enter}), which then races with the following calls.
         * After these calls and a sleep, it has made that scan and waits ten seconds for the next. A program that
         * lets khugepaged run must register by itself.
         */
        private List<Call> parkKhugepaged(Program program) {
            boolean races = program.setup().get(Arg.ORDER) == kernel.pmdOrder()
                    && program.calls().stream().noneMatch(call -> call.type() == CallType.KHUGEPAGED);
            String calls = "setup pages=%1$d; mmap len=%1$d; store data=1; munmap len=%1$d";
            return races
                    ? Program.parse(calls.formatted(1 << kernel.pmdOrder())).calls()
                    : List.of();
        }

        private Subject.Observed repeat(Runner runner, Transition transition, Program whole, Disturbance disturbance) {
            List<Call> first = parkKhugepaged(transition.program());
            Program delayed = new Program(whole.setup(), first)
                    .then(disturbance.delay(whole).calls());
            Program path = ProgramSlice.through(
                    delayed, first.size() + transition.program().calls().size());
            Program earlier = disturbance.earlier(whole.setup());
            Subject.Observed seen = new Subject(runner, any -> {}).observe(earlier, path, delayed);
            if (runner == tested && seen.outcome().failure() != null) {
                failures.add(new JobResult.Failed(
                        List.of(earlier),
                        seen.outcome().program(),
                        seen.outcome().failures(),
                        null));
            }
            return seen;
        }
    }

    /**
     * A disturbance moves counters on both kernels, so only the direction of their difference must stay. Anything else
     * must not take the other kernel's value.
     */
    static boolean lasts(Difference first, String ours, String theirs) {
        if (first.observable().category() != Observable.Category.COUNTER) {
            return !ours.equals(theirs) && !ours.equals(first.was()) && !theirs.equals(first.now());
        }
        return !ours.equals(theirs) && direction(ours, theirs) == direction(first.now(), first.was());
    }

    /** 0 unless both start with a number. */
    private static int direction(String now, String was) {
        Matcher one = NUMBER.matcher(now);
        Matcher other = NUMBER.matcher(was);
        return one.lookingAt() && other.lookingAt()
                ? Long.compare(Long.parseLong(one.group()), Long.parseLong(other.group()))
                : 0;
    }
}
