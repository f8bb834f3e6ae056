package dev.pagetwin.checker.litmus.syscall;

import java.util.List;
import java.util.function.BiFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The {@link Rule}s of the calls {@code mte.*}, which test what {@code memory-tagging-extension.rst} and
 * {@code tagged-address-abi.rst} promise a thread.
 *
 * <p>Each such call is a small test of its own. Except for {@code mte.refusal}, it starts a new thread. The thread
 * applies the settings in the call's arguments, goes through the event that {@link Arg#ACROSS} names (a fork, for
 * example), observes one thing, and ends. So the right result depends on the arguments alone, and {@link Memory}
 * needs no thread state.
 */
public final class ThreadAbi {
    /** The allocation tag of the granule that {@code mte.access} uses. */
    public static final int MEMORY_TAG = 1;

    /** Two requests of {@code mte.refusal} pass ptrace a buffer that is too short. It has room for this many tags. */
    public static final int SHORT_BUFFER = 5;

    // The results of mte.pointer.
    private static final long POINTER_REFUSED = 0;
    private static final long POINTER_ACCEPTED = 1;

    /** The result of {@code mte.refusal of=store-only} if the kernel announces that mode in HWCAP3, and accepts it. */
    private static final long STORE_ONLY_SUPPORTED = 1;

    /** {@code mte.state} reads one of a thread's MTE settings. */
    static final Rule STATE = expectingResult(MteStateResults::expected, MteStateResults::describe)
            .definedOnlyIf((_, call) -> MteStateResults.isObservable(call));

    /**
     * {@code mte.access} makes one access under the thread's tag check mode. The rule has two restrictions:
     *
     * <ul>
     *   <li>If the thread asks for both sync and async checks, the CPU's preferred mode decides. We do not know the
     *       machine's own preference, so the call must set one.
     *   <li>Only the kernel's accesses can have {@code amid=yes}. The kernel then copies three granules, of which
     *       only the middle one can have the wrong tag.
     * </ul>
     */
    static final Rule ACCESS = expectingResult(
                    MteAccessResults::expected, (_, result) -> MteAccessResults.describe(result))
            .definedOnlyIf((_, call) -> !call.is(Arg.CHECKS, "both") || call.has(Arg.PREFERRED))
            .definedOnlyIf(
                    (_, call) -> !call.has(Arg.AMID) || call.valueText(Arg.BY).startsWith("kernel"));

    /**
     * {@code mte.pointer} passes a pointer to the system call that {@code in=} names. The system call must refuse a
     * tagged pointer if {@link #couldMakeAlias} holds, and must accept the pointer in all other cases.
     */
    static final Rule POINTER = expectingResult(
            call -> couldMakeAlias(call) && call.has(Arg.TAG) ? POINTER_REFUSED : POINTER_ACCEPTED,
            (call, result) -> (result == POINTER_REFUSED ? "a refusal by " : "success of ") + call.valueText(Arg.IN));

    /** {@code mte.refusal} makes the invalid request that {@code of=} names, and must get the documented result. */
    static final Rule REFUSAL = judgingResult(ThreadAbi::judgeRefusal);

    /** What an access leads to. The result of {@code mte.access} has one bit for each. */
    public enum Effect {
        /** The access takes place. */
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

    /**
     * Whether {@code mte.pointer} passes its pointer to a system call that must not ignore the tag. These calls use the
     * pointer to place or identify a mapping, so accepting a tag would give one page two addresses.
     */
    public static boolean couldMakeAlias(Call call) {
        return switch (call.valueText(Arg.IN)) {
            case "brk", "mmap", "mmap-hint", "mremap-to", "shmat", "shmdt", "uffd-range", "uffd-dst" -> true;
            default -> false;
        };
    }

    /** Checks the result of {@code mte.refusal}. */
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

    /** Whether a request may have this result instead of its usual one. */
    private static boolean isAlsoAllowed(String request, long result) {
        return switch (request) {
            // For ptrace on a page without PROT_MTE, Linux returns EIO, but the documentation of 6.12 says EOPNOTSUPP.
            case "peek-untagged", "poke-untagged" -> Errno.text(result).equals("EOPNOTSUPP");
            case "store-only" -> result == STORE_ONLY_SUPPORTED;
            default -> false;
        };
    }

    /** Encodes effects as a result of {@code mte.access}. */
    static long bits(Effect... effects) {
        return Stream.of(effects).mapToLong(effect -> 1L << effect.ordinal()).sum();
    }

    /**
     * The rule for a call with one right result.
     *
     * @param describe puts a result of 0 or more into words. Negative results are errors, and are described alike for
     *     all calls
     */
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

    /** The rule for a call that changes no memory, and whose result {@code judge} checks. */
    private static Rule judgingResult(Rule.Judge judge) {
        return Rule.checkingObservation(Rule.ALWAYS, judge).definedOnlyIf(Rule::hasNoInjectedFailureOrLimit);
    }
}
