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

/** Combines the three checks of a trace: for wrong values, for crashes, and for breaches of the MMU rules. */
final class TraceJudge {
    private final BootedVms vms;

    /** The runner owns this set, and each judged trace is added to it. */
    private final BitSet coverage;

    private final Set<String> rulesForReview = new TreeSet<>();

    /** The search tries hundreds of next calls after one pause. With this cache, only the next call is judged. */
    private final Map<Trace, CallJudge.Prefix> judgedPrefixes = new WeakHashMap<>();

    TraceJudge(BootedVms vms, BitSet coverage) {
        this.vms = vms;
        this.coverage = coverage;
    }

    Outcome judge(Program program, Trace trace) {
        Outcome outcome = Outcome.judge(program, trace, vms.current().pageSize(), judgedPrefixes);
        Failure wrongValue = outcome.failure();
        Failure crashOrBreach = findCrashOrBreach(trace, callToBlameForCrash(program, outcome), outcome.monitoring());
        if (crashOrBreach == null) {
            return outcome;
        }
        if (wrongValue != null && isCloserToCause(wrongValue, crashOrBreach, trace)) {
            Failure wrongValueWithCrashReport = wrongValue.withLaterCrash(crashOrBreach);
            return outcome.withOnlyFailure(wrongValueWithCrashReport).withFurtherFailures(List.of(crashOrBreach));
        }
        return outcome.withOnlyFailure(crashOrBreach);
    }

    /** The first unjudged call, from 1, if the kernel has stopped mid-program and nothing else has failed. */
    private static int callToBlameForCrash(Program program, Outcome outcome) {
        Trace.End end = outcome.trace().end();
        boolean hasKernelStopped = end == Trace.End.STALLED || end == Trace.End.PANICKED;
        boolean isCutShort = outcome.failure() == null
                && outcome.judgedCalls() < program.calls().size();
        return hasKernelStopped && isCutShort ? outcome.judgedCalls() + 1 : Failure.NO_CALL;
    }

    /** A wrong value points to one call, so it says more, unless that call never returned or a breach came no later. */
    private static boolean isCloserToCause(Failure wrongValue, Failure crashOrBreach, Trace trace) {
        boolean isBreachInCall = crashOrBreach.kind() == Failure.Kind.BREACH && crashOrBreach.call() > Failure.NO_CALL;
        boolean breachCameFirst = isBreachInCall && crashOrBreach.call() <= wrongValue.call();
        boolean callHasReturned = trace.completion(wrongValue.call()) != null;
        return callHasReturned && !breachCameFirst;
    }

    @Nullable
    Failure findFailureOutsideCalls(Trace trace) {
        return findCrashOrBreach(trace, Failure.NO_CALL, Monitoring.of(/* calls= */ List.of(), trace));
    }

    /** Adds to {@link #coverage} and {@link #rulesForReview} too. */
    private @Nullable Failure findCrashOrBreach(Trace trace, int callToBlame, Monitoring monitoring) {
        trace.addCoverageSincePauseTo(coverage);
        // vms.symbols() may reset the VM, so it is in a lambda, which runs only for a stall that spins.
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
