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
 * One system call that was tested in one state of memory, and the verdict. This is the basic test with which the search
 * examines a kernel patch. The {@link Corpus} collects all transitions.
 *
 * <p>Each test is about one folio. For example: map a PMD-sized folio, fork, and then test an mprotect of its head
 * page. {@code from} and {@code move} describe that test without addresses, and {@code program} is what really ran.
 *
 * @param from all that precedes the tested call: how the folio is set up, and any earlier calls. In the example,
 *     {@code folio=pmd; fork}
 * @param move the tested call. In the example, "mprotect the head page"
 * @param program the system calls for {@code from} and then for {@code move}, with real addresses
 * @param reach the part of the patch that the tested call ran
 * @param steps the cost of the program, in steps of the {@link SearchBudget}. A step is about one system call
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
        /** Nothing has failed, but the two kernels were not fully compared. */
        PASSED,
        /** The program ended early for a reason that the specification allows. */
        ABANDONED,
        /**
         * The program ran to its end with and without the patch, and all that a process can observe was compared. That
         * does not mean that it was equal: see {@link Transition#differences}.
         */
        COMPARED,
        FAILED,
        /** The failure may be a security bug, so no report may name the call. */
        FAILED_PRIVATELY
    }

    /** The tested call with real addresses, which is the last call of the program. */
    public Call call() {
        return program.calls().getLast();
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

    /** The state that the tested call leads to. */
    public State after() {
        return hasNoCall() ? from : from.then(move);
    }

    /** Computes the address space after the call. Keeping one for each transition would take much memory. */
    public AddressSpace addressSpaceAfter(Capabilities kernel) {
        // Unlike after(), this includes Move.NO_CALL, which is carried out as a sleep call.
        AddressSpace space = AddressSpace.of(kernel, from.then(move));
        // The space is null only if a call cannot be made, and these calls have been made already.
        return Optional.ofNullable(space).orElseThrow();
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

    /** Whether a full comparison has found that the call behaves differently on the kernel without the patch. */
    public boolean hasDifferences() {
        return !differences.isEmpty();
    }

    public boolean failed() {
        return result == Result.FAILED || result == Result.FAILED_PRIVATELY;
    }

    /** Whether the call ran a changed instruction. */
    public boolean ranPatch() {
        return reach.ranChangedCode();
    }

    /** Whether the call ran any instruction of a function that the patch changes. */
    public boolean enteredChangedFunction() {
        return reach.enteredChangedFunction();
    }

    /**
     * Whether the patched kernel can be compared with the unpatched one after these calls. That is impossible after an
     * injected failure. It is also impossible after a call with the flag {@code NOT_COMPARED}: which pages such a call
     * affects varies from boot to boot.
     */
    public static boolean canCompareKernelsAfter(List<Move> moves) {
        return moves.stream().noneMatch(move -> move.hasInjectedFailure() || move.has(CallRow.Flag.NOT_COMPARED));
    }
}
