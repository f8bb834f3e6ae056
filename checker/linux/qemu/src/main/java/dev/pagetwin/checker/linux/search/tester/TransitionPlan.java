package dev.pagetwin.checker.linux.search.tester;

import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import java.util.List;

/** Each call is made on its own, from a snapshot of the state. */
public record TransitionPlan(State state, List<Move> moves, TransitionChecks checks) {}
