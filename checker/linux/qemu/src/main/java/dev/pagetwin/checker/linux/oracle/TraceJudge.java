package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.monitor.Breach;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.WeakHashMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a test program has failed on a real kernel. A {@link Runner} runs the program in a VM, and gets a
 * {@link Trace} with the result of each system call and the console's output. Three checks can find a failure in it:
 *
 * <ol>
 *   <li>{@link Outcome#judge} looks for a <i>wrong value</i>: a call's result, or a part of the kernel's state, that
 *       the specification does not allow.
 *   <li>{@link Crashes} looks for a crash on the console.
 *   <li>{@link Monitoring} looks for a <i>breach</i>: a broken rule for page tables and TLBs, such as
 *       break-before-make.
 * </ol>
 */
final class TraceJudge {
    private final BootedVms vms;

    /** The kernel instructions that have run. The runner owns this set, and each judged trace is added to it. */
    private final BitSet coverage;

    /** The names of the broken page table and TLB rules that only ask for review, and fail no run. */
    private final Set<String> rulesForReview = new TreeSet<>();

    /**
     * A cache of the calls that have passed already, by the trace of a paused program. The search for bugs pauses a
     * program, and tries hundreds of different next calls from there. With this cache, only the next call is judged.
     */
    private final Map<Trace, CallJudge.Prefix> judgedPrefixes = new WeakHashMap<>();

    TraceJudge(BootedVms vms, BitSet coverage) {
        this.vms = vms;
        this.coverage = coverage;
    }

    /** Applies all three checks to the trace of a program. If several fail, decides which failure comes first. */
    Outcome judge(Program program, Trace trace) {
        Outcome outcome = Outcome.judge(program, trace, vms.current().pageSize(), judgedPrefixes);
        Failure wrongValue = outcome.failure();
        Failure crashOrBreach = findCrashOrBreach(trace, callToBlameForCrash(program, outcome), outcome.monitoring());
        if (crashOrBreach == null) {
            return outcome;
        }
        if (wrongValue != null && isCloserToCause(wrongValue, crashOrBreach, trace)) {
            // Report two failures: first the wrong value, and then the crash.
            Failure wrongValueWithCrashReport = wrongValue.withLaterCrash(crashOrBreach);
            return outcome.withOnlyFailure(wrongValueWithCrashReport).withFurtherFailures(List.of(crashOrBreach));
        }
        // The crash or breach becomes the only failure. It replaces a wrong value, if there is one.
        return outcome.withOnlyFailure(crashOrBreach);
    }

    /**
     * If the kernel has stopped in the middle of the program and nothing else has failed, returns the number (from 1)
     * of the first call that was not judged. Otherwise returns {@link Failure#NO_CALL}.
     */
    private static int callToBlameForCrash(Program program, Outcome outcome) {
        Trace.End end = outcome.trace().end();
        boolean hasKernelStopped = end == Trace.End.STALLED || end == Trace.End.PANICKED;
        boolean isCutShort = outcome.failure() == null
                && outcome.judgedCalls() < program.calls().size();
        return hasKernelStopped && isCutShort ? outcome.judgedCalls() + 1 : Failure.NO_CALL;
    }

    /**
     * Whether a wrong value says more about the bug than a crash or breach in the same run. The wrong value normally
     * does, since it points to one call. There are two exceptions: that call never returned, or a breach occurred in
     * the same or an earlier call.
     */
    private static boolean isCloserToCause(Failure wrongValue, Failure crashOrBreach, Trace trace) {
        boolean isBreachInCall = crashOrBreach.kind() == Failure.Kind.BREACH && crashOrBreach.call() > Failure.NO_CALL;
        boolean breachCameFirst = isBreachInCall && crashOrBreach.call() <= wrongValue.call();
        boolean callHasReturned = trace.completion(wrongValue.call()) != null;
        return callHasReturned && !breachCameFirst;
    }

    /** Returns the crash or breach in a trace that has no calls, such as the trace of deferred work; or null. */
    @Nullable
    Failure findFailureOutsideCalls(Trace trace) {
        return findCrashOrBreach(trace, Failure.NO_CALL, Monitoring.of(/* calls= */ List.of(), trace));
    }

    /**
     * Returns the crash in a trace, or else its first breach, or null. Also adds to {@link #coverage} and
     * {@link #rulesForReview}.
     */
    private @Nullable Failure findCrashOrBreach(Trace trace, int callToBlame, Monitoring monitoring) {
        trace.addCoverageSincePauseTo(coverage);
        // vms.symbols() may reset the VM. So it is inside a lambda, which runs only for a stall that spins.
        Failure crash =
                Crashes.find(trace, callToBlame, addresses -> vms.symbols().stack(addresses));
        rulesForReview.addAll(monitoring.rules().forReview());
        Breach breach = monitoring.rules().firstFailure();
        if (crash != null || breach == null) {
            return crash;
        }
        return BreachReport.of(breach, trace.mmu()::origin, vms.symbols());
    }

    Set<String> rulesForReview() {
        return rulesForReview;
    }
}
