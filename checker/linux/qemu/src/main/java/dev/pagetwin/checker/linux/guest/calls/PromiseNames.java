package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.ThreadAbi;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Names the most specific promise that a call tests: a tag check after a fork tests {@code inheritance}, not
 * {@code sync}.
 */
final class PromiseNames {
    private PromiseNames() {}

    /** Returns the name of the promise, or null for a call whose result depends on earlier calls. */
    static @Nullable String of(Call call) {
        return switch (call.type()) {
            case MTE_STATE, MTE_ACCESS -> ofThreadCall(call);
            // In some system calls, such as mmap(), a tag would give a page two addresses.
            case MTE_POINTER -> ThreadAbi.couldMakeAlias(call) ? "no-aliases" : "tagged-ranges";
            case MTE_REFUSAL -> ofRefusal(call);
            case GUEST_REFUSAL -> "guest-errors";
            default -> null;
        };
    }

    private static String ofThreadCall(Call call) {
        if (call.has(Arg.STORE_ONLY)) {
            return "store-only";
        }
        if (call.is(Arg.SHOW, "async-faults")) {
            return "async";
        }
        return switch (call.valueText(Arg.ACROSS)) {
            case "exec" -> "exec";
            case "fork", "clone" -> "inheritance";
            case "ptrace" -> "ptrace-control";
            default -> call.type() == CallType.MTE_STATE ? ofState(call) : ofAccess(call);
        };
    }

    private static String ofState(Call call) {
        return switch (call.valueText(Arg.SHOW)) {
            case "hwcap" -> "hwcap";
            case "regset" -> "ptrace-control";
            case "tco" -> "tco";
            case "generated-tags" -> "include-mask";
            case "preferred", "boot-preferred" -> "preferred-mode";
            default -> "per-thread";
        };
    }

    private static String ofAccess(Call call) {
        if (call.is(Arg.BY, "kernel-load") || call.is(Arg.BY, "kernel-store")) {
            return call.has(Arg.CHECKS) ? "kernel-accesses" : "tagged-buffers";
        }
        if (call.has(Arg.TCO)) {
            return "tco";
        }
        if (call.has(Arg.PREFERRED)) {
            return "preferred-mode";
        }
        // The remaining events, such as a context switch, must not mix up the settings of different threads.
        if (call.has(Arg.ACROSS)) {
            return "per-thread";
        }
        if (!call.has(Arg.CHECKS)) {
            return "no-checks";
        }
        return call.is(Arg.CHECKS, "sync") ? "sync" : "async";
    }

    private static String ofRefusal(Call call) {
        return switch (call.valueText(Arg.OF)) {
            case "set-arguments", "get-arguments", "unknown-bit", "disabled-abi" -> "prctl-errors";
            case "preference" -> "preferred-mode";
            case "store-only" -> "store-only";
            default -> "ptrace-tags";
        };
    }
}
