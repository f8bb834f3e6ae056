package dev.pagetwin.checker.litmus.syscall;

import java.util.List;
import java.util.function.BiFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The {@link Rule}s of the calls {@code mte.*}, which test {@code memory-tagging-extension.rst} and
 * {@code tagged-address-abi.rst}. Each but {@code mte.refusal} runs in a new thread, so its right result depends on its
 * arguments alone.
 */
public final class ThreadAbi {
    /** The allocation tag of the granule that {@code mte.access} uses. */
    public static final int MEMORY_TAG = 1;

    /** The tags for which two requests of {@code mte.refusal} give ptrace room. */
    public static final int SHORT_BUFFER = 5;

    private static final long POINTER_REFUSED = 0;
    private static final long POINTER_ACCEPTED = 1;

    /** The result of {@code mte.refusal of=store-only} if the kernel announces that mode in HWCAP3, and accepts it. */
    private static final long STORE_ONLY_SUPPORTED = 1;

    /** {@code mte.state} reads one of a thread's MTE settings. */
    static final Rule STATE = expectingResult(MteStateResults::expected, MteStateResults::describe)
            .definedOnlyIf((_, call) -> MteStateResults.isObservable(call));

    /**
     * With both sync and async checks, the call must set the CPU's preferred mode, since we do not know the machine's
     * own. Only the kernel's accesses can have {@code amid=yes}.
     */
    static final Rule ACCESS = expectingResult(
                    MteAccessResults::expected, (_, result) -> MteAccessResults.describe(result))
            .definedOnlyIf((_, call) -> !call.is(Arg.CHECKS, "both") || call.has(Arg.PREFERRED))
            .definedOnlyIf(
                    (_, call) -> !call.has(Arg.AMID) || call.valueText(Arg.BY).startsWith("kernel"));

    /**
     * The system call of {@code in=} must refuse a tagged pointer if {@link #couldMakeAlias}, and accept it in all
     * other cases.
     */
    static final Rule POINTER = expectingResult(
            call -> couldMakeAlias(call) && call.has(Arg.TAG) ? POINTER_REFUSED : POINTER_ACCEPTED,
            (call, result) -> (result == POINTER_REFUSED ? "a refusal by " : "success of ") + call.valueText(Arg.IN));

    /** {@code mte.refusal} makes the invalid request that {@code of=} names, and must get the documented result. */
    static final Rule REFUSAL = judgingResult(ThreadAbi::judgeRefusal);

    /** What an access leads to. The result of {@code mte.access} has one bit for each. */
    public enum Effect {
        ACCESS,
        SEGV_MTESERR,
        SEGV_MTEAERR,
        OTHER_SIGSEGV,
        /** The signal's {@code si_addr} is the untagged address. */
        SI_ADDR,
        TAGGED_SI_ADDR,
        NULL_SI_ADDR,
        EFAULT,
        /** The signal kills the thread. */
        DEATH
    }

    private ThreadAbi() {}

    /** Some calls place or identify a mapping by the pointer, so accepting a tag would give one page two addresses. */
    public static boolean couldMakeAlias(Call call) {
        return switch (call.valueText(Arg.IN)) {
            case "brk", "mmap", "mmap-hint", "mremap-to", "shmat", "shmdt", "uffd-range", "uffd-dst" -> true;
            default -> false;
        };
    }

    private static Memory judgeRefusal(Memory memory, Call call, Observation seen) throws Violation {
        String request = call.valueText(Arg.OF);
        if (isAlsoAllowed(request, seen.result())) {
            return memory;
        }
        return Rule.requireResult(usualResult(request), memory, seen);
    }

    private static long usualResult(String request) {
        return switch (request) {
            // With a short buffer, ptrace succeeds for the tags that fit.
            case "peek-short", "poke-short" -> SHORT_BUFFER;
            case "peek-hole", "poke-hole", "peek-untagged", "poke-untagged" -> Errno.resultOfName("EIO");
            case "peek-buffer", "poke-buffer", "kernel-buffer", "iovec", "read-only-iovec" ->
                Errno.resultOfName("EFAULT");
            case "undumpable" -> Errno.resultOfName("EPERM");
            default -> Errno.resultOfName("EINVAL");
        };
    }

    private static boolean isAlsoAllowed(String request, long result) {
        return switch (request) {
            // For ptrace on a page without PROT_MTE, Linux returns EIO, but the documentation of 6.12 says EOPNOTSUPP.
            case "peek-untagged", "poke-untagged" -> Errno.text(result).equals("EOPNOTSUPP");
            case "store-only" -> result == STORE_ONLY_SUPPORTED;
            default -> false;
        };
    }

    static long bits(Effect... effects) {
        return Stream.of(effects).mapToLong(effect -> 1L << effect.ordinal()).sum();
    }

    private static Rule expectingResult(ToLongFunction<Call> expectedResult, BiFunction<Call, Long, String> describe) {
        return judgingResult((memory, call, seen) -> {
            long expected = expectedResult.applyAsLong(call);
            if (seen.result() == expected) {
                return memory;
            }
            String found =
                    seen.result() < 0 ? "result " + Errno.text(seen.result()) : describe.apply(call, seen.result());
            throw new Violation(
                    new Violation.Mismatch(
                            Violation.Kind.WRONG_RESULT,
                            /* page= */ 0,
                            /* granule= */ 0,
                            seen.result(),
                            List.of(expected)),
                    "got " + found + ", expected " + describe.apply(call, expected));
        });
    }

    private static Rule judgingResult(Rule.Judge judge) {
        return Rule.checkingObservation(Rule.ALWAYS, judge).definedOnlyIf(Rule::hasNoInjectedFailureOrLimit);
    }
}
