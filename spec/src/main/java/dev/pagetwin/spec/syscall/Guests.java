package dev.pagetwin.spec.syscall;

/**
 * Accesses by a KVM guest with {@code KVM_CAP_ARM_MTE}, whose memory is the process's range. They are the process's own,
 * except that every page has tags, also without {@code PROT_MTE} ({@code user_mem_abort}).
 */
final class Guests {
    /** {@code ldg} in the guest, or {@code KVM_ARM_MTE_COPY_TAGS} from it. */
    static final Rule LDG = Reads.LDG.limitedTo(Guests::limit);

    /** A store or {@code stg} in the guest, or {@code KVM_ARM_MTE_COPY_TAGS} to it. */
    static final Rule WRITE = Writes.STORE.limitedTo(Guests::limit);

    private Guests() {}

    /** A guest gets the usual range. KVM refuses a slot on a file that cannot have tags. Older kernels have none in hugetlb pages. */
    private static boolean limit(Memory memory, Call call) {
        return !memory.setup().has(Arg.LOW)
                && !memory.hugetlb()
                && !memory.setup().has(Arg.FILE);
    }
}
