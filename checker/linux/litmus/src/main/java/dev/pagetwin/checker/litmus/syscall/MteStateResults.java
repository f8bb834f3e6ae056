package dev.pagetwin.checker.litmus.syscall;

import java.util.BitSet;
import java.util.StringJoiner;

/**
 * Computes the right result of the call {@code mte.state} for {@link ThreadAbi}, and puts results into words.
 *
 * <p>In that call, a thread first applies MTE settings. Then comes the <em>event</em> that {@code across=} names, such
 * as a fork, an exec or a signal handler. Finally the thread returns the value that {@code show=} asks for.
 *
 * <p>For example, {@code mte.state tco=yes across=handler show=tco} must return 0, since a signal handler runs
 * with {@code PSTATE.TCO} clear. When set, that bit turns tag checks off.
 *
 * <p>The values of {@code show=} are:
 *
 * <ul>
 *   <li>{@code control}, {@code regset}: the settings, read with {@code PR_GET_TAGGED_ADDR_CTRL} or with ptrace
 *   <li>{@code tco}: {@code PSTATE.TCO}
 *   <li>{@code generated-tags}: the random tags that the thread generates
 *   <li>{@code initial-tags}: whether the initial stack and data have {@code PROT_MTE}
 *   <li>{@code hwcap}: whether {@code HWCAP2_MTE} is set
 *   <li>{@code async-faults}: the number of signals for asynchronous tag check faults
 *   <li>{@code preferred}, {@code boot-preferred}: the CPU's {@code mte_tcf_preferred}, now or at boot
 * </ul>
 *
 * <p>Every argument is an int. {@code call.has(arg)} means that it is not at its default: for a flag, it is "yes".
 */
final class MteStateResults {
    /** The positions of the fields in the argument of {@code PR_SET_TAGGED_ADDR_CTRL}. */
    private static final int PR_MTE_TCF_SHIFT = 1;

    private static final int PR_MTE_TAG_SHIFT = 3;

    private static final int PR_MTE_STORE_ONLY_SHIFT = 19;

    private MteStateResults() {}

    /** Whether the other arguments of {@code mte.state} let it observe what its {@code show=} asks for. */
    static boolean isObservable(Call call) {
        return switch (call.valueText(Arg.SHOW)) {
            // These two are tested only without an event.
            // regset: the tracer reads the register set before the event.
            // boot-preferred: the value does not depend on the thread.
            case "regset", "boot-preferred" -> !call.has(Arg.ACROSS);
            // Whether the initial stack and data have PROT_MTE can be tested only in a program that has just started.
            case "initial-tags" -> call.is(Arg.ACROSS, "exec");
            case "async-faults" -> call.is(Arg.CHECKS, "async");
            case "preferred" -> call.has(Arg.PREFERRED);
            default -> true;
        };
    }

    /** The right result of {@code mte.state}, for the value that its {@code show=} asks for. */
    static long expected(Call call) {
        Call settings = settingsAfterEvent(call);
        return switch (call.valueText(Arg.SHOW)) {
            // The settings, packed as in the argument of PR_SET_TAGGED_ADDR_CTRL. CHECKS is numbered like the TCF
            // field: none = 0, sync = 1, async = 2, both = 3.
            case "control", "regset" ->
                settings.get(Arg.ENABLE)
                        | settings.get(Arg.CHECKS) << PR_MTE_TCF_SHIFT
                        | settings.get(Arg.INCLUDE) << PR_MTE_TAG_SHIFT
                        | settings.get(Arg.STORE_ONLY) << PR_MTE_STORE_ONLY_SHIFT;
            case "tco" -> settings.get(Arg.TCO);
            // The thread generates random tags, and the result has a bit for each tag that occurred. That must equal
            // the include mask. With an empty mask only tag 0 occurs, so only bit 0 is set.
            case "generated-tags" -> Math.max(settings.get(Arg.INCLUDE), 1);
            // The initial stack and data have no PROT_MTE.
            case "initial-tags" -> 0;
            // HWCAP2_MTE is set.
            case "hwcap" -> 1;
            // The thread stores through a wrong tag right before the event. It must get exactly one signal, unless
            // PSTATE.TCO is set at that time, hence "call" and not "settings". No other thread may get a signal.
            case "async-faults" -> call.has(Arg.TCO) ? 0 : 1;
            // The CPU's mte_tcf_preferred, as the call has set it.
            case "preferred" -> call.get(Arg.PREFERRED);
            // The kernel's default for mte_tcf_preferred is async. parse() gives the number of that value.
            case "boot-preferred" -> Arg.PREFERRED.parse("async");
            default -> throw new IllegalArgumentException(call.toString());
        };
    }

    /**
     * The thread's settings after the event, as the arguments of a {@link Call}. An exec resets them, and a signal
     * handler runs with {@code PSTATE.TCO} clear.
     */
    static Call settingsAfterEvent(Call call) {
        return switch (call.valueText(Arg.ACROSS)) {
            // A call without arguments has the default settings.
            case "exec" -> Call.of(call.type());
            case "handler" -> call.with(Arg.TCO, false);
            default -> call;
        };
    }

    /** Decodes a result of {@code mte.state}. */
    static String describe(Call call, long result) {
        return switch (call.valueText(Arg.SHOW)) {
            case "control", "regset" -> describeControl(result);
            case "tco" -> "PSTATE.TCO=" + result;
            case "generated-tags" -> "the tags " + BitSet.valueOf(new long[] {result});
            case "initial-tags" -> result == 0 ? "stack and data without PROT_MTE" : "stack or data with PROT_MTE";
            case "hwcap" -> result == 0 ? "no HWCAP2_MTE" : "HWCAP2_MTE";
            case "async-faults" -> result + " SEGV_MTEAERR";
            // The values of show= that remain are preferred and boot-preferred.
            default ->
                result > 0 && result <= Arg.PREFERRED.max()
                        ? "mte_tcf_preferred=" + Arg.PREFERRED.text((int) result)
                        : "an unknown mte_tcf_preferred";
        };
    }

    /** Decodes the result of {@code PR_GET_TAGGED_ADDR_CTRL}. */
    private static String describeControl(long control) {
        StringJoiner parts = new StringJoiner(" + ").setEmptyValue("no settings");
        // The largest include mask has all 16 bits set, so it selects the whole field.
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
}
