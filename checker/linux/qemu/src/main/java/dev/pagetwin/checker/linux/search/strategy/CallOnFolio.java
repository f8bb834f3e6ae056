package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.litmus.syscall.CallType;

/**
 * A type of call, with the two dimensions of its state that decide most about the code that it runs, and whether it ran
 * changed code.
 */
record CallOnFolio(CallType type, Dimension.Value backing, Dimension.Value folio, boolean ranPatch) {
    static CallOnFolio of(Transition transition) {
        return of(transition, transition.from().start());
    }

    /** The call of a transition on the folio of another start state. */
    static CallOnFolio of(Transition transition, StartState start) {
        return new CallOnFolio(
                transition.move().type(), start.get("backing"), start.get("folio"), transition.ranPatch());
    }
}
