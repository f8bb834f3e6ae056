package dev.pagetwin.checker.litmus.syscall;

import java.util.BitSet;
import java.util.StringJoiner;

/**
 * The right result of {@code mte.state}, in which a thread applies MTE settings, meets the event of {@code across=},
 * and returns the value that {@code show=} asks for.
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

    static long expected(Call call) {
        Call settings = settingsAfterEvent(call);
        return switch (call.valueText(Arg.SHOW)) {
            // Packed as for PR_SET_TAGGED_ADDR_CTRL. CHECKS is numbered like the TCF field.
            case "control", "regset" ->
                settings.get(Arg.ENABLE)
                        | settings.get(Arg.CHECKS) << PR_MTE_TCF_SHIFT
                        | settings.get(Arg.INCLUDE) << PR_MTE_TAG_SHIFT
                        | settings.get(Arg.STORE_ONLY) << PR_MTE_STORE_ONLY_SHIFT;
            case "tco" -> settings.get(Arg.TCO);
            // A bit for each random tag that occurred, which must equal the include mask. An empty mask gives only tag
            // 0.
            case "generated-tags" -> Math.max(settings.get(Arg.INCLUDE), 1);
            // The initial stack and data have no PROT_MTE.
            case "initial-tags" -> 0;
            // HWCAP2_MTE is set.
            case "hwcap" -> 1;
            // A store through a wrong tag precedes the event, hence "call" and not "settings". It must give exactly one
            // signal, unless PSTATE.TCO is set, and none to another thread.
            case "async-faults" -> call.has(Arg.TCO) ? 0 : 1;
            // The CPU's mte_tcf_preferred, as the call has set it.
            case "preferred" -> call.get(Arg.PREFERRED);
            // The kernel's default for mte_tcf_preferred is async. parse() gives the number of that value.
            case "boot-preferred" -> Arg.PREFERRED.parse("async");
            default -> throw new IllegalArgumentException(call.toString());
        };
    }

    /** An exec resets the settings, and a signal handler runs with {@code PSTATE.TCO} clear. */
    static Call settingsAfterEvent(Call call) {
        return switch (call.valueText(Arg.ACROSS)) {
            // A call without arguments has the default settings.
            case "exec" -> Call.of(call.type());
            case "handler" -> call.with(Arg.TCO, false);
            default -> call;
        };
    }

    static String describe(Call call, long result) {
        return switch (call.valueText(Arg.SHOW)) {
            case "control", "regset" -> describeControl(result);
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
