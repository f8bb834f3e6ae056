package dev.pagetwin.spec;

/**
 * Says how an invariant or monitor of the specification is checked on a real Linux kernel, or why it is not. Each
 * property declares its {@code KernelCheck}, so that a report can list the properties that a run on a kernel has
 * covered.
 *
 * <p>Some checks read the kernel's memory after each system call, and apply the property to that state. They need a
 * kernel that pagetwin has built from source. Other checks work with any kernel image.
 *
 * @param basis the evidence that the check needs from the kernel
 * @param text for reports: how the property is checked, or why it is not
 */
public record KernelCheck(Basis basis, String text) {
    private static final String ON_STATE = "on the state after each call";

    /** The property is checked on the pages and mappings that are read from the kernel's memory. */
    public static final KernelCheck PAGES = new KernelCheck(Basis.PAGES, ON_STATE);

    /** Checked like {@link #PAGES}, but on the kernel's swap slots, if any are in use. */
    public static final KernelCheck SWAP_SLOTS = new KernelCheck(Basis.SWAP_SLOTS, ON_STATE);

    /** Checked like {@link #PAGES}, but on the tags that the kernel has saved for swapped pages, if there are any. */
    public static final KernelCheck SAVED_TAGS = new KernelCheck(Basis.SAVED_TAGS, ON_STATE);

    /** The property is checked on the calling process's page tables, and on what it reads through them. */
    public static final KernelCheck PAGE_TABLES =
            new KernelCheck(Basis.ANY_KERNEL, "on the caller's page tables, and what it reads through them");

    /**
     * A violation shows only as a wrong value that a process reads. The property has no check of its own, so a report
     * cannot count how often it was checked.
     */
    public static final KernelCheck READS =
            new KernelCheck(Basis.ANY_KERNEL, "only by what processes read, without a count");

    /** Not checked: the property is about lending the RAM for tags to programs, which Linux has not merged. */
    public static final KernelCheck NEEDS_TAG_STORAGE = none("no kernel has dynamic tag storage");

    /** Not checked: the property applies only during a system call, and the kernel's state is read between calls. */
    public static final KernelCheck NEEDS_RUNNING_CALL =
            none("it is about the middle of a call, and the state is read only at rest");

    /** Not checked: the property is about one step of the model, which may be only a part of a system call. */
    public static final KernelCheck NEEDS_STEPS =
            none("it is about one step of the model, and a kernel shows only whole calls");

    /** The evidence that a check needs. */
    public enum Basis {
        /** The pages and mappings in the memory of a kernel that pagetwin has built. */
        PAGES,
        /** The swap slots of such a kernel. */
        SWAP_SLOTS,
        /** The saved tags of such a kernel. */
        SAVED_TAGS,
        /** Other evidence that only such a kernel gives. */
        BUILT_KERNEL,
        /** Evidence that every kernel image gives. */
        ANY_KERNEL,
        /** The property is not checked on kernels. */
        NONE
    }

    public static KernelCheck none(String reason) {
        return new KernelCheck(Basis.NONE, reason);
    }
}
