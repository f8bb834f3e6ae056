package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.monitor.Breach;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs test programs on one kernel image, and checks each run. Runs from the initial state are deterministic. A method
 * that needs the guest boots one, so it throws {@link Crash} if the kernel crashes before any call, and
 * {@link GuestException} if QEMU fails. Not thread-safe.
 */
public final class Runner implements AutoCloseable {
    /** How often a counter must grow to be a leak. A cache fills a few times, whereas a leak keeps growing. */
    public static final int LEAK_READINGS = 6;

    /** Enough to suspect a leak or to guide shrinking. */
    public static final int FEW_LEAK_READINGS = 2;

    static final Call DEFAULT_SETUP = Call.of(CallType.SETUP);

    private static final int START_COST = 5;

    /** One unit of {@link #cost()}: the number of instructions that an average call executes. */
    private static final int INSTRUCTIONS_PER_CALL = 40_000;

    /** QEMU runs hibernation's loops, which copy memory, this many times as fast as other code. */
    private static final int HIBERNATION_SPEEDUP = 3;

    private final Vm.Image image;
    private final BitSet coverage = new BitSet();
    private final Set<ExecutorError> errorsBetweenPrograms = new LinkedHashSet<>();
    private final BootedVms vms;

    /** The leak counters after each setup and no calls. All {@link LeakDetector}s share this cache. */
    private final Map<Call, Usage> usageAfterSetup = new HashMap<>();

    private long cost;

    private final Set<String> rulesForReview = new TreeSet<>();

    /** The search tries hundreds of next calls after one pause. With this cache, only the next call is judged. */
    private final Map<Trace, CallJudge.Prefix> judgedPrefixes = new WeakHashMap<>();

    public Runner(Vm.Image image) {
        this.image = image;
        this.vms = new BootedVms(image, coverage, errorsBetweenPrograms);
    }

    // Running whole programs.

    /** Runs a program from the initial state, without a leak check. */
    public Outcome run(Program program) {
        return run(/* earlier= */ List.of(), program, /* profile= */ false);
    }

    /** If an earlier program crashes the kernel, returns the outcome of that program. */
    public Outcome run(List<Program> earlier, Program program, boolean profile) {
        if (vms.hasSnapshotAfter(earlier)) {
            // The previous run had the same earlier programs, so skip them.
            vm().restore();
            return runNext(program, profile);
        }
        reset(program.setup());
        for (Program earlierProgram : earlier) {
            Outcome outcome = runNext(earlierProgram, /* profile= */ false);
            if (outcome.hasCrashed()) {
                return outcome;
            }
        }
        if (!earlier.isEmpty()) {
            vms.saveSnapshotAfter(earlier);
        }
        return runNext(program, profile);
    }

    public Outcome runWithLeakCheck(Program program) {
        return runWithLeakCheck(/* earlier= */ List.of(), program, LEAK_READINGS);
    }

    /** {@code readings}, at least 2, is how often a counter must move to count as a leak. */
    public Outcome runWithLeakCheck(List<Program> earlier, Program program, int readings) {
        List<Program> programs =
                Stream.concat(earlier.stream(), Stream.of(program)).toList();
        Outcome outcome = run(earlier, program, /* profile= */ false);
        if (outcome.hasCrashed()) {
            return outcome;
        }
        CounterReading drift = leakDetector(programs).driftAfterFirstRound(readings, /* needsRepetition= */ _ -> true);
        Failure crash = drift.crash();
        if (crash != null) {
            // The kernel has crashed during the leak check, so no call of the first run is to blame.
            return outcome.withFurtherFailures(List.of(crash.asCrashDuringLeakCheck()));
        }
        Leaks leaks = Leaks.of(drift.usage().counters(), vm());
        return outcome.withLeaks(leaks);
    }

    public LeakDetector leakDetector(List<Program> programs) {
        return new LeakDetector(this, usageAfterSetup, programs);
    }

    /** Runs a program in the state that the previous one has left. */
    public Outcome runNext(Program program, boolean profile) {
        vms.select(program.setup());
        Trace trace = vm().run(program, profile);
        // Only programs that hibernate ask for the large RAM.
        int speedup = program.setup().is(Arg.RAM, "large") ? HIBERNATION_SPEEDUP : 1;
        cost += costOf(trace) / speedup;
        return judge(program, trace);
    }

    // Pausing a program, to try several continuations from one snapshot.

    /**
     * Runs a program from the initial state, and pauses it. Until the next reset, a repeat only restores a snapshot.
     */
    public Outcome pauseAfter(Program program) {
        Outcome cached = vms.outcomePausedInSnapshot();
        if (cached != null && cached.program().equals(program)) {
            vm().restore();
            return cached;
        }
        reset(program.setup());
        Outcome outcome = runAndPause(program);
        if (outcome.isPaused()) {
            vms.saveSnapshotOfPause(outcome);
        }
        return outcome;
    }

    /** The kernel settles between the two. If it crashes before the second starts, returns the earlier outcome. */
    public Outcome runEarlierThenPauseAfter(Program earlier, Program program) {
        reset(program.setup());
        Outcome ofEarlier = runNext(earlier, /* profile= */ false);
        if (ofEarlier.hasCrashed()) {
            return ofEarlier;
        }
        Trace deferredWork = vm().settle();
        if (findFailureOutsideCalls(deferredWork) != null) {
            return ofEarlier;
        }
        Outcome outcome = runAndPause(program);
        if (outcome.isPaused()) {
            // Not recorded in vms, because pauseAfter(program) must not reuse a state that the earlier program has
            // changed.
            vm().save();
        }
        return outcome;
    }

    private Outcome runAndPause(Program program) {
        Trace trace = runRemainingCalls(program, /* profile= */ false);
        return judge(program, trace);
    }

    /**
     * Continues a paused program with the calls that {@code program} appends, and pauses it again.
     *
     * @param unchecked ignores what the calls observe. Crashes and broken rules still count
     */
    public Outcome resume(Program program, boolean unchecked) {
        Trace trace = runRemainingCalls(program, /* profile= */ false);
        return judge(unchecked ? program.asUnchecked() : program, trace);
    }

    public Outcome resumeUncheckedWithTiming(Program program) {
        Trace trace = runRemainingCalls(program, /* profile= */ true);
        return judge(program.asUnchecked(), trace);
    }

    private Trace runRemainingCalls(Program program, boolean profile) {
        return vm().runTo(program, program.calls().size(), profile);
    }

    // The VM, and the kernel in it.

    public void reset(Call nextSetup) {
        vms.reset(nextSetup);
    }

    /** The current VM, in the state that the last program has left. Boots one if necessary. */
    public Vm vm() {
        return vms.current();
    }

    /** The settings that are fixed at boot. Two programs can share a VM only if they agree in these. */
    public static Call bootSetup(Call setup) {
        return DEFAULT_SETUP
                .with(Arg.CPUS, setup.get(Arg.CPUS))
                .with(Arg.KMEM, setup.get(Arg.KMEM))
                .with(Arg.RAM, setup.get(Arg.RAM));
    }

    /**
     * The executor's errors during the boot and a first reading of the counters. Leaves the VM in the initial state.
     *
     * @throws Crash if the kernel crashes meanwhile
     */
    public List<ExecutorError> bootErrors() {
        reset(DEFAULT_SETUP);
        CounterReader reader = new CounterReader(this);
        Failure crash = reader.read(/* recentConsole= */ "").crash();
        if (crash != null) {
            throw new Crash(crash, vm().bootTrace().executorErrors());
        }
        reset(DEFAULT_SETUP);
        return Stream.concat(vm().bootTrace().executorErrors().stream(), reader.errors().stream())
                .distinct()
                .toList();
    }

    /**
     * Reads a file of the guest in the initial state.
     *
     * @throws Crash if the kernel crashes meanwhile
     */
    public Trace readFile(String path) {
        reset(DEFAULT_SETUP);
        Trace trace = vm().read(path);
        Failure crash = findFailureOutsideCalls(trace);
        if (crash != null) {
            throw new Crash(crash);
        }
        return trace;
    }

    /** Sorted by {@link KernelFunction#start}. The first call resets the VM. */
    public List<KernelFunction> functions() {
        return symbols().functions();
    }

    /** The first call resets the VM. */
    Symbols symbols() {
        return vms.symbols();
    }

    public Vm.Image image() {
        return image;
    }

    // Coverage, cost and other totals.

    /** Runs programs, and returns the instructions of the boot, of these programs and of their deferred work. */
    public BitSet coverageOf(List<Program> programs) {
        reset(programs.get(0).setup());
        BitSet executed = (BitSet) vm().bootTrace().coverage().clone();
        for (Program program : programs) {
            Outcome outcome = runNext(program, /* profile= */ false);
            executed.or(outcome.trace().coverage());
            if (outcome.hasCrashed()) {
                return executed;
            }
        }
        Trace deferredWork = vm().settle();
        executed.or(deferredWork.coverage());
        return executed;
    }

    /** The kernel instructions that ran so far, boots included. */
    public BitSet coverage() {
        return coverage;
    }

    /** The executor's errors in leak checks, and in boots with other settings than the default. */
    public Set<ExecutorError> errorsBetweenPrograms() {
        return errorsBetweenPrograms;
    }

    /** The work so far in average calls, without paused programs. Unlike time, it is deterministic. */
    public long cost() {
        return cost;
    }

    public static long costOf(Trace trace) {
        return START_COST + trace.instructionCount() / INSTRUCTIONS_PER_CALL;
    }

    void addCost(long workCost) {
        cost += workCost;
    }

    void addCachedWork(long workCost, BitSet workCoverage) {
        cost += workCost;
        coverage.or(workCoverage);
    }

    /**
     * For work that fills a cache: otherwise {@link #cost()} and {@link #coverage()} would depend on what was cached.
     * The work sees totals that start from zero, so it can measure itself.
     */
    <T> T withoutAccounting(Supplier<T> work) {
        long costBefore = cost;
        BitSet coverageBefore = (BitSet) coverage.clone();
        cost = 0;
        coverage.clear();
        try {
            return work.get();
        } finally {
            cost = costBefore;
            coverage.clear();
            coverage.or(coverageBefore);
        }
    }

    /** Releases the VMs. If the runner is used again, it gets new ones. */
    @Override
    public void close() {
        vms.releaseAll();
    }

    /** Combines the three checks of a trace: for wrong values, for crashes, and for breaches of the MMU rules. */
    private Outcome judge(Program program, Trace trace) {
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

    /**
     * A wrong value points to one call, so it says more, unless that call never returned or a breach came no later.
     */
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

    /** The broken MMU rules that have no documented source or no known harm, and so are not failures. */
    public Set<String> rulesForReview() {
        return rulesForReview;
    }

    /** The kernel has crashed while it booted, or at some other time before a program made any call. */
    public static final class Crash extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final transient Failure failure;

        private final transient List<ExecutorError> bootErrors;

        public Crash(Failure failure) {
            this(failure, List.of());
        }

        Crash(Failure failure, List<ExecutorError> bootErrors) {
            super(failure.text());
            this.bootErrors = bootErrors;
            this.failure = failure;
        }

        /** An error may explain a crash at boot: the executor is init, so the kernel panics if it exits. */
        public List<ExecutorError> bootErrors() {
            return bootErrors;
        }

        public Failure failure() {
            return failure;
        }
    }
}
