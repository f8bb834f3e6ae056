package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.plan.Remark;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One run of a case of a litmus test: executes its calls on a design, in lockstep with the specification, and collects
 * the outcome. A <em>design</em> is an implementation of the model, and the <em>outcome</em> consists of the facts that
 * the calls show, such as their results.
 *
 * <p>Each call has a <em>plan</em>: the operations of the specification that Linux takes for it. A <em>move</em> takes
 * the next operation of a plan, or ends the call ({@link CallInProgress}). In a race, the first call is one
 * thread, and the other calls are a second. Wherever several moves are possible, {@link Decisions} picks one, so that
 * the runs of a case together cover all of them.
 *
 * <p>Linux has state that the model lacks. Small trackers, such as {@link VmaOrigins}, follow each step to notice where
 * that state could matter. They record a <em>limit</em> there, which makes the affected facts unknown.
 */
final class CaseRun {
    /**
     * One thread. It must still make the program's calls from the index {@code call} up to, but not including,
     * {@code end}.
     */
    private static final class Task {
        int call;
        final int end;

        /** The current call; null before its first operation. */
        @Nullable
        CallInProgress current;

        Task(int call, int end) {
            this.call = call;
            this.end = end;
        }

        boolean isDone() {
            return call == end;
        }
    }

    private final Litmus.Case testCase;
    private final List<Call> calls;
    /**
     * The design and the specification, which take each operation together. {@code run.machine()} is the
     * specification's state, and {@code run.isOver()} means that the run has ended early, as it does when the design
     * fails.
     */
    private final LiveRun run;

    private final Decisions decisions;
    /** Notes, over all runs of the case, which settings have had an effect. */
    private final SetupEffects effects;
    /** Answers a plan's questions about Linux's release and policy. */
    private final ReleaseChoice releaseChoice;
    /** The kernel settings that calls can change, such as the folio sizes. Provides the plan of each call. */
    private final GuestSettings settings;
    /** What each call has shown so far, by its index. */
    private final List<CallFacts> facts = new ArrayList<>();

    // The trackers of state that the model lacks.
    private final HardwareDirtyBits dirtyBits = new HardwareDirtyBits();
    private final VmaOrigins vmaOrigins = new VmaOrigins();
    private final SlotOrigins slotOrigins = new SlotOrigins();
    /** The limits that this run has met. */
    private final ReachedLimits limits = new ReachedLimits();
    /** Whether an allocation has been made to fail. A run has at most one injected failure. */
    private boolean hasInjected;
    /** Whether the run has branched on readahead. See {@link #mergeWithEarlierRun}. */
    private boolean hadChoiceOfReadahead;

    CaseRun(Litmus.Case testCase, LiveRun run, Decisions decisions, SetupEffects effects, DataValues data) {
        this.testCase = testCase;
        this.calls = testCase.program().calls();
        this.run = run;
        this.decisions = decisions;
        this.effects = effects;
        this.releaseChoice = new ReleaseChoice(decisions, testCase.program().setup(), limits);
        this.settings = new GuestSettings(testCase.program());
        for (int call = 0; call < calls.size(); call++) {
            // The names of the facts that this call must report.
            Set<String> shown = testCase.facts().shownBy(call, calls.get(call));
            facts.add(new CallFacts(calls.get(call), shown, settings.plans().shownGranules(), data, limits));
        }
    }

    /** The release whose policy the run has followed, such as {@code 6.12}. Empty if the run never had to choose. */
    String release() {
        return releaseChoice.chosen();
    }

    /** For each limit that the run has met, the names of the facts that it has made unknown. */
    Map<ModelLimit, Set<String>> limits() {
        return limits.hidden();
    }

    /** Makes all calls, and returns the outcome. The outcome means nothing if the design has failed on the way. */
    RunOutcome makeCalls() throws ModelLacks {
        int first = 0;
        while (first < calls.size()) {
            // A call with race=N races with the next N calls.
            int end = Math.min(calls.size(), first + 1 + calls.get(first).get(Arg.RACE));
            interleave(new Task(first, first + 1), new Task(first + 1, end));
            first = end;
            mergeWithEarlierRun(first);
        }
        return outcome();
    }

    /**
     * Stops branching if an earlier run has reached the same state, since that run has covered all that can follow.
     * This matters for swap readahead: most of its choices make no difference once the pages are back in memory.
     * Without this check, the number of runs would be the product of the choices of all swap-ins.
     */
    private void mergeWithEarlierRun(int nextCall) {
        if (hadChoiceOfReadahead && !run.isOver()) {
            List<Object> state =
                    List.of(nextCall, run.machine(), outcome(), release(), hasInjected, Set.copyOf(limits.met()));
            if (decisions.revisits(state)) {
                decisions.stopBranching();
            }
        }
    }

    /** The outcome so far: the facts that the calls have shown, and the counters and costs that the test asks for. */
    private RunOutcome outcome() {
        RunOutcome shown = new RunOutcome(facts.stream().map(CallFacts::shown).toList());
        // The lambda supplies each counter or cost that the test names, from the call that it belongs to.
        return testCase.facts()
                .outcomeOf(shown, (measure, fact) -> facts.get(fact.call()).measure(fact.name()));
    }

    /** Runs two threads until both are done. Outside a race, the second thread has no calls. */
    private void interleave(Task first, Task second) throws ModelLacks {
        Task running = first;
        boolean hasStarted = false;
        while (!(first.isDone() && second.isDone()) && !run.isOver()) {
            Task other = running == first ? second : first;
            // This list has the running thread's moves first, and then the other thread's moves.
            List<PlanMove> moves = moves(running);
            int ownMoves = moves.size();
            // Offer the other thread's moves too, except in one case: this thread is in the middle of a call, has
            // exactly one next move, and must not be preempted before that move.
            boolean maySwitchThread = ownMoves != 1 || running.current == null || isPreemptible(moves.get(0));
            if (maySwitchThread) {
                moves.addAll(moves(other));
            }
            if (moves.isEmpty()) {
                throw new ModelLacks("a way to go on with " + calls.get((running.isDone() ? other : running).call));
            }
            hadChoiceOfReadahead |= moves.size() > 1 && moves.stream().anyMatch(move -> move.op() instanceof Readahead);
            // Tell decisions.choose() from which index on the moves are preemptions. A move of the other thread is a
            // preemption only if the running thread has started and could go on. moves.size() means that none is.
            int firstPreempting = ownMoves > 0 && hasStarted ? ownMoves : moves.size();
            int chosen = decisions.choose(moves.size(), firstPreempting);
            if (chosen >= ownMoves) {
                running = other;
            }
            hasStarted = true;
            makeMove(running, moves.get(chosen));
        }
    }

    /**
     * Whether the other thread may run before this move, in the middle of a call. It may, with two exceptions:
     *
     * <ul> <li>Before an mmap or mprotect operation. The call still holds {@code mmap_lock} there, from unmapping the
     * range or from changing the previous VMA. <li>Before the end of a call that gets no signal. The moment at which
     * such a call returns changes nothing. </ul>
     */
    private static boolean isPreemptible(PlanMove move) {
        Op op = move.op();
        // A move without an operation ends the call. Its remarks are the values that it reports.
        if (op == null) {
            return move.remarks().stream()
                    .anyMatch(remark -> remark.kind() == Remark.Kind.SIGNAL
                            && !remark.value().equals("none"));
        }
        return !(op instanceof Mmap || op instanceof Shmem.Mmap || op instanceof Mprotect);
    }

    /** The moves that a thread can make now, in a new list. */
    private List<PlanMove> moves(Task task) {
        List<PlanMove> moves = new ArrayList<>();
        if (!task.isDone()) {
            // Only the call with fail-nth=* may get an injected failure, and only one.
            releaseChoice.allowFailure(task.call == testCase.sweptFailureCall() && !hasInjected);
            moves.addAll(callOf(task).moves(run.machine()));
        }
        return moves;
    }

    /** The thread's current call, or a new {@link CallInProgress} if that call has taken no operation yet. */
    private CallInProgress callOf(Task task) {
        CallInProgress current = task.current;
        return current != null ? current : new CallInProgress(settings.plans().of(calls.get(task.call)), releaseChoice);
    }

    /**
     * Makes a move. It first records the move's remarks, which are reported values such as a result. It then takes the
     * move's operation. A move without an operation ends the call.
     */
    private void makeMove(Task task, PlanMove move) throws ModelLacks {
        CallFacts callFacts = facts.get(task.call);
        for (Remark remark : move.remarks()) {
            noteRemark(remark);
            callFacts.add(remark);
        }
        if (task.current == null) {
            callFacts.begin(run.machine());
        }
        CallInProgress current = callOf(task);
        Op op = move.op();
        if (op != null) {
            takeOperation(current, move, op, callFacts);
            task.current = current;
        } else {
            current.make(move, run);
            endCall(calls.get(task.call), callFacts);
            task.call++;
            task.current = null;
        }
    }

    /** Acts on what a plan reports about the run itself: a lacking feature, an injected failure, or a limit. */
    private void noteRemark(Remark remark) throws ModelLacks {
        if (remark.kind() == Remark.Kind.LACKS) {
            throw new ModelLacks(remark.value());
        }
        if (remark.kind() == Remark.Kind.INJECTED && !hasInjected) {
            hasInjected = true;
            effects.addInjectedRun();
        }
        PlanLimit limit = remark.limit();
        if (limit != null) {
            limits.add(limit);
        }
    }

    /** Takes the operation of a move, and tells the trackers about it. */
    private void takeOperation(CallInProgress current, PlanMove move, Op op, CallFacts callFacts) throws ModelLacks {
        Machine before = run.machine();
        settings.check(op, before); // throws if a setting that the model lacks would matter here
        // Linux may read pages of different folios back as one large folio, depending on their swap slots.
        if (op instanceof SwapIn.Lookup fault
                && slotOrigins.mayJoinFolios(fault, before, settings.plans().sizes())) {
            limits.add(PlanLimit.ORDER_OF_SLOTS);
        }
        current.make(move, run);
        releaseChoice.afterStep(run.machine());
        dirtyBits.afterStep(op, before, run.machine());
        // twin().result() is the result of the operation that was just taken.
        boolean hasSucceeded = run.twin().result().equals(Result.OK);
        if (hasSucceeded) {
            callFacts.count(op, before, run.machine());
            vmaOrigins.afterStep(op, before);
            slotOrigins.afterStep(op, before);
        }
    }

    /** Checks the state after a call for limits, and completes the call's facts. */
    private void endCall(Call call, CallFacts callFacts) {
        // On a machine with large folios: Linux may have a VMA boundary inside a folio where the model has none.
        if (run.machine().bounds().order() > 0 && vmaOrigins.hasBoundaryInFolio(run.machine())) {
            limits.add(PlanLimit.UNMERGED_VMAS);
        }
        // Linux frees slots more eagerly once swap is half full, and the model does not follow that.
        if (settings.isSwapHalfFull(run.machine())) {
            limits.add(PlanLimit.HALF_FULL_SWAP);
        }
        if (call.type() == CallType.FREE) {
            limits.afterMadvFree();
        }
        if (call.type() == CallType.OBSERVE && !run.isOver()) {
            callFacts.observe(new PageFacts(run, MmId.of(call.mm()), dirtyBits, releaseChoice));
        }
        callFacts.end(run.machine());
        releaseChoice.afterCall(/* knowsVmas= */ !vmaOrigins.hasHiddenBoundary(run.machine()));
        settings.update(call);
        effects.add(callFacts, run.machine());
    }
}
