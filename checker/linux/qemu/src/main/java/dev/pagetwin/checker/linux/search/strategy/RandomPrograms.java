package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Subject;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Visit;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.compat.Compatibility;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs long programs with arbitrary ranges and values, from a start state or from a state in which the patch runs. A
 * call that reaches new code is made again as a transition, and so joins the corpus.
 */
public final class RandomPrograms implements Source {
    private static final int PROGRAMS = 4, CALLS = 30, FEW_CALLS = 4;

    private final Corpus corpus;
    private final List<StartState> starts;
    private final Dice dice;
    private final CorpusQueue states;
    private final BitSet executed = new BitSet();
    private final Set<CallType> typesThatRanPatch = EnumSet.noneOf(CallType.class);
    private final Deque<State> promisingCalls = new ArrayDeque<>();
    private int batches;

    public RandomPrograms(Corpus corpus, List<StartState> starts, Dice dice) {
        this.corpus = corpus;
        this.starts = starts;
        this.dice = dice;
        this.states = CorpusQueue.repeating(
                corpus,
                transition -> !transition.move().injected() && transition.from().depth() < CALLS);
    }

    @Override
    public @Nullable Job next() {
        if (!promisingCalls.isEmpty()) {
            return asTransition(promisingCalls.remove());
        }
        List<State> from = new ArrayList<>();
        Set<CallType> favoured = new TreeSet<>();
        for (Transition transition : states.next(PROGRAMS / 2)) {
            from.add(dice.oneIn(2) ? transition.from() : transition.after());
            favoured.add(transition.move().type());
        }
        while (from.size() < PROGRAMS) {
            from.add(new State(dice.of(starts)));
        }
        // The first use of each swap device looks like a leak, which takes further runs to refute.
        List<Dimension.Value> device = List.of(from.get(0).start().get("swap"));
        from.replaceAll(state -> new State(
                Objects.requireNonNullElse(corpus.valid().vary(state.start(), device), state.start()), state.moves()));
        // Once zswap has been on, the kernel reads no large folio from swap for the rest of the batch.
        from.sort(Comparator.comparing(state -> state.start().is("zswap=on")));
        batches++;
        // A batch counts as two jobs, so every other one gets two CPUs.
        int cpus = corpus.indexing()
                ? 1
                : SearchBudget.cpus(2 * batches, corpus.kernels().features());
        return new Batch(from, List.copyOf(favoured), cpus, dice.seed());
    }

    /**
     * Makes a call of a random program as a transition. Few earlier calls matter, so it first keeps only the last ones.
     */
    private static Job asTransition(State afterCall) {
        List<Move> earlier = afterCall.before().moves();
        Set<Visit.Plan> plans = new LinkedHashSet<>();
        for (int kept : List.of(1, FEW_CALLS, earlier.size())) {
            State state =
                    new State(afterCall.start(), earlier.subList(Math.max(0, earlier.size() - kept), earlier.size()));
            plans.add(new Visit.Plan(state, List.of(afterCall.last()), Visit.Checks.DIRECTED));
        }
        return new Visit.Batch(List.copyOf(plans), SearchBudget.JOB);
    }

    /** One program from each state. The guest with two CPUs also poisons free pages, and charges kernel memory. */
    record Batch(List<State> from, List<CallType> favoured, int cpus, long seed) implements Job {
        private record Start(State state, int calls) {}

        @Override
        public void run(Worker worker) {
            Capabilities kernel = worker.kernels().features();
            Dice dice = new Dice(seed);
            List<Start> starts = new ArrayList<>();
            List<Program> programs = new ArrayList<>();
            for (State state : from) {
                AddressSpace space = AddressSpace.of(kernel, state);
                if (space != null) {
                    Program start = space.program();
                    // No transition has I/O that runs beside the program.
                    Call setup = cpus == 1
                            ? start.setup()
                            : Race.onCpus(start.setup(), cpus).with(Arg.SLOW_IO, false);
                    starts.add(new Start(state, start.calls().size()));
                    programs.add(
                            ProgramGenerator.after(new Program(setup, start.calls()), CALLS, favoured, kernel, dice));
                }
            }
            List<Outcome> outcomes = LeakCheck.test(worker, programs);
            for (int i = 0; i < outcomes.size() && !worker.requested(); i++) {
                Outcome outcome = outcomes.get(i);
                worker.result().statistics().addRandomProgram(outcome);
                if (outcome.failure() == null) {
                    addCalls(worker, starts.get(i), outcome);
                    compare(worker, outcome);
                }
            }
        }

        private void addCalls(Worker worker, Start start, Outcome outcome) {
            State state = start.state;
            for (int call = start.calls + 1; call <= outcome.judged(); call++) {
                state = state.then(Move.of(outcome.program().calls().get(call - 1), CallTable.Part.GIVEN));
                Code code = outcome.trace().code(call, call);
                if (worker.kernels().directed()) {
                    code = code.within(worker.kernels().patch().functions());
                }
                if (!code.isEmpty()) {
                    worker.result().randomCalls().add(new JobResult.RandomCall(state, code));
                }
            }
        }

        /**
         * Looks for regressions on one CPU, where two kernels must agree. See {@link Compatibility#comparableCalls}.
         */
        private static void compare(Worker worker, Outcome outcome) {
            Subject base = worker.base();
            Call setup = outcome.program().setup().with(Arg.CPUS, 1).with(Arg.KMEM, false);
            Program program = new Program(setup, outcome.program().calls());
            if (base != null && Regression.possible(outcome, 1)) {
                Outcome theirs = base.runner().run(program);
                // The first outcome came after other programs, so a regression must repeat without them.
                Outcome ours = Regression.between(theirs, outcome) == null
                        ? outcome
                        : worker.tested().runner().run(program);
                worker.report(List.of(), ours, null);
                worker.compare(ours, theirs);
            }
        }
    }

    @Override
    public void learn(Job job, JobResult result) {
        executed.or(corpus.ranByCalls());
        List<JobResult.RandomCall> byNewCode = result.randomCalls().stream()
                .sorted(Comparator.comparingInt(call -> -call.code().missingIn(executed)))
                .toList();
        for (int i = 0; i < byNewCode.size() && promisingCalls.size() < PROGRAMS; i++) {
            JobResult.RandomCall call = byNewCode.get(i);
            Move move = call.after().last();
            boolean hit =
                    !call.code().within(corpus.kernels().patch().changed()).isEmpty();
            boolean newCode = call.code().addTo(executed);
            boolean newCallInPatch = hit && typesThatRanPatch.add(move.type());
            if (newCode || newCallInPatch) {
                promisingCalls.add(call.after());
            }
        }
    }
}
