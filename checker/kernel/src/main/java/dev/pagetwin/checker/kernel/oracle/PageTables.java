package dev.pagetwin.checker.kernel.oracle;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.vm.MmuTrace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Invariants of the real page tables. Their format is the architecture's, so no kernel symbol is needed. */
public final class PageTables {
    private static final long VALID = 1;
    private static final long PAGE = 3;
    private static final long USER = 1 << 6;
    private static final long READ_ONLY = 1 << 7;
    private static final long DIRTY_BIT_MODIFIER = 1L << 51;
    private static final long CONTIGUOUS = 1L << 52;
    private static final long ADDRESS = (1L << 48) - (1 << 12);

    /** Memory type, shareability, and the user, not-global and execute-never bits. Access and dirty state may differ. */
    private static final long ATTRIBUTES = 7 << 2 | USER | 3 << 8 | 1 << 11 | 3L << 53;

    private PageTables() {}

    public static boolean valid(long descriptor) {
        return (descriptor & VALID) != 0;
    }

    /** Whether a descriptor is a valid PTE with the contiguous bit. */
    public static boolean contiguous(long descriptor) {
        return (descriptor & (PAGE | CONTIGUOUS)) == (PAGE | CONTIGUOUS);
    }

    /** Checks the descriptors of process {@code mm} after a call. */
    static @Nullable Failure check(long[] descriptors, Memory memory, int mm, int pageSize, int call) {
        int order = memory.setup().get(Arg.HUGETLB);
        int block = Capabilities.blockPages(pageSize);
        for (int i = 0; i < Math.min(descriptors.length, memory.pages() << order); i++) {
            long descriptor = descriptors[i];
            if (!valid(descriptor)) {
                continue;
            }
            Vma vma = memory.vma(mm, i >> order);
            if ((descriptor & USER) != 0 && !vma.permits(writable(descriptor) ? Vma.Flag.WRITE : Vma.Flag.READ)) {
                String access = writable(descriptor) ? "writes" : "reads";
                return Failure.of(
                        Failure.Kind.WRONG_PTE,
                        call,
                        "page " + (i >> order) + ": the PTE allows " + access + ", the VMA does not");
            }
            if ((descriptor & USER) != 0 && tagged(descriptor) != vma.has(Vma.Flag.MTE)) {
                String which =
                        tagged(descriptor) ? "the PTE is tagged, the VMA is not" : "the VMA is tagged, the PTE is not";
                return Failure.of(Failure.Kind.WRONG_PTE, call, "page " + (i >> order) + ": " + which);
            }
            int index = Math.floorMod(i - (memory.setup().get(Arg.BELOW) << order), block);
            String broken =
                    contiguous(descriptor) ? broken(descriptors, i, index, pageSize, memory.pages() << order) : null;
            if (broken != null) {
                return Failure.of(
                        Failure.Kind.BROKEN_CONTPTE, call, "page " + (i >> order) + " has PTE_CONT, but " + broken);
            }
        }
        return null;
    }

    /** It is enough that each PTE of a block agrees with its neighbours. A wide mapping goes on beyond {@code end}. */
    private static @Nullable String broken(long[] descriptors, int at, int index, int pageSize, int end) {
        int block = Capabilities.blockPages(pageSize);
        long descriptor = descriptors[at];
        if ((descriptor & ADDRESS) / pageSize % block != index) {
            return "its address and its page frame are not equally aligned";
        }
        for (int step = index == 0 ? 1 : -1; step <= 1 && index + step < block && at + step < end; step += 2) {
            long neighbour = at + step < 0 || at + step >= descriptors.length ? 0 : descriptors[at + step];
            if (!contiguous(neighbour)) {
                return "its neighbour in the block " + (valid(neighbour) ? "has not" : "is not valid");
            }
            if ((neighbour & ADDRESS) != (descriptor & ADDRESS) + (long) step * pageSize) {
                return "the block's page frames are not contiguous";
            }
            if (((neighbour ^ descriptor) & ATTRIBUTES) != 0 || writable(neighbour) != writable(descriptor)) {
                return "its neighbour in the block has other permissions or attributes";
            }
        }
        return null;
    }

    private static boolean tagged(long descriptor) {
        return (descriptor >> 2 & 7) == MmuTrace.TAGGED;
    }

    private static boolean writable(long descriptor) {
        return (descriptor & READ_ONLY) == 0 || (descriptor & DIRTY_BIT_MODIFIER) != 0;
    }
}
