package dev.pagetwin.checker.model.explore.engine;

/** Looks up the parent from which each state was first reached. */
@FunctionalInterface
public interface ParentLookup {
    ParentLink parentOf(int level, long position);

    /** A position in the level before, and the index among that parent's successors, from 0. */
    record ParentLink(long parent, int ordinal) {}
}
