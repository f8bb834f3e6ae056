package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The errors that the man pages document, for calls with {@code error=}. Covers only a refusal at the first page, which
 * must change nothing. After a later one, some pages may have changed, so nothing is predicted.
 */
public final class Errors {
    /** Applies if the call names the documented error, and no allocation failure is injected. */
    static final Rule RULE = Rule.checkingObservation(
                    (memory, call) -> call.valueText(Arg.ERROR).equals(documentedError(memory, call)),
                    (memory, call, seen) ->
                            Rule.requireResult(Errno.resultOfName(call.valueText(Arg.ERROR)), memory, seen))
            .definedOnlyIf(Rule::hasNoInjectedFailure);

    private Errors() {}

    public static Call withDocumentedError(Memory memory, Call call) {
        String error = ExecutorLimits.hasValidArguments(memory, call) ? documentedError(memory, call) : null;
        return call.with(Arg.ERROR, error == null ? "none" : error);
    }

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

    /** The range must be unmapped, since a refused {@code MAP_FIXED} may still unmap what was there. */
    private static boolean mapsDiskFileWithMte(Memory memory, Call call) {
        return call.has(Arg.MTE)
                && memory.mapsDiskFile(Mappings.firstVmaOf(call))
                && Mappings.MMAP.specificationCovers().test(memory, call)
                // With wide=yes the mapping would go on for 4 GiB, beyond the range that the next line checks.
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
