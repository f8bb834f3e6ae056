package dev.pagetwin.impl;

import java.util.function.BiConsumer;

/** Code that allocates objects which the specification lacks. A report follows each, so that a leak has a history. */
public interface Holdings {
    /** Passes each object's state, under the name that a report of its leak would use. Changes nothing. */
    void listHoldings(BiConsumer<String, String> out);
}
