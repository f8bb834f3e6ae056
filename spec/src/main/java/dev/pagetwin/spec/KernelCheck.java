package dev.pagetwin.spec;

/**
 * How an invariant or a monitor is checked on a real kernel, or why it is not. Each declaration names one of these, so
 * that a report can say which properties a run on a kernel has covered.
 *
 * @param basis the evidence that the check needs from the kernel
 * @param text the way in which the property is checked, or the reason why it is not
 */
public record KernelCheck(Basis basis, String text) {
    private static final String ON_STATE = "on the state after each call";

    /** The property's own rule runs on the kernel's pages and mappings. */
    public static final KernelCheck PAGES = new KernelCheck(Basis.PAGES, ON_STATE);

    /** The property's own rule runs if the kernel has swap slots in use. */
    public static final KernelCheck SWAP_SLOTS = new KernelCheck(Basis.SWAP_SLOTS, ON_STATE);

    /** The property's own rule runs if the kernel has saved tags. */
    public static final KernelCheck SAVED_TAGS = new KernelCheck(Basis.SAVED_TAGS, ON_STATE);

    /** The kernel checker's {@code PageTables} has code for the property. */
    public static final KernelCheck PAGE_TABLES =
            new KernelCheck(Basis.ANY_KERNEL, "on the caller's page tables, and what it reads through them");

    /** A violation shows only as a wrong value that a process reads. */
    public static final KernelCheck READS =
            new KernelCheck(Basis.ANY_KERNEL, "only by what processes read, without a count");

    /** Not checked, since the property is about dynamic tag storage. */
    public static final KernelCheck NEEDS_TAG_STORAGE = none("no kernel has dynamic tag storage");

    /** Not checked, since the property applies only while a call runs. */
    public static final KernelCheck NEEDS_RUNNING_CALL =
            none("it is about the middle of a call, and the state is read only at rest");

    /** Not checked, since the property is about one step of the model. */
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

    /** No check on kernels, for this reason. */
    public static KernelCheck none(String reason) {
        return new KernelCheck(Basis.NONE, reason);
    }
}
