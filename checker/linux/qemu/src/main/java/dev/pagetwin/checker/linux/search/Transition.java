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
 * One tested system call: the state of memory in which it was made, the call, and its result. This is the basic test
 * with which the search examines a kernel patch. The {@link Corpus} collects all transitions.
 *
 * @param from the state before the call: a <em>start state</em>, such as a swapped-out shared folio, followed by any
 *     earlier calls
 * @param move the call, with its pages given relative to the folio under test
 * @param program the calls that build the state, and then the tested call
 * @param reach the part of the patch that the call ran
 * @param steps the cost of that program, in steps of the {@link SearchBudget}. A step is about one system call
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
     * The verdict on a transition. The constants are ordered by significance: if a transition is tested twice, the
     * later constant is kept.
     */
    public enum Result {
        /** The call did not run the patch, so its effect was not checked. */
        MISSED_PATCH,
        PASSED,
        /** The program ended early for a reason that the specification allows. */
        ABANDONED,
        /** The program has passed with and without the patch, and all that a process can observe was compared. */
        COMPARED,
        FAILED,
        /** The failure may be a security bug, so no report may name the call. */
        FAILED_PRIVATELY
    }

    public Call call() {
        return program.calls().get(program.calls().size() - 1);
    }

    /**
     * How complex the state before the call is. Each earlier call counts 2. Each setting of the start state that is not
     * at its default, such as {@code folio=pmd}, counts 1.
     */
    public int complexity() {
        return from.start().nonDefaultValues().size() + 2 * from.moveCount();
    }

    /**
     * Whether this is the special transition that tests no call. It only builds its state, and then reads the pages
     * back to check their contents.
     */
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

    /** Returns a copy with another result, and with empty {@link #pages} and {@link #differences}. */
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

    /** Whether the call was compared with the kernel without the patch, and behaved differently there. */
    public boolean hasDifferences() {
        return !differences.isEmpty();
    }

    public boolean failed() {
        return result == Result.FAILED || result == Result.FAILED_PRIVATELY;
    }

    /** Whether the call ran a changed instruction. */
    public boolean ranPatch() {
        // path() is a hash of the changed code that ran.
        return reach.path() != Reach.NONE.path();
    }

    /** Whether the call ran any instruction of a function that the patch changes. */
    public boolean enteredChangedFunction() {
        // context() is a hash of all code that ran in the changed functions.
        return reach.context() != Reach.NONE.context();
    }

    /**
     * Whether the patched kernel can be compared with the unpatched one after these calls. An injected failure rules
     * that out. So does a call that picks other pages in each boot, which has the flag {@code NOT_COMPARED}.
     */
    public static boolean canCompareKernelsAfter(List<Move> moves) {
        return moves.stream().noneMatch(move -> move.hasInjectedFailure() || move.has(CallRow.Flag.NOT_COMPARED));
    }
}
