package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.ThreadAbi.Effect;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The right result of {@code mte.access}, in which a thread applies MTE settings, meets an event, and makes one access
 * through a tagged pointer. The result has a bit for each {@link Effect}.
 */
final class MteAccessResults {
    private static final String NO_CHECK = "none";

    private MteAccessResults() {}

    static long expected(Call call) {
        Call settings = MteStateResults.settingsAfterEvent(call);
        String accessKind = call.valueText(Arg.BY);
        // A pointer with the right tag passes every check, which is the same as no check.
        boolean hasRightTag = call.get(Arg.TAG) == ThreadAbi.MEMORY_TAG;
        String mode = hasRightTag ? NO_CHECK : checkMode(settings, /* writes= */ accessKind.endsWith("store"));
        if (accessKind.startsWith("kernel")) {
            return ofKernelAccess(call, settings, mode);
        }
        // PSTATE.TCO turns the checks of the thread's own accesses off.
        return ofUserAccess(call, settings.has(Arg.TCO) ? NO_CHECK : mode);
    }

    /** How an access is checked: none, sync or async ({@code mte_update_sctlr_user}). */
    private static String checkMode(Call settings, boolean writes) {
        if (settings.has(Arg.STORE_ONLY) && !writes) {
            return NO_CHECK;
        }
        // If the thread has asked for both sync and async, the CPU's preferred mode decides.
        String mode = settings.valueText(settings.is(Arg.CHECKS, "both") ? Arg.PREFERRED : Arg.CHECKS);
        if (!mode.equals("asymm")) {
            return mode;
        }
        // The asymmetric mode checks writes asynchronously, and reads synchronously.
        return writes ? "async" : "sync";
    }

    /**
     * Linux documents tag checks in kernel accesses only as a best effort. We still require them, since read() and
     * write() simply copy the buffer.
     */
    private static long ofKernelAccess(Call call, Call settings, String mode) {
        // The kernel accepts a tagged pointer only from a thread that has enabled the tagged address ABI.
        boolean isPointerTagged = call.has(Arg.TAG);
        boolean lacksTaggedAbi = isPointerTagged && !settings.has(Arg.ENABLE);
        boolean isRefused = mode.equals("sync") || lacksTaggedAbi;
        return ThreadAbi.bits(isRefused ? Effect.EFAULT : Effect.ACCESS);
    }

    private static long ofUserAccess(Call call, String mode) {
        boolean handlesSigsegv = !call.is(Arg.SIGSEGV, "blocked") && !call.is(Arg.SIGSEGV, "ignored");
        if (mode.equals("sync")) {
            // A synchronous fault prevents the access, and kills a thread that blocks or ignores SIGSEGV.
            // sigsegv=tag-bits installs the handler with SA_EXPOSE_TAGBITS, so si_addr keeps the pointer's tag.
            boolean exposesTag = call.is(Arg.SIGSEGV, "tag-bits") && call.has(Arg.TAG);
            Effect address = exposesTag ? Effect.TAGGED_SI_ADDR : Effect.SI_ADDR;
            return handlesSigsegv ? ThreadAbi.bits(Effect.SEGV_MTESERR, address) : ThreadAbi.bits(Effect.DEATH);
        }
        if (mode.equals("async") && handlesSigsegv) {
            // An asynchronous fault is reported after the access, and without an address.
            return ThreadAbi.bits(Effect.ACCESS, Effect.SEGV_MTEAERR, Effect.NULL_SI_ADDR);
        }
        return ThreadAbi.bits(Effect.ACCESS);
    }

    static String describe(long result) {
        return result <= 0
                ? "result " + Errno.text(result)
                : Stream.of(Effect.values())
                        .filter(effect -> (result & ThreadAbi.bits(effect)) != 0)
                        .map(Effect::name)
                        .collect(Collectors.joining(" + "));
    }
}
