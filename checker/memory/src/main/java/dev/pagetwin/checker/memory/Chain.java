package dev.pagetwin.checker.memory;

import java.util.List;

/** The calls of one run. They depend on what the implementation is like, but on none of its answers. */
@FunctionalInterface
public interface Chain {
    List<MemoryCall> callsFor(MemoryTraits traits);
}
