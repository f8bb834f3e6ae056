package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.litmus.syscall.CallType;

/** Backing and folio size decide most about the code that a call runs. */
record CallOnFolio(CallType type, Dimension.Value backing, Dimension.Value folio, boolean ranPatch) {
    static CallOnFolio of(Transition transition) {
        return of(transition, transition.from().start());
    }

    static CallOnFolio of(Transition transition, StartState start) {
        return new CallOnFolio(
                transition.move().type(), start.get("backing"), start.get("folio"), transition.ranPatch());
    }
}
