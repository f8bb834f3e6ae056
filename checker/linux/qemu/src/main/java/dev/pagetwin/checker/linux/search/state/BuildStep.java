package dev.pagetwin.checker.linux.search.state;

import java.util.Locale;

/**
 * One step in building a start state, such as a call or an eviction. Each value in {@code dimensions.txt} lists its
 * steps after the keyword {@code steps}. A <em>halved</em> state gives one of its values to only half of the pages.
 *
 * @param scope which pages the step acts on
 * @param move the call of an {@link Action#CALL}; otherwise {@link Move#NO_CALL}
 */
public record BuildStep(Scope scope, Action action, Move move) {
    /** The pages that a step acts on. */
    public enum Scope {
        /** The pages that have the step's value: one half if the state halves its dimension, and else all. */
        OWN,
        /** The half that does not have the value of the halved dimension. If no dimension is halved, the lower half. */
        REST,
        BOTH
    }

    /** The kind of a step. The head of {@code dimensions.txt} describes the macros. */
    public enum Action {
        CALL,
        WRITE,
        EVICT,
        ENABLE_ORDER
    }

    /** Parses a step such as {@code evict} or {@code rest: mprotect prot=ro}. */
    static BuildStep parse(String text) {
        String[] parts = text.split(": ", 2);
        Scope scope = parts.length == 1 ? Scope.OWN : Scope.valueOf(parts[0].toUpperCase(Locale.ROOT));
        String body = parts[parts.length - 1];
        Action action = switch (body) {
            case "write" -> Action.WRITE;
            case "evict" -> Action.EVICT;
            case "enable" -> Action.ENABLE_ORDER;
            default -> Action.CALL;
        };
        return new BuildStep(scope, action, action == Action.CALL ? Move.parse(body) : Move.NO_CALL);
    }
}
