package dev.pagetwin.spec.op;

/** A step in which a design may allocate memory to save tags. */
public interface SavesTags {
    /** The allocations of this step that fail. */
    Op.Alloc tagalloc();

    Op withTagalloc(Op.Alloc failing);
}
