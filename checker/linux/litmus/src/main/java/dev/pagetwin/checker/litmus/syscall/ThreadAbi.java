package dev.pagetwin.checker.litmus.syscall;

import java.util.BitSet;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.BiFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The {@link Rule}s of the calls {@code mte.*}, which test what {@code memory-tagging-extension.rst} and
 * {@code tagged-address-abi.rst} promise a thread.
 *
 * <p>Each such call is a small test of its own. It starts a new thread with a private page. The thread applies the
 * settings in the call's arguments, goes through the event that {@link Arg#ACROSS} names (a fork, for example),
 * observes one thing, and ends. So the right result depends on the arguments alone, and {@link Memory} needs no thread
 * state.
 *
 * <p>A rule checks the result of a call. {@code rule.limitedTo(condition)} says that the rule defines only the calls
 * that meet the condition. {@code call.has(arg)} is true if an argument differs from its default, and
 * {@code call.word(arg)} gives the name of its value.
 */
public final class ThreadAbi {
    /** The allocation tag of the granule that {@code mte.access} uses. */
    public static final int MEMORY_TAG = 1;

    /** The number of tags that fit into the deliberately short buffer of {@code mte.refusal}. */
    public static final int SHORT_BUFFER = 5;

    /** The positions of the fields in the argument of {@code PR_SET_TAGGED_ADDR_CTRL}. */
    private static final int PR_MTE_TCF_SHIFT = 1;

    private static final int PR_MTE_TAG_SHIFT = 3;
    private static final int PR_MTE_STORE_ONLY_SHIFT = 19;

    /** {@code mte.state} reads one of a thread's MTE settings. */
    static final Rule STATE =
            returning(ThreadAbi::expectedState, ThreadAbi::stateText).limitedTo((memory, call) -> canShow(call));

    /**
     * {@code mte.access} makes one access under the thread's tag check mode. Two kinds of call are left undefined. If
     * the thread allows both modes, the CPU's preferred mode decides, so the call must set that mode: we do not know
     * the machine's own setting. And {@code amid=yes} is only for accesses by the kernel.
     */
    static final Rule ACCESS = returning(ThreadAbi::expectedEffects, (call, result) -> effectsText(result))
            .limitedTo((memory, call) -> !call.is(Arg.CHECKS, "both") || call.has(Arg.PREFERRED))
            .limitedTo(
                    (memory, call) -> !call.has(Arg.AMID) || call.word(Arg.BY).startsWith("kernel"));

    /**
     * {@code mte.pointer} passes a pointer to a system call. The result is 1 if the system call has acted on the
     * address, and 0 if it has refused. It must refuse exactly if the pointer is tagged and {@link #couldMakeAlias}
     * holds.
     */
    static final Rule POINTER = returning(
            call -> couldMakeAlias(call) && call.has(Arg.TAG) ? 0 : 1,
            (call, result) -> (result == 0 ? "a refusal by " : "success of ") + call.word(Arg.IN));

    /** {@code mte.refusal} makes an invalid request, which must get its documented result. */
    static final Rule REFUSAL = judging(ThreadAbi::judgeRefusal);

    /** What an access leads to. The result of {@code mte.access} has one bit for each. */
    public enum Effect {
        ACCESS,
        SEGV_MTESERR,
        SEGV_MTEAERR,
        OTHER_SIGSEGV,
        /** The signal's {@code si_addr} is the untagged address. The next two are for a tagged address and for NULL. */
        SI_ADDR,
        TAGGED_SI_ADDR,
        NULL_SI_ADDR,
        EFAULT,
        DEATH
    }

    private ThreadAbi() {}

    /** Whether the other arguments of {@code mte.state} let it observe what its {@code show=} asks for. */
    private static boolean canShow(Call call) {
        return switch (call.word(Arg.SHOW)) {
            // These two are not tested across an event. The tracer reads the register set before the event happens.
            case "regset", "boot-preferred" -> !call.has(Arg.ACROSS);
            // Only a new program is sure to have its initial mappings.
            case "initial-tags" -> call.is(Arg.ACROSS, "exec");
            case "async-faults" -> call.is(Arg.CHECKS, "async");
            case "preferred" -> call.has(Arg.PREFERRED);
            default -> true;
        };
    }

    /** Whether {@code mte.pointer} passes its address where a tag would give one page two addresses. */
    public static boolean couldMakeAlias(Call call) {
        return switch (call.word(Arg.IN)) {
            case "brk", "mmap", "mmap-hint", "mremap-to", "shmat", "shmdt", "uffd-range", "uffd-dst" -> true;
            default -> false;
        };
    }

    /**
     * The thread's settings after the event. An exec resets them, and a signal handler runs with {@code PSTATE.TCO}
     * clear.
     */
    private static Call settingsAfterEvent(Call call) {
        return switch (call.word(Arg.ACROSS)) {
            // A call without arguments has the default settings.
            case "exec" -> Call.of(call.type());
            case "handler" -> call.with(Arg.TCO, false);
            default -> call;
        };
    }

    /** The right result of {@code mte.state}, for the value that its {@code show=} asks for. */
    private static long expectedState(Call call) {
        Call settings = settingsAfterEvent(call);
        return switch (call.word(Arg.SHOW)) {
            // The settings, packed as in the argument of PR_SET_TAGGED_ADDR_CTRL.
            case "control", "regset" ->
                settings.get(Arg.ENABLE)
                        | settings.get(Arg.CHECKS) << PR_MTE_TCF_SHIFT
                        | settings.get(Arg.INCLUDE) << PR_MTE_TAG_SHIFT
                        | settings.get(Arg.STORE_ONLY) << PR_MTE_STORE_ONLY_SHIFT;
            case "tco" -> settings.get(Arg.TCO);
            // The result has a bit for each tag that was generated. An empty mask generates only tag 0, which is the
            // result 1.
            case "generated-tags" -> Math.max(settings.get(Arg.INCLUDE), 1);
            // The initial stack and data have no PROT_MTE.
            case "initial-tags" -> 0;
            // HWCAP2_MTE is set.
            case "hwcap" -> 1;
            // The thread stores through a wrong tag right before the event. It must get exactly one signal, unless
            // PSTATE.TCO turns the check off. No other thread may get a signal.
            case "async-faults" -> call.has(Arg.TCO) ? 0 : 1;
            case "preferred" -> call.get(Arg.PREFERRED);
            case "boot-preferred" -> Arg.PREFERRED.parse("async");
            default -> throw new IllegalArgumentException(call.toString());
        };
    }

    /** How an access is checked: none, sync or async ({@code mte_update_sctlr_user}). */
    private static String checkMode(Call settings, boolean writes) {
        if (settings.has(Arg.STORE_ONLY) && !writes) {
            return "none";
        }
        String mode = settings.word(settings.is(Arg.CHECKS, "both") ? Arg.PREFERRED : Arg.CHECKS);
        if (!mode.equals("asymm")) {
            return mode;
        }
        // The asymmetric mode checks writes asynchronously, and reads synchronously.
        return writes ? "async" : "sync";
    }

    /**
     * The right result of {@code mte.access}, as a set of {@link Effect} bits. For the kernel's own accesses, the
     * document promises tag checks only as a best effort. We still require the checks for read() and write(), which
     * simply copy the buffer.
     */
    private static long expectedEffects(Call call) {
        Call settings = settingsAfterEvent(call);
        String by = call.word(Arg.BY);
        // A pointer with the right tag passes every check, which is the same as no check.
        String mode = call.get(Arg.TAG) == MEMORY_TAG ? "none" : checkMode(settings, by.endsWith("store"));
        if (by.startsWith("kernel")) {
            // The kernel accepts a tagged pointer only from a thread that has enabled the tagged address ABI.
            boolean lacksTaggedAbi = call.has(Arg.TAG) && !settings.has(Arg.ENABLE);
            boolean refused = mode.equals("sync") || lacksTaggedAbi;
            return bits(refused ? Effect.EFAULT : Effect.ACCESS);
        }
        boolean handled = !call.is(Arg.SIGSEGV, "blocked") && !call.is(Arg.SIGSEGV, "ignored");
        Effect address = call.is(Arg.SIGSEGV, "tag-bits") && call.has(Arg.TAG) ? Effect.TAGGED_SI_ADDR : Effect.SI_ADDR;
        // PSTATE.TCO turns the checks off. A synchronous fault prevents the access, and kills a thread that blocks or
        // ignores SIGSEGV. An asynchronous fault is reported after the access, and without an address.
        return switch (settings.has(Arg.TCO) ? "none" : mode) {
            case "sync" -> handled ? bits(Effect.SEGV_MTESERR, address) : bits(Effect.DEATH);
            case "async" -> bits(Effect.ACCESS) | (handled ? bits(Effect.SEGV_MTEAERR, Effect.NULL_SI_ADDR) : 0);
            default -> bits(Effect.ACCESS);
        };
    }

    /** Decodes a result of {@code mte.state}. */
    private static String stateText(Call call, long result) {
        return switch (call.word(Arg.SHOW)) {
            case "control", "regset" -> controlText(result);
            case "tco" -> "PSTATE.TCO=" + result;
            case "generated-tags" -> "the tags " + BitSet.valueOf(new long[] {result});
            case "initial-tags" -> result == 0 ? "stack and data without PROT_MTE" : "stack or data with PROT_MTE";
            case "hwcap" -> result == 0 ? "no HWCAP2_MTE" : "HWCAP2_MTE";
            case "async-faults" -> result + " SEGV_MTEAERR";
            default ->
                result > 0 && result <= Arg.PREFERRED.max()
                        ? "mte_tcf_preferred=" + Arg.PREFERRED.text((int) result)
                        : "an unknown mte_tcf_preferred";
        };
    }

    /** Decodes the result of {@code PR_GET_TAGGED_ADDR_CTRL}. */
    private static String controlText(long control) {
        StringJoiner parts = new StringJoiner(" + ").setEmptyValue("no settings");
        long includeBits = control & ((long) Arg.INCLUDE.max() << PR_MTE_TAG_SHIFT);
        BitSet flags = BitSet.valueOf(new long[] {control & ~includeBits});
        for (int bit : flags.stream().toArray()) {
            parts.add(
                    switch (bit) {
                        case 0 -> "PR_TAGGED_ADDR_ENABLE";
                        case PR_MTE_TCF_SHIFT -> "PR_MTE_TCF_SYNC";
                        case PR_MTE_TCF_SHIFT + 1 -> "PR_MTE_TCF_ASYNC";
                        case PR_MTE_STORE_ONLY_SHIFT -> "PR_MTE_STORE_ONLY";
                        default -> "bit " + bit;
                    });
        }
        if (includeBits != 0) {
            parts.add("include mask 0x" + Long.toHexString(includeBits >> PR_MTE_TAG_SHIFT));
        }
        return parts.toString();
    }

    /**
     * Checks the result of {@code mte.refusal}. For ptrace on a page without {@code PROT_MTE}, Linux returns EIO, while
     * the document of 6.12 says EOPNOTSUPP. Both are accepted.
     */
    private static Memory judgeRefusal(Memory memory, Call call, Observation seen) throws Violation {
        String target = call.word(Arg.OF);
        if (target.endsWith("untagged") && Errno.text(seen.result()).equals("EOPNOTSUPP")) {
            // A judge accepts a result by returning the state after the call, which is unchanged here.
            return memory;
        }
        // A kernel that announces the store-only mode in HWCAP3 must accept the request. The call then returns 1.
        if (target.equals("store-only") && seen.result() == 1) {
            return memory;
        }
        String error = switch (target) {
            case "peek-hole", "poke-hole", "peek-untagged", "poke-untagged" -> "EIO";
            case "peek-buffer", "poke-buffer", "kernel-buffer", "iovec", "read-only-iovec" -> "EFAULT";
            case "undumpable" -> "EPERM";
            default -> "EINVAL";
        };
        // With a short buffer, the request succeeds for the tags that fit. Every other request gets its error.
        return Rule.returns(target.endsWith("short") ? SHORT_BUFFER : Errno.result(error), memory, seen);
    }

    /** Encodes effects as a result of {@code mte.access}. */
    static long bits(Effect... effects) {
        return Stream.of(effects).mapToLong(effect -> 1L << effect.ordinal()).sum();
    }

    /** Decodes a result of {@code mte.access}, or an error of any call. */
    private static String effectsText(long result) {
        return result <= 0
                ? "result " + Errno.text(result)
                : Stream.of(Effect.values())
                        .filter(effect -> (result & bits(effect)) != 0)
                        .map(Effect::name)
                        .collect(Collectors.joining(" + "));
    }

    /** The rule for a call with one right result. {@code decoder} puts a result that is no error into words. */
    private static Rule returning(ToLongFunction<Call> result, BiFunction<Call, Long, String> decoder) {
        return judging((memory, call, seen) -> {
            long expected = result.applyAsLong(call);
            if (seen.result() == expected) {
                return memory;
            }
            String found = seen.result() < 0 ? effectsText(seen.result()) : decoder.apply(call, seen.result());
            throw new Violation(
                    new Violation.Mismatch(
                            Violation.Kind.WRONG_RESULT,
                            /* page= */ 0,
                            /* granule= */ 0,
                            seen.result(),
                            List.of(expected)),
                    "got " + found + ", expected " + decoder.apply(call, expected));
        });
    }

    /** The rule for a call that changes no memory, and whose result {@code judge} checks. */
    private static Rule judging(Rule.Judge judge) {
        // noShortage excludes programs in which the call could fail for lack of memory.
        return Rule.observing(Rule.ALWAYS, judge).limitedTo(Rule::noShortage);
    }
}
