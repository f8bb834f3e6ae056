package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Optional;

/**
 * One tested call: the state of memory in which it was made, the call, and its result. This is the basic test of the
 * directed search. Jobs make transitions, and the {@link Corpus} collects them.
 *
 * @param from the state before the call
 * @param move the call, with its pages given relative to the folio under test
 * @param program the calls that reach the state, and then this one
 * @param reach the part of the patch that the call ran
 * @param steps the cost of that program, in steps of the {@link SearchBudget}
 * @param pages the states of the pages after the call; empty if they were not observed
 * @param differences how the behaviour differs from that of the kernel without the patch, including differences that
 *     depend on timing
 */
public record Transition(
        State from,
        Move move,
        Program program,
        Reach reach,
        int steps,
        Result result,
        List<PageState> pages,
        List<Behaviour.Difference> differences) {

    /**
     * How far a transition was tested. The order matters: if a transition is made twice, the corpus keeps the result
     * that is declared later here.
     */
    public enum Result {
        /** The call did not run the patch, so its effect was not checked. */
        MISSED_PATCH,
        PASSED,
        /** The program ended early for a reason that the specification allows. */
        ABANDONED,
        /** The program has passed on both kernels, and all observables were compared. */
        COMPARED,
        FAILED,
        /** The failure may be a security bug, so no report may name the call. */
        FAILED_PRIVATELY
    }

    public Call call() {
        return program.calls().get(program.calls().size() - 1);
    }

    /** How complex the state is: 1 for each non-default value of its start state, and 2 for each earlier call. */
    public int complexity() {
        return from.start().nonDefaultValues().size() + 2 * from.moveCount();
    }

    /** Whether the transition only builds its state and reads the pages back, with no call between the two. */
    public boolean hasNoCall() {
        return move.equals(Move.NO_CALL);
    }

    /** Whether the transition tests a call of its own, and not only the building of its state. */
    public boolean hasCall() {
        return !hasNoCall();
    }

    /** Whether the call ran without an injected failure or SIGKILL. */
    public boolean hasNoInjectedFailure() {
        return !move.hasInjectedFailure();
    }

    /** Whether the transition tests a call of its own, and injects no failure or SIGKILL into it. */
    public boolean hasCallWithoutInjectedFailure() {
        return hasCall() && hasNoInjectedFailure();
    }

    /** Whether the search has checked the effect of the call. */
    public boolean wasEffectChecked() {
        return result != Result.MISSED_PATCH;
    }

    public State after() {
        return hasNoCall() ? from : from.then(move);
    }

    /** Computes the address space after the call. Keeping one for each transition would take much memory. */
    public AddressSpace addressSpaceAfter(Capabilities kernel) {
        return Optional.ofNullable(AddressSpace.of(kernel, from.then(move))).orElseThrow();
    }

    /** Returns a copy with another result, and without observations. */
    public Transition withResult(Result other) {
        return new Transition(from, move, program, reach, steps, other, List.of(), List.of());
    }

    /** Returns a copy with all that the checks after the call have found. */
    public Transition withObservations(
            Result checkedResult,
            Reach checkedReach,
            List<PageState> observedPages,
            List<Behaviour.Difference> foundDifferences) {
        return new Transition(from, move, program, checkedReach, steps, checkedResult, observedPages, foundDifferences);
    }

    /** Whether a full comparison has found differences from the kernel without the patch. */
    public boolean hasDifferences() {
        return !differences.isEmpty();
    }

    public boolean failed() {
        return result == Result.FAILED || result == Result.FAILED_PRIVATELY;
    }

    /** Whether the call ran a changed instruction. */
    public boolean ranPatch() {
        return reach.path() != Reach.NONE.path();
    }

    /** Whether the call ran any instruction of a function that the patch changes. */
    public boolean enteredChangedFunction() {
        return reach.context() != Reach.NONE.context();
    }

    /**
     * Whether the patched kernel can be compared with the unpatched one after these calls. An injected failure rules
     * that out, and so does a call that is marked as not compared.
     */
    public static boolean allowComparingKernels(List<Move> moves) {
        return moves.stream().noneMatch(move -> move.hasInjectedFailure() || move.has(CallRow.Flag.NOT_COMPARED));
    }
}
