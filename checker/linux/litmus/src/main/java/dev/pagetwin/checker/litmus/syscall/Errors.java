package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Specifies the errors that the man pages document, such as EINVAL for {@code MADV_DONTNEED} on a locked VMA.
 *
 * <p>A program marks a call that must fail with {@code error=}. Only calls that are refused at their first page are
 * covered, and those must change nothing. A call that is refused at a later page is undefined, since the kernel chooses
 * how far it gets.
 */
public final class Errors {
    /** The rule of a call with {@link Arg#ERROR}. */
    static final Rule RULE = Rule.checkingObservation(
                    (memory, call) -> call.valueText(Arg.ERROR).equals(documentedError(memory, call)),
                    (memory, call, seen) ->
                            Rule.requireResult(Errno.resultOfName(call.valueText(Arg.ERROR)), memory, seen))
            .definedOnlyIf(Rule::hasNoInjectedFailure);

    private Errors() {}

    /** The same call with the error that it must return in this state, or with none if none is documented. */
    public static Call withDocumentedError(Memory memory, Call call) {
        String error = ExecutorLimits.hasValidArguments(memory, call) ? documentedError(memory, call) : null;
        return call.with(Arg.ERROR, error == null ? "none" : error);
    }

    /** The name of the error with which a call must fail in this state, or null. */
    private static @Nullable String documentedError(Memory memory, Call call) {
        Vma firstVma = memory.vma(call.mm(), call.va());
        return switch (call.type()) {
            case MMAP -> errorIf(mapsDiskFileWithMte(memory, call), "EINVAL");
            case MPROTECT -> mprotectError(memory, call, firstVma);
            case MLOCK, MUNLOCK -> errorIf(!firstVma.mapped() && !memory.usesHugetlb(), "ENOMEM");
            case MREMAP -> growthError(memory, call, firstVma);
            case DONTNEED -> errorIf(firstVma.has(Flag.LOCKED), "EINVAL");
            case FREE -> errorIf(firstVma.has(Flag.LOCKED) || firstVma.fileBacked(), "EINVAL");
            case WIPEONFORK -> errorIf(firstVma.fileBacked(), "EINVAL");
            case GUARD_INSTALL -> errorIf(firstVma.has(Flag.LOCKED), "EINVAL");
            case REMOVE -> memory.usesHugetlb() ? null : removalError(firstVma);
            case TRUNCATE -> errorIf(memory.setup().has(Arg.SEALED) && !memory.usesHugetlb(), "EPERM");
            case UFFD_REGISTER ->
                errorIf(call.is(Arg.MODE, "minor") && firstVma.anonymous() && !memory.usesHugetlb(), "EINVAL");
            default -> null;
        };
    }

    /**
     * Whether an mmap asks for {@code PROT_MTE} on a disk file. Only an mmap into a hole counts, since a refused
     * {@code MAP_FIXED} may have unmapped what was there.
     */
    private static boolean mapsDiskFileWithMte(Memory memory, Call call) {
        return call.has(Arg.MTE)
                && memory.mapsDiskFile(Mappings.vma(call))
                && Mappings.MMAP.limit().test(memory, call)
                && !call.has(Arg.WIDE)
                && memory.allVmasMatch(call.range(), vma -> !vma.mapped());
    }

    private static @Nullable String mprotectError(Memory memory, Call call, Vma firstVma) {
        if (!firstVma.mapped()) {
            return "ENOMEM";
        }
        return errorIf(call.has(Arg.MTE) && memory.mapsDiskFile(firstVma), "EINVAL");
    }

    /** The error of an mremap(2) that grows without {@code MREMAP_MAYMOVE}. */
    private static @Nullable String growthError(Memory memory, Call call, Vma firstVma) {
        boolean growsOnePageInPlace = call.get(Arg.TO) == call.va() && call.has(Arg.GROW) && call.len() <= 1;
        if (!growsOnePageInPlace || memory.usesHugetlb()) {
            return null;
        }
        if (!firstVma.mapped()) {
            return "EFAULT";
        }
        Vma nextVma = memory.vma(call.mm(), call.va() + 1);
        return errorIf(nextVma.mapped(), "ENOMEM");
    }

    /** The error of {@code MADV_REMOVE}. */
    private static @Nullable String removalError(Vma firstVma) {
        if (firstVma.has(Flag.LOCKED) || firstVma.anonymous()) {
            return "EINVAL";
        }
        return errorIf(firstVma.fileBacked() && !firstVma.shared(), "EACCES");
    }

    private static @Nullable String errorIf(boolean refused, String error) {
        return refused ? error : null;
    }
}
