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
 * Tests single system calls in one {@link State} of memory. {@link #enter} builds the state in the guest and takes a
 * snapshot. Each {@link #make} then restores the snapshot, makes one call, checks it, and adds a {@link Transition},
 * the record of that test, to the job's result. The call is given as a {@link Move}: a call whose pages are relative to
 * the folio under test.
 *
 * <p>After the call has run on the kernel under test, the {@link Checks} choose one of three ways to go on. {@link
 * #addMiss} only records a call that did not run the patch. {@link #readBack} swaps the pages out and reads them again,
 * which shows lost data, dirty bits and tags. {@link #compareKernels} makes the call on the <em>base</em> too, which is
 * the kernel without the patch, and compares all that a process can observe.
 *
 * <p>An {@link Outcome} is the judged run of a program. {@code ours} is an outcome on the kernel under test, and {@code
 * theirs} is an outcome on the base. An outcome is <em>paused</em> if its program has passed so far and can be
 * continued. A {@link Subject} runs programs on one kernel; {@code worker.base()} is null if there is no base.
 *
 * <p>An <em>idle</em> move makes no call of its own, and tests only the calls that build the state and read it back. A
 * <em>plain</em> move has no injected failure. A {@link Reach} tells which part of the patch a call has run. A
 * <em>step</em> is the unit in which the {@link SearchBudget} measures work.
 */
public final class Visit {
    /** The checks that follow a call. Whichever is chosen, the call itself is checked for TLB and invariant errors. */
    public enum Checks {
        /** If the call ran the patch, the pages are swapped out and read back. */
        DIRECTED,
        /** The pages are swapped out and read back after any call, since an earlier one may have done the harm. */
        READ_BACK,
        /**
         * As {@link #READ_BACK}, and the base makes the call too. This follows a known difference between the pages of
         * the two kernels, to see whether it outlasts the call.
         */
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
            for (int i = 0; i < plans.size(); i++) {
                boolean stopRequested = worker.shouldStop();
                if (stopRequested) {
                    return;
                }
                // After a failure, the job ends as soon as its steps are spent: a kernel that hangs is very costly.
                if (!worker.result().failures().isEmpty() && worker.hasSpent(steps)) {
                    return;
                }
                long stepsPerPlan = steps / plans.size();
                long stepsOfPlansSoFar = stepsPerPlan * (i + 1);
                visit(worker, plans.get(i), stepsOfPlansSoFar);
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

    /**
     * A <em>key</em> is a digest that identifies the state after a call; see {@link AddressSpace#key}. This value is
     * passed where no key is needed.
     */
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

    /**
     * Builds a state on the kernel under test. Returns null if the state is impossible on this kernel, or if one of the
     * calls that build it fails or ends the program early. A failure is added to the job's result.
     */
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
        Transition ended = unobservedTransition(state, Move.IDLE, program, Reach.NONE, /* steps= */ 0, result);
        visit.add(ended, Code.NONE, NO_KEY);
        return null;
    }

    /** Creates a transition for which neither the pages nor any differences from the base have been observed. */
    private static Transition unobservedTransition(
            State from, Move move, Program program, Reach reach, int steps, Result result) {
        return new Transition(
                from, move, program, reach, steps, result, /* pages= */ List.of(), /* differences= */ List.of());
    }

    public AddressSpace space() {
        return space;
    }

    /**
     * Makes a move, and adds its transition to the job's result.
     *
     * @return the last outcome on the kernel under test. Null if the call is impossible in this state, if this visit
     *     has made the same call before, or if the call ended before the failure that the move was to inject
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
        // The kernels cannot be compared after an injected failure, or after a call that is marked as not compared.
        boolean kernelsAreComparable = Transition.comparable(state.moves()) && transition.plain();
        Subject base = kernelsAreComparable ? worker.base() : null;
        if (base != null && checks.compares() && call.outcome.failure() == null) {
            return compareKernels(transition, call.code, call.after, base);
        }
        // If the patch deletes or replaces code, two calls may run the same new code but different old code. So the
        // base runs the call too, to tell such calls apart.
        boolean needsPathOnBase = transition.ranPatch() && !transition.idle() && patchRemovesCode();
        boolean runsOnBase = needsPathOnBase || checks == Checks.FOLLOW;
        return readBack(call, runsOnBase ? base : null, /* needsKey= */ checks.compares());
    }

    /** Whether the patch deletes or replaces any instruction of the base. */
    private boolean patchRemovesCode() {
        return !worker.kernels().patch().old().isEmpty();
    }

    /** The position of the tested call in its program, counted from 1. The call follows those of the state. */
    private int callNumber() {
        return stateProgram.calls().size() + 1;
    }

    /** Returns the calls so far, followed by the <em>observation</em>: calls that report the states of the pages. */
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
        // Predict the effect of the call. then() returns null if the call is impossible in this state.
        AddressSpace after = isRepeat ? null : space.then(List.of(call));
        if (after == null) {
            return null;
        }
        boolean idle = move.equals(Move.IDLE);
        Program program = idle ? withObservation(after).then(after.readBack()) : after.program();
        Outcome outcome = worker.tested().run(stateProgram, program);
        Trace trace = outcome.trace();
        // The completion is null if the call did not return.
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
        Transition transition = unobservedTransition(state, move, after.program(), reach, steps, Result.MISSED_PATCH);
        return new MadeCall(transition, after, outcome, code);
    }

    /**
     * Adds the transition of a call that did not run the patch, without examining its effect. An earlier call of the
     * program may still have run changed code and broken this call. So if that is possible, the base runs the program
     * too, to look for a regression.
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
     * @param base the base if it is to make the call too, otherwise null. Its run shows which of the code that the
     *     patch removes the call uses, and whether the pages differ between the kernels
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
        // Some outcomes, such as an early end, are a bug only if the base does better.
        boolean needsVerdictOfBase = Regression.possible(ours, firstTestedCall);
        if (observesPages) {
            Behaviour ourView = Behaviour.of(program, ours.trace(), callNumber(), /* startCounters= */ Map.of());
            pages = ourView.pages();
            if (base != null) {
                theirs = base.run(stateProgram, program);
                Behaviour baseView = Behaviour.of(program, theirs.trace(), callNumber(), /* startCounters= */ Map.of());
                if (unjudged.ranPatch()) {
                    boolean differs = !ourView.differencesFrom(baseView).isEmpty();
                    reach = withPathOnBase(reach, theirs.trace(), differs);
                }
                needsVerdictOfBase |= theirs.failure() != null;
            }
        }

        Result result = judgeWithBaseIf(needsVerdictOfBase, ours);
        Transition transition = new Transition(
                state,
                unjudged.move(),
                unjudged.program(),
                reach,
                unjudged.steps(),
                result,
                pages,
                /* differences= */ List.of());
        add(transition, call.code, needsKey ? call.after.key(pages) : NO_KEY);
        if (theirs != null && result == Result.PASSED && theirs.paused()) {
            addPageDifference(transition, call.after, ours, theirs);
        }
        return ours;
    }

    /**
     * Judges an outcome. First the base runs the same program, if {@code wantsBase} is set or the program has failed.
     */
    private Result judgeWithBaseIf(boolean wantsBase, Outcome ours) {
        Subject base = wantsBase || ours.failure() != null ? worker.base() : null;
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
     * Returns the result of a program, and adds the failures of both kernels to the job's result. Also reports any
     * <em>regression</em>, which is a call that works only on the base. A regression does not make the result FAILED,
     * since it is confirmed only later.
     */
    private Result judge(Outcome ours, @Nullable Outcome theirs) {
        worker.report(/* earlier= */ List.of(), ours, theirs);
        if (isSensitive(ours) || (theirs != null && isSensitive(theirs))) {
            return Result.FAILED_PRIVATELY;
        }
        if (ours.failure() == null && theirs != null) {
            // Look for a regression.
            worker.compare(ours, theirs);
        }
        if (ours.failure() != null) {
            return Result.FAILED;
        }
        return ours.paused() ? Result.PASSED : Result.ABANDONED;
    }

    /** Whether any call of a program has run changed code. */
    private boolean ranChangedCode(Outcome outcome) {
        Code executed = outcome.trace().code();
        return !executed.within(worker.kernels().patch().changed()).isEmpty();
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

    /**
     * Runs the {@link #comparisonProgram} of a call on both kernels, and adds a transition with the differences between
     * them.
     */
    private Outcome compareKernels(Transition unjudged, Code code, AddressSpace after, Subject base) {
        // "earlier" would be another program to run first. None is needed here.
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
        ComparablePages ourView = pageProperties(ours);
        ComparablePages baseView = pageProperties(theirs);
        List<String> differing = List.copyOf(ourView.differencesFrom(baseView));
        if (differing.isEmpty() || !Transition.comparable(List.of(transition.move()))) {
            return;
        }
        // The key identifies the pair of states: the state on our kernel, and the pages that a process sees on the
        // base.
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
     * Returns the properties of the pages after the call, such as their flags. Some properties are read from kernel
     * structures by the QEMU plugin. These are left out unless the plugin can read the same structures in both kernels.
     */
    private ComparablePages pageProperties(Outcome outcome) {
        ComparablePages properties = ComparablePages.of(outcome.program(), outcome.trace(), callNumber());
        return worker.kernels().readAlike() ? properties : properties.visibleOnly();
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
