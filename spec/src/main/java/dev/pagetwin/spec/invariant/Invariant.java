package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** A named property of every state. */
public interface Invariant {
    /** The property in one positive sentence. */
    String sentence();

    /**
     * The user-visible effect of a violation, with {@code {0}} and {@code {1}} for its location; empty if there is no
     * immediate effect.
     */
    default String harm() {
        return "";
    }

    /** Like {@link #harm}, for damage that has not happened yet but may follow; empty if none. */
    default String risk() {
        return "";
    }

    /** Reports every place where the premise holds, and whether the property does. */
    void judge(Machine m, Accounting accounting, Checks checks);

    /** The name. */
    default String name() {
        return getClass().getSimpleName();
    }
}
