package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.observe.ComparablePages;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tests single calls in one {@link State}. {@link #enter} builds the state in the guest and takes a snapshot. Each
 * {@link #make} then restores the snapshot, makes one call, checks it, and adds a {@link Transition} to the job's
 * result.
 *
 * <p>After the call has run on the kernel under test, one of three things happens, depending on the {@link Checks}:
 *
 * <ul>
 *   <li>{@link #addMiss}: the call did not run the patch, so its effect is not examined.
 *   <li>{@link #readBack}: the pages are swapped out and read again, which shows lost data, dirty bits and tags.
 *   <li>{@link #compare}: the <em>base</em>, the kernel without the patch, makes the call too, and all that a process
 *       can observe is compared.
 * </ul>
 *
 * <p>In this class, {@code ours} is an outcome on the kernel under test, and {@code theirs} one on the base. An outcome
 * is <em>paused</em> if its program ran to its end and can be continued. An <em>idle</em> move makes no call of its
 * own, and tests only the calls that build the state and read it back. A <em>plain</em> move has no injected failure.
 * A <em>step</em> is the unit in which the {@link SearchBudget} measures work.
 */
public final class Visit {
    /** The checks that follow a call. The TLB rules and the invariants judge the call itself in any case. */
    public enum Checks {
        /** If the call ran the patch, the pages are swapped out and read back. */
        DIRECTED,
        /** The pages are swapped out and read back after any call, since an earlier one may have done the harm. */
        READ_BACK,
        /** As {@link #READ_BACK}, and the base makes the call too, to show whether the pages still differ. */
        FOLLOW,
        /** If the call ran the patch, the kernels are compared as for {@link #COMPARE}. */
        COMPARE_DIRECTED,
        /** Both kernels make the call and the read-back, and all their observables are compared. */
        COMPARE;

        boolean onlyIfPatchRan() {
            return this == DIRECTED || this == COMPARE_DIRECTED;
        }

        boolean compares() {
            return this == COMPARE || this == COMPARE_DIRECTED;
        }
    }

    /** Moves to make in a state. */
    public record Plan(State state, List<Move> moves, Checks checks) {}

    /**
     * A job that visits several states. The plans share the budget of {@code steps} equally. Each plan makes at least
     * one move, and further ones until it has used its share.
     */
    public record Batch(List<Plan> plans, long steps) implements Job {
        @Override
        public void run(Worker worker) {
            // The loop also ends if a stop is requested.
            for (int i = 0; i < plans.size() && !worker.requested(); i++) {
                // After a failure, the job ends as soon as its steps are spent: a kernel that hangs is very costly.
                if (!worker.result().failures().isEmpty() && worker.hasSpent(steps)) {
                    return;
                }
                long stepsPerPlan = steps / plans.size();
                visit(worker, plans.get(i), stepsPerPlan * (i + 1));
            }
        }

        /** Makes the moves of a plan, until the job as a whole has spent {@code stepLimit} steps. */
        private static void visit(Worker worker, Plan plan, long stepLimit) {
            Visit visit = enter(worker, plan.state);
            if (visit == null) {
                return;
            }
            for (Move move : plan.moves) {
                boolean wasMade = visit.make(move, plan.checks) != null;
                if (wasMade && worker.hasSpent(stepLimit)) {
                    return;
                }
            }
        }
    }

    /**
     * A call that has run on the kernel under test, and has yet to be judged.
     *
     * @param after the address space after the call, as the specification predicts it
     * @param code the kernel code that the call ran
     */
    private record MadeCall(Transition transition, AddressSpace after, Outcome outcome, Code code) {}

    /** Stands for the {@link AddressSpace#key} of a state where no caller needs it. */
    private static final String NO_KEY = "";

    private final Worker worker;
    private final State state;
    /** The state as the specification predicts it, which gives each move its addresses. */
    private final AddressSpace space;

    /** The calls that build the state. The snapshot is taken after them. */
    private final Program stateProgram;

    /** The calls made in this visit. Two moves may translate to the same call, which is then made only once. */
    private final Set<Call> callsMade = new HashSet<>();

    private Visit(Worker worker, State state, AddressSpace space) {
        this.worker = worker;
        this.state = state;
        this.space = space;
        this.stateProgram = space.program();
    }

    /** Builds a state on the kernel under test. Returns null if that ends early, and reports any failure. */
    public static @Nullable Visit enter(Worker worker, State state) {
        AddressSpace space = AddressSpace.of(worker.kernels().features(), state);
        if (space == null) {
            return null;
        }
        Visit visit = new Visit(worker, state, space);
        Outcome ours = worker.tested().enter(visit.stateProgram);
        if (ours.paused()) {
            return visit;
        }
        // The state could not be built. An idle transition records how that ended.
        Subject base = worker.base();
        Result result = visit.judge(ours, base == null ? null : base.enter(visit.stateProgram));
        Program program = space.program(List.of(Move.IDLE.call()));
        Transition ended = new Transition(state, Move.IDLE, program, Reach.NONE, /* steps= */ 0, result, List.of(), List.of());
        visit.add(ended, Code.NONE, NO_KEY);
        return null;
    }

    public AddressSpace space() {
        return space;
    }

    /**
     * Makes a move, and adds its transition to the job's result.
     *
     * @return the last outcome on the kernel under test; null if the call is impossible or a repeat, or has no failure
     *     left to inject
     */
    public @Nullable Outcome make(Move move, Checks checks) {
        MadeCall call = runCall(move);
        if (call == null) {
            return null;
        }
        Transition transition = call.transition;
        if (checks.onlyIfPatchRan() && !transition.ranPatch() && !transition.idle()) {
            return addMiss(call);
        }
        boolean kernelsAreComparable = Transition.comparable(state.moves()) && transition.plain();
        Subject base = kernelsAreComparable ? worker.base() : null;
        if (base != null && checks.compares() && call.outcome.failure() == null) {
            return compare(transition, call.code, call.after, base);
        }
        // If the patch deletes or replaces code, two calls may run the same new code but different old code. So the
        // base runs the call too, to tell such calls apart.
        boolean needsPathOnBase = transition.ranPatch()
                && !transition.idle()
                && !worker.kernels().patch().old().isEmpty();
        boolean runsOnBase = needsPathOnBase || checks == Checks.FOLLOW;
        return readBack(call, runsOnBase ? base : null, /* needsKey= */ checks.compares());
    }

    /** The number of the call in its program, counted from 1. */
    private int callNumber() {
        return stateProgram.calls().size() + 1;
    }

    /** Returns the calls so far, followed by those that report the states of the pages. */
    private static Program withObservation(AddressSpace after) {
        return after.program(after.observation(/* withCounters= */ false));
    }

    /**
     * Runs a move on the kernel under test. An idle move includes the observation and the read-back. Returns null in
     * the cases that {@link #make} lists.
     */
    private @Nullable MadeCall runCall(Move move) {
        // Turn the move into a call with concrete pages.
        Call call = space.place(move);
        boolean isRepeat = !callsMade.add(call);
        AddressSpace after = isRepeat ? null : space.then(List.of(call));
        if (after == null) {
            return null;
        }
        boolean idle = move.equals(Move.IDLE);
        Program program = idle ? withObservation(after).then(after.readBack()) : after.program();
        Outcome outcome = worker.tested().run(stateProgram, program);
        Trace trace = outcome.trace();
        Trace.Completion completion = trace.completion(callNumber());
        boolean returnedWithoutInjection = completion != null && !completion.injected();
        if (call.has(Arg.FAIL_NTH) && outcome.failure() == null && returnedWithoutInjection) {
            // The move asked for a failure at the n-th place that can fail, but the call has fewer such places.
            return null;
        }
        // An idle move gets the code of the whole program, and any other move only that of its own call.
        Code code = idle ? trace.code() : trace.code(callNumber(), callNumber());
        Reach reach = Reach.of(worker.kernels().patch(), code, trace.branches());
        int steps = (int) (trace.instructions() / SearchBudget.STEP_INSTRUCTIONS);
        // MISSED_PATCH is only a placeholder. The caller sets the real result.
        Transition transition =
                new Transition(state, move, after.program(), reach, steps, Result.MISSED_PATCH, List.of(), List.of());
        return new MadeCall(transition, after, outcome, code);
    }

    /**
     * Adds the transition of a call that did not run the patch, without examining its effect. The base runs the program
     * in only two cases: the program has failed, or the call may be a regression and another call of the program ran
     * changed code.
     */
    private Outcome addMiss(MadeCall call) {
        Outcome outcome = call.outcome;
        boolean mayRegress = Regression.possible(outcome, callNumber()) && ranChangedCode(outcome);
        Result result = judgeWithBaseIf(mayRegress, outcome);
        add(call.transition.with(result == Result.PASSED ? Result.MISSED_PATCH : result), call.code, NO_KEY);
        return outcome;
    }

    /**
     * Reads the pages back after a call, and adds its transition.
     *
     * @param base if not null, it makes the call too, to show its path through the old code and its pages
     * @param needsKey whether to compute the {@link JobResult.TestedTransition#key} of the state after the call
     */
    private Outcome readBack(MadeCall call, @Nullable Subject base, boolean needsKey) {
        Transition unjudged = call.transition;
        boolean observesPages = unjudged.idle() || base != null || needsKey;
        Program program = observesPages ? withObservation(call.after) : call.after.program();
        Outcome ours = call.outcome;
        // The program of an idle move has included the read-back already.
        if (!unjudged.idle() && ours.paused()) {
            ours = worker.tested().resume(stateProgram, program.then(call.after.readBack()));
        }

        // Find the states of the pages, and the path of the same call on the base.
        List<PageState> pages = List.of();
        Outcome theirs = null;
        Reach reach = unjudged.reach();
        int firstTestedCall = unjudged.idle() ? 1 : callNumber();
        boolean needsVerdictOfBase = Regression.possible(ours, firstTestedCall);
        if (observesPages) {
            Behaviour ourView = Behaviour.of(program, ours.trace(), callNumber(), Map.of());
            pages = ourView.pages();
            if (base != null) {
                theirs = base.run(stateProgram, program);
                Behaviour baseView = Behaviour.of(program, theirs.trace(), callNumber(), Map.of());
                if (unjudged.ranPatch()) {
                    boolean differs = !ourView.differencesFrom(baseView).isEmpty();
                    reach = withPathOnBase(reach, theirs.trace(), differs);
                }
                needsVerdictOfBase |= theirs.failure() != null;
            }
        }

        Result result = judgeWithBaseIf(needsVerdictOfBase, ours);
        Transition transition = new Transition(
                state, unjudged.move(), unjudged.program(), reach, unjudged.steps(), result, pages, List.of());
        add(transition, call.code, needsKey ? call.after.key(pages) : NO_KEY);
        if (theirs != null && result == Result.PASSED && theirs.paused()) {
            addPageDifference(transition, call.after, ours, theirs);
        }
        return ours;
    }

    /** Judges an outcome. The base runs the same program if that is {@code wanted}, or if the program has failed. */
    private Result judgeWithBaseIf(boolean wanted, Outcome ours) {
        Subject base = wanted || ours.failure() != null ? worker.base() : null;
        return judge(ours, base == null ? null : base.run(stateProgram, ours.program()));
    }

    /**
     * Adds to a reach the call's path through the <em>old code</em>: the code of the base that the patch deletes or
     * replaces.
     *
     * @param differs whether the call had another result or left other page states on the base
     */
    private Reach withPathOnBase(Reach reach, Trace baseTrace, boolean differs) {
        int number = callNumber();
        Code oldCodeRun =
                baseTrace.code(number, number).within(worker.kernels().patch().old());
        return reach.withBase(oldCodeRun, baseTrace.branches(number, number), differs);
    }

    /**
     * Reports the failures of both kernels, and any regression: a call that works only on the base. A regression does
     * not make the result FAILED, since it is confirmed only later.
     */
    private Result judge(Outcome ours, @Nullable Outcome theirs) {
        worker.report(/* earlier= */ List.of(), ours, theirs);
        if (isSensitive(ours) || (theirs != null && isSensitive(theirs))) {
            return Result.FAILED_PRIVATELY;
        }
        if (ours.failure() == null && theirs != null) {
            worker.compare(ours, theirs);
        }
        if (ours.failure() != null) {
            return Result.FAILED;
        }
        return ours.paused() ? Result.PASSED : Result.ABANDONED;
    }

    /** Whether any call of a program has run changed code. */
    private boolean ranChangedCode(Outcome outcome) {
        return !outcome.trace()
                .code()
                .within(worker.kernels().patch().changed())
                .isEmpty();
    }

    /** Whether an outcome has a failure that may be a security bug. */
    private static boolean isSensitive(Outcome outcome) {
        return outcome.failures().stream().anyMatch(Failure::sensitive);
    }

    /**
     * Returns the program on which two kernels are compared: the calls so far, a report of pages and counters, and the
     * read-back.
     */
    public static Program comparisonProgram(AddressSpace after) {
        return after.program(after.observation(/* withCounters= */ true)).then(after.readBack());
    }

    /** Makes a call again on both kernels with all observables, and adds its transition. */
    private Outcome compare(Transition unjudged, Code code, AddressSpace after, Subject base) {
        Subject.Observed ourView = worker.tested().observe(/* earlier= */ null, stateProgram, comparisonProgram(after));
        Subject.Observed baseView = base.observe(/* earlier= */ null, stateProgram, comparisonProgram(after));
        Transition transition = unjudged.with(judge(ourView.outcome(), baseView.outcome()));
        // A run that ends early has not read the later observables.
        if (ourView.outcome().completed() && baseView.outcome().completed()) {
            List<Behaviour.Difference> differences = ourView.behaviour().differencesFrom(baseView.behaviour());
            Reach reach = unjudged.reach();
            if (unjudged.ranPatch() && !unjudged.idle()) {
                reach = withPathOnBase(reach, baseView.outcome().trace(), /* differs= */ false);
            }
            transition = new Transition(
                    state,
                    unjudged.move(),
                    unjudged.program(),
                    reach,
                    unjudged.steps(),
                    Result.COMPARED,
                    ourView.behaviour().pages(),
                    differences);
            addPageDifference(transition, after, ourView.outcome(), baseView.outcome());
        }
        add(transition, code, after.key(ourView.behaviour().pages()));
        return ourView.outcome();
    }

    /** Adds the state after a call to the job's result if its pages differ from those of the base. */
    private void addPageDifference(Transition transition, AddressSpace after, Outcome ours, Outcome theirs) {
        ComparablePages ourView = pageFacts(ours);
        ComparablePages baseView = pageFacts(theirs);
        List<String> differing = List.copyOf(ourView.differencesFrom(baseView));
        if (differing.isEmpty() || !Transition.comparable(List.of(transition.move()))) {
            return;
        }
        String keyOfBothStates =
                Digest.of(after.key(transition.pages()), baseView.visible().toString());
        worker.result()
                .pageDifferences()
                .add(new JobResult.PageDifference(
                        transition.after(),
                        differing,
                        List.copyOf(baseView.ofAnyPage()),
                        keyOfBothStates,
                        transition.steps(),
                        transition.ranPatch()));
    }

    /**
     * Returns the facts, such as flags, about the pages after the call. If the QEMU plugin cannot read the same
     * structures in both kernels, only the facts that user space sees are returned.
     */
    private ComparablePages pageFacts(Outcome outcome) {
        ComparablePages facts = ComparablePages.of(outcome.program(), outcome.trace(), callNumber());
        return worker.kernels().readAlike() ? facts : facts.visibleOnly();
    }

    /**
     * Adds a transition to the job's result.
     *
     * @param code the kernel code that its call ran
     * @param key the digest of the state after the call, or {@link #NO_KEY}
     */
    private void add(Transition transition, Code code, String key) {
        worker.result().transitions().add(new JobResult.TestedTransition(transition, code, key));
        if (transition.plain()) {
            worker.count(Counter.TRANSITIONS, 1);
        }
    }
}
