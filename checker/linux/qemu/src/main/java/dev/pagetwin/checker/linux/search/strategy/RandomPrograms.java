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
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.compat.Compatibility;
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
 * Runs long random programs, with arbitrary ranges and values. Each job runs a batch of programs, checks them for
 * leaks, and compares them with the base, the kernel without the patch.
 *
 * <p>A program begins by building a {@link State}: a prepared mapping (a {@link StartState}), and the calls ({@link
 * Move}s) made after it. A {@link Transition} is one call that the search has tested in a state, and the {@link Corpus}
 * keeps the interesting transitions. Half of the programs begin with the state of such a transition, and favour its
 * type of call. The others begin with a bare start state.
 *
 * <p>If a call of a random program reaches new code, a later job repeats that call as a transition. This puts it into
 * the corpus, where the other strategies find it.
 */
public final class RandomPrograms implements Source {
    private static final int PROGRAMS_PER_JOB = 4;
    private static final int CALLS_PER_PROGRAM = 30;

    /** How many of the earlier calls {@link #asTransition} keeps in its second attempt. */
    private static final int FEW_CALLS = 4;

    private final Corpus corpus;
    private final List<StartState> starts;
    private final Dice dice;
    /** The transitions of the corpus whose states the programs continue. */
    private final CorpusQueue transitions;
    /** The instructions that transitions or queued calls have run. Any other instruction is new. */
    private final BitSet knownCode = new BitSet();

    private final Set<CallType> typesThatRanPatch = EnumSet.noneOf(CallType.class);

    /** The calls that wait to be repeated as transitions. Each is given as a state whose last move is the call. */
    private final Deque<State> promisingCalls = new ArrayDeque<>();

    /** How many batches have been planned. */
    private int batches;

    public RandomPrograms(Corpus corpus, List<StartState> starts, Dice dice) {
        this.corpus = corpus;
        this.starts = starts;
        this.dice = dice;
        // A transition is usable if it has no injected failure, and its state has fewer calls than a program.
        this.transitions = CorpusQueue.repeating(
                corpus,
                transition -> !transition.move().injected() && transition.from().depth() < CALLS_PER_PROGRAM);
    }

    @Override
    public @Nullable Job next() {
        if (!promisingCalls.isEmpty()) {
            return asTransition(promisingCalls.remove());
        }
        List<State> from = new ArrayList<>();
        Set<CallType> favoured = new TreeSet<>();
        for (Transition transition : transitions.next(PROGRAMS_PER_JOB / 2)) {
            // Begin either just before or just after the transition's call.
            from.add(dice.oneIn(2) ? transition.from() : transition.after());
            favoured.add(transition.move().type());
        }
        while (from.size() < PROGRAMS_PER_JOB) {
            from.add(new State(dice.of(starts)));
        }
        // All programs get the same swap device. The first use of a device looks like a leak, and ruling that out is
        // costly.
        List<Dimension.Value> device = List.of(from.get(0).start().get("swap"));
        from.replaceAll(state -> withValuesIfValid(state, device));
        // Programs with zswap come last (false sorts before true). Once zswap has been on, the kernel reads no large
        // folio from swap, which would weaken the later programs.
        from.sort(Comparator.comparing(state -> state.start().is("zswap=on")));
        batches++;
        // SearchBudget.cpus() picks the CPUs by a job's number. Doubling the number gives every other batch two CPUs.
        int cpus = corpus.indexing()
                ? 1
                : SearchBudget.cpus(2 * batches, corpus.kernels().features());
        return new Batch(from, List.copyOf(favoured), cpus, dice.seed());
    }

    /** Returns a state whose start state has these values, or the same state if no valid start state has them. */
    private State withValuesIfValid(State state, List<Dimension.Value> values) {
        StartState varied = corpus.validStartStates().vary(state.start(), values);
        return new State(Objects.requireNonNullElse(varied, state.start()), state.moves());
    }

    /**
     * Returns the job that repeats the last call of a state as a transition. Usually few of the earlier calls matter,
     * so the call is tried three times: after only the previous call, after the last few calls, and after all earlier
     * calls.
     */
    private static Job asTransition(State afterCall) {
        List<Move> earlier = afterCall.before().moves();
        Set<Visit.Plan> plans = new LinkedHashSet<>();
        for (int kept : List.of(1, FEW_CALLS, earlier.size())) {
            List<Move> lastMoves = earlier.subList(Math.max(0, earlier.size() - kept), earlier.size());
            State state = new State(afterCall.start(), lastMoves);
            plans.add(new Visit.Plan(state, List.of(afterCall.last()), Visit.Checks.DIRECTED));
        }
        return new Visit.Batch(List.copyOf(plans), SearchBudget.STEPS_PER_JOB);
    }

    /**
     * The job that generates and runs one program from each state.
     *
     * @param favoured the types of call that the programs make more often
     * @param cpus the guest's CPUs. The guest with two also poisons free pages, and charges kernel memory.
     */
    record Batch(List<State> from, List<CallType> favoured, int cpus, long seed) implements Job {
        /** The state in which a program begins, and the number of calls that build it. */
        private record Start(State state, int calls) {}

        @Override
        public void run(Worker worker) {
            Capabilities kernel = worker.kernels().features();
            Dice dice = new Dice(seed);
            List<Start> starts = new ArrayList<>();
            List<Program> programs = new ArrayList<>();
            for (State state : from) {
                // Get the calls that build the state. The result is null if the state is impossible on this kernel.
                AddressSpace space = AddressSpace.of(kernel, state);
                if (space != null) {
                    Program start = space.program();
                    // On two CPUs, SLOW_IO is switched off, so that I/O runs concurrently with the program. No
                    // transition tests that.
                    Call setup = cpus == 1
                            ? start.setup()
                            : Race.onCpus(start.setup(), cpus).with(Arg.SLOW_IO, false);
                    starts.add(new Start(state, start.calls().size()));
                    programs.add(ProgramGenerator.after(
                            new Program(setup, start.calls()), CALLS_PER_PROGRAM, favoured, kernel, dice));
                }
            }
            // Run the programs, with a leak check. The loop below ends early if a stop is requested.
            List<Outcome> outcomes = LeakCheck.test(worker, programs);
            for (int i = 0; i < outcomes.size() && !worker.shouldStop(); i++) {
                Outcome outcome = outcomes.get(i);
                worker.result().statistics().addRandomProgram(outcome);
                if (outcome.failure() == null) {
                    recordCodeOfCalls(worker, starts.get(i), outcome);
                    compare(worker, outcome);
                }
            }
        }

        /**
         * Adds each random call to the job's result, with the code that it ran. If there is a patch, only the code in
         * changed functions is recorded.
         */
        private void recordCodeOfCalls(Worker worker, Start start, Outcome outcome) {
            State state = start.state;
            // Calls are numbered from 1, and judged() is the number of the last call that was checked. Part.GIVEN makes
            // a move keep the exact pages of its call.
            for (int call = start.calls + 1; call <= outcome.judged(); call++) {
                state = state.then(Move.of(outcome.program().calls().get(call - 1), CallTable.Part.GIVEN));
                Code code = outcome.trace().code(call, call);
                if (worker.kernels().hasChangedCode()) {
                    code = code.within(worker.kernels().patch().functions());
                }
                if (!code.isEmpty()) {
                    worker.result().randomCalls().add(new JobResult.RandomCall(state, code));
                }
            }
        }

        /**
         * Looks for a regression: something that works only on the base. The comparison uses a guest with one CPU,
         * since only there must two kernels agree; see {@link Compatibility#comparableCalls}.
         */
        private static void compare(Worker worker, Outcome outcome) {
            Subject base = worker.base();
            Call setup = outcome.program().setup().with(Arg.CPUS, 1).with(Arg.KMEM, false);
            Program program = new Program(setup, outcome.program().calls());
            if (base != null && Regression.possible(outcome, /* first= */ 1)) {
                Outcome theirs = base.runner().run(program);
                // The given outcome comes from a batch, where other programs ran first. If it shows a regression, the
                // program runs again alone to confirm it.
                boolean seemsToRegress = Regression.between(theirs, outcome) != null;
                Outcome ours = seemsToRegress ? worker.tested().runner().run(program) : outcome;
                // Report any failure of our run, and then any regression.
                worker.report(/* earlier= */ List.of(), ours, /* theirs= */ null);
                worker.compare(ours, theirs);
            }
        }
    }

    /**
     * Queues the calls that have run new code, or were the first of their type to run the patch. The calls with the
     * most new code come first.
     */
    @Override
    public void learn(Job job, JobResult result) {
        knownCode.or(corpus.ranByCalls());
        // missingIn() counts the stretches of code that are not known yet. The minus sign sorts the most first.
        List<JobResult.RandomCall> byNewCode = result.randomCalls().stream()
                .sorted(Comparator.comparingInt(call -> -call.code().missingIn(knownCode)))
                .toList();
        for (int i = 0; i < byNewCode.size() && promisingCalls.size() < PROGRAMS_PER_JOB; i++) {
            JobResult.RandomCall call = byNewCode.get(i);
            Move move = call.after().last();
            boolean ranPatch =
                    !call.code().within(corpus.kernels().patch().changed()).isEmpty();
            // addTo() adds the code to the set, and returns whether the set has grown.
            boolean newCode = call.code().addTo(knownCode);
            boolean newCallInPatch = ranPatch && typesThatRanPatch.add(move.type());
            if (newCode || newCallInPatch) {
                promisingCalls.add(call.after());
            }
        }
    }
}
