package dev.pagetwin.checker.linux.guest.observe;

/**
 * Something that a process or an administrator can see.
 *
 * @param name what is seen, in the same words for every program, such as {@code VmLck in status}
 * @param where the process, page or call, such as {@code of A}; empty for a counter of the system
 */
public record Observable(Category category, String name, String where) {
    /** The kinds of observables, in the order of a report: what a program is most likely to depend on comes first. */
    public enum Category {
        RESULT,
        DATA,
        PROCESS,
        COUNTER,
        PAGE_STATE
    }

    @Override
    public String toString() {
        return (name + " " + where).strip();
    }
}
