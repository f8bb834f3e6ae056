package dev.pagetwin.checker.model.explore.engine;

/** Looks up the parent from which each state was first reached. */
@FunctionalInterface
public interface ParentLookup {
    /** The parent link of the state at the given level and position. */
    ParentLink parentOf(int level, long position);

    /**
     * A parent and a step.
     *
     * @param parent the position in the level before
     * @param ordinal which of the parent's successors it is, from 0
     */
    record ParentLink(long parent, int ordinal) {}
}
