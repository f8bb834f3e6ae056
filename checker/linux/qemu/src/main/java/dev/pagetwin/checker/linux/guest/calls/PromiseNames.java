package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.ThreadAbi;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tells which promise a call of a test program checks. A <em>promise</em> is a guarantee that Linux's documentation
 * makes about MTE or tagged addresses. {@code promises.txt} lists the promises under the names that are returned here.
 *
 * <p>Only a few types of call are a whole test by themselves, so only these have a promise. If a call relies on several
 * promises, the most specific one is returned. For example, a synchronous tag check after a fork tests
 * {@code inheritance}, and not {@code sync}.
 */
final class PromiseNames {
    private PromiseNames() {}

    /** Returns the name of the promise, or null for a call whose result depends on earlier calls. */
    static @Nullable String of(Call call) {
        return switch (call.type()) {
            case MTE_STATE, MTE_ACCESS -> ofThreadCall(call);
            // Passes a tagged pointer to a system call. In some, such as mmap(), a tag would give a page two addresses.
            case MTE_POINTER -> ThreadAbi.couldMakeAlias(call) ? "no-aliases" : "tagged-ranges";
            case MTE_REFUSAL -> ofRefusal(call);
            // Makes a request about tags that KVM must refuse.
            case GUEST_REFUSAL -> "guest-errors";
            default -> null;
        };
    }

    /**
     * For a call that starts a thread and gives it MTE settings. The thread then either reports a part of its state
     * ({@code MTE_STATE}), or accesses tagged memory ({@code MTE_ACCESS}). The argument {@code ACROSS} names an event
     * between these two steps, such as a fork.
     */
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

    /** For a thread that reports its state. The argument {@code SHOW} says which part. */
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

    /**
     * For a thread that accesses tagged memory. The argument {@code BY} says whether the kernel makes the access for
     * the thread, and {@code CHECKS} is the thread's tag check mode. {@code call.has} is true if an argument differs
     * from its default.
     */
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

    /** For a request that must fail, as to prctl() or ptrace(). The argument {@code OF} says what is wrong with it. */
    private static String ofRefusal(Call call) {
        return switch (call.valueText(Arg.OF)) {
            case "set-arguments", "get-arguments", "unknown-bit", "disabled-abi" -> "prctl-errors";
            case "preference" -> "preferred-mode";
            case "store-only" -> "store-only";
            default -> "ptrace-tags";
        };
    }
}
