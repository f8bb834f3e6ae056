package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The errors that the man pages document. A call that is refused at its first page has changed nothing. A call that is
 * refused at a later page is undefined, since the kernel chooses how far it gets.
 */
public final class Errors {
    /** The rule of a call with {@link Arg#ERROR}. */
    static final Rule RULE = Rule.observing(
                    (memory, call) -> call.word(Arg.ERROR).equals(of(memory, call)),
                    (memory, call, seen) -> Rule.returns(Errno.result(call.word(Arg.ERROR)), memory, seen))
            .limitedTo(Rule::noInjection);

    private Errors() {}

    /** The same call with the error that it must return in this state, or with none if none is documented. */
    public static Call expecting(Memory memory, Call call) {
        String error = Limits.fits(memory, call) ? of(memory, call) : null;
        return call.with(Arg.ERROR, error == null ? "none" : error);
    }

    private static @Nullable String of(Memory memory, Call call) {
        Vma first = memory.vma(call.mm(), call.va());
        return switch (call.type()) {
            case MMAP -> when(tagsDiskFile(memory, call), "EINVAL");
            case MPROTECT -> first.mapped() ? when(call.has(Arg.MTE) && memory.onDisk(first), "EINVAL") : "ENOMEM";
            case MLOCK, MUNLOCK -> when(!first.mapped() && !memory.hugetlb(), "ENOMEM");
            case MREMAP -> call.get(Arg.TO) == call.va() && !memory.hugetlb() ? ofGrowth(memory, call, first) : null;
            case DONTNEED -> when(first.has(Flag.LOCKED), "EINVAL");
            case FREE -> when(first.has(Flag.LOCKED) || first.fileBacked(), "EINVAL");
            case WIPEONFORK -> when(first.fileBacked(), "EINVAL");
            case GUARD_INSTALL -> when(first.has(Flag.LOCKED), "EINVAL");
            case REMOVE -> memory.hugetlb() ? null : ofRemoval(first);
            case TRUNCATE -> when(memory.setup().has(Arg.SEALED) && !memory.hugetlb(), "EPERM");
            case UFFD_REGISTER -> when(call.is(Arg.MODE, "minor") && first.anonymous() && !memory.hugetlb(), "EINVAL");
            default -> null;
        };
    }

    /** Only in a hole: a refused {@code MAP_FIXED} may have unmapped what was there. */
    private static boolean tagsDiskFile(Memory memory, Call call) {
        return call.has(Arg.MTE)
                && memory.onDisk(Mappings.vma(call))
                && Mappings.MMAP.limit().test(memory, call)
                && !call.has(Arg.WIDE)
                && memory.all(call.range(), vma -> !vma.mapped());
    }

    /** The error of an mremap(2) that grows without {@code MREMAP_MAYMOVE}. */
    private static @Nullable String ofGrowth(Memory memory, Call call, Vma first) {
        if (!call.has(Arg.GROW) || call.len() > 1) {
            return null;
        }
        return first.mapped() ? when(memory.vma(call.mm(), call.va() + 1).mapped(), "ENOMEM") : "EFAULT";
    }

    private static @Nullable String ofRemoval(Vma first) {
        if (first.has(Flag.LOCKED) || first.anonymous()) {
            return "EINVAL";
        }
        return when(first.fileBacked() && !first.shared(), "EACCES");
    }

    private static @Nullable String when(boolean refused, String error) {
        return refused ? error : null;
    }
}
