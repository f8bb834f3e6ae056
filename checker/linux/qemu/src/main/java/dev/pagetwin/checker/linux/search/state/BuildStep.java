package dev.pagetwin.checker.linux.search.state;

import java.util.Locale;

/**
 * An item of {@code steps} in {@code dimensions.txt}. A halved state gives one of its values to only half of the pages.
 *
 * @param move the call of an {@link Action#CALL}; otherwise {@link Move#NO_CALL}
 */
public record BuildStep(Scope scope, Action action, Move move) {
    public enum Scope {
        /** The pages that have the step's value: one half if the state halves its dimension, and else all. */
        OWN,
        /** The half that lacks the value of the halved dimension; the lower half if none is halved. */
        REST,
        BOTH
    }

    /** The head of {@code dimensions.txt} describes the macros. */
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
