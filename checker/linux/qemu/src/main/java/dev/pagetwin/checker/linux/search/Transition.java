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
 * One call that was tested in one state, and the verdict. {@code from} and {@code move} describe it without addresses,
 * and {@code program} is what really ran.
 *
 * @param steps the cost of the program
 * @param pages after the call; empty if they were not observed
 * @param differences from the base, including those that depend on timing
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

    /** Ordered by significance: if a transition is tested twice, the later constant is kept. */
    public enum Result {
        /** The call did not run the patch, so its effect was not checked. */
        MISSED_PATCH,
        /** Nothing has failed, but the two kernels were not fully compared. */
        PASSED,
        /** The program ended early for a reason that the specification allows. */
        ABANDONED,
        /** All that a process can observe was compared with the base, but need not have been equal. */
        COMPARED,
        FAILED,
        /** The failure may be a security bug, so no report may name the call. */
        FAILED_PRIVATELY
    }

    public Call call() {
        return program.calls().getLast();
    }

    public int complexity() {
        return from.start().nonDefaultValues().size() + 2 * from.moveCount();
    }

    /** A transition without a call only builds its state, and reads the pages back. */
    public boolean hasNoCall() {
        return move.equals(Move.NO_CALL);
    }

    public boolean hasCall() {
        return !hasNoCall();
    }

    /** SIGKILL counts as an injected failure. */
    public boolean hasNoInjectedFailure() {
        return !move.hasInjectedFailure();
    }

    public boolean hasCallWithoutInjectedFailure() {
        return hasCall() && hasNoInjectedFailure();
    }

    public boolean wasEffectChecked() {
        return result != Result.MISSED_PATCH;
    }

    public State after() {
        return hasNoCall() ? from : from.then(move);
    }

    /** Computed anew, because keeping one for each transition would take much memory. */
    public AddressSpace addressSpaceAfter(Capabilities kernel) {
        // Unlike after(), this includes Move.NO_CALL, which is carried out as a sleep call.
        AddressSpace space = AddressSpace.of(kernel, from.then(move));
        // The space is null only if a call cannot be made, and these calls have been made already.
        return Optional.ofNullable(space).orElseThrow();
    }

    public Transition withResult(Result other) {
        return new Transition(from, move, program, reach, steps, other, List.of(), List.of());
    }

    public Transition withObservations(
            Result checkedResult,
            Reach checkedReach,
            List<PageState> observedPages,
            List<Behaviour.Difference> foundDifferences) {
        return new Transition(from, move, program, checkedReach, steps, checkedResult, observedPages, foundDifferences);
    }

    public boolean hasDifferences() {
        return !differences.isEmpty();
    }

    public boolean failed() {
        return result == Result.FAILED || result == Result.FAILED_PRIVATELY;
    }

    public boolean ranPatch() {
        return reach.ranChangedCode();
    }

    public boolean enteredChangedFunction() {
        return reach.enteredChangedFunction();
    }

    /** Impossible after an injected failure, or after a call whose pages vary from boot to boot. */
    public static boolean canCompareKernelsAfter(List<Move> moves) {
        return moves.stream().noneMatch(move -> move.hasInjectedFailure() || move.has(CallRow.Flag.NOT_COMPARED));
    }
}
