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
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Runs test programs on one kernel image in QEMU, and checks each run. The search for failures uses this class, and so
 * does the code that confirms and shrinks failing programs. Not thread-safe.
 *
 * <p>A {@link Program} is a setup, which chooses settings such as the swap device, and a list of calls. The <i>initial
 * state</i> is the guest right after its boot. There are four ways to run a program:
 *
 * <ul>
 *   <li>{@link #run} starts from the initial state, and looks for crashes, wrong values and broken TLB rules;
 *   <li>{@link #runWithLeakCheck} does the same, and then repeats the program to look for leaks;
 *   <li>{@link #runNext} starts from the state that the previous program has left;
 *   <li>{@link #pauseAfter(Program)} stops after a program's calls, and {@link #resume} tries further calls.
 * </ul>
 *
 * <p>Runs are deterministic: a method that starts from the initial state always gives the same answer. The runner also
 * adds up the work of the runs without a pause ({@link #cost()}), and which kernel code all runs have reached ({@link
 * #coverage()}).
 *
 * <p>Every method that needs the guest boots a VM if necessary. So it throws {@link Crash} if the kernel crashes before
 * any call, and {@link GuestException} if QEMU fails.
 */
public final class Runner implements AutoCloseable {
    /**
     * How often the leak check must see a counter grow before it reports a leak. A cache fills once or a few times,
     * whereas a leak keeps growing.
     */
    public static final int LEAK_READINGS = 6;

    /** Replaces {@link #LEAK_READINGS} in a short check, which is enough to suspect a leak or to guide shrinking. */
    public static final int FEW_LEAK_READINGS = 2;

    /** The setup without any settings. A setup is stored as a {@link Call}, whose arguments are the settings. */
    static final Call DEFAULT_SETUP = Call.of(CallType.SETUP);

    /** The {@link #cost()} of starting a program. */
    private static final int START_COST = 5;

    /** One unit of {@link #cost()}: the number of instructions that an average call executes. */
    private static final int INSTRUCTIONS_PER_CALL = 40_000;

    /** QEMU runs hibernation's loops, which copy memory, this many times as fast as other code. */
    private static final int HIBERNATION_SPEEDUP = 3;

    private final Vm.Image image;
    private final BitSet coverage = new BitSet();
    private final Set<ExecutorError> errorsBetweenPrograms = new LinkedHashSet<>();
    private final BootedVms vms;
    private final TraceJudge traceJudge;

    /**
     * For each setup, the leak counters (such as the objects in each slab cache) after that setup and no calls. All
     * {@link LeakDetector}s share this cache.
     */
    private final Map<Call, Usage> usageAfterSetup = new HashMap<>();

    private long cost;

    /** Creates a runner, which boots the image when it is first used. */
    public Runner(Vm.Image image) {
        this.image = image;
        this.vms = new BootedVms(image, coverage, errorsBetweenPrograms);
        this.traceJudge = new TraceJudge(vms, coverage);
    }

    // Running whole programs.

    /** Runs a program from the initial state, without a leak check. */
    public Outcome run(Program program) {
        return run(/* earlier= */ List.of(), program, /* profile= */ false);
    }

    /**
     * Runs the {@code earlier} programs and then a program, without a leak check. If an earlier program crashes the
     * kernel, returns the outcome of that program.
     *
     * @param profile whether the trace records the timing of each call
     */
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

    /** Runs a program from the initial state, and then checks for leaks. */
    public Outcome runWithLeakCheck(Program program) {
        return runWithLeakCheck(/* earlier= */ List.of(), program, LEAK_READINGS);
    }

    /**
     * Runs a program after earlier ones, and then lets a {@link LeakDetector} repeat them all.
     *
     * @param readings how often a counter must be seen to move before it counts as a leak; at least 2
     */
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

    /** Returns a detector for the leaks of programs that run one after the other. */
    public LeakDetector leakDetector(List<Program> programs) {
        return new LeakDetector(this, usageAfterSetup, programs);
    }

    /**
     * Runs a program in the state that the previous program has left, without a leak check.
     *
     * @param profile whether the trace records the timing of each call
     */
    public Outcome runNext(Program program, boolean profile) {
        vms.select(program.setup());
        Trace trace = vm().run(program, profile);
        // Only programs that hibernate ask for the large RAM. QEMU runs their instructions faster than usual, so each
        // instruction counts for less.
        int speedup = program.setup().is(Arg.RAM, "large") ? HIBERNATION_SPEEDUP : 1;
        cost += costOf(trace) / speedup;
        return traceJudge.judge(program, trace);
    }

    // Pausing a program, to try several continuations from one snapshot.

    /**
     * Runs a program's calls from the initial state, and pauses it with its processes alive. {@link Outcome#isPaused}
     * tells whether it got that far. Until the next reset, pausing the same program again only restores a snapshot.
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

    /**
     * Runs an earlier program to its end, lets the kernel finish its deferred work, and then runs and pauses a program
     * like {@link #pauseAfter(Program)}. If the kernel crashes before that program starts, returns the outcome of the
     * earlier program.
     */
    public Outcome runEarlierThenPauseAfter(Program earlier, Program program) {
        reset(program.setup());
        Outcome ofEarlier = runNext(earlier, /* profile= */ false);
        if (ofEarlier.hasCrashed()) {
            return ofEarlier;
        }
        Trace deferredWork = vm().settle();
        if (traceJudge.findFailureOutsideCalls(deferredWork) != null) {
            return ofEarlier;
        }
        Outcome outcome = runAndPause(program);
        if (outcome.isPaused()) {
            // The caller can go back to this snapshot. It is not recorded in vms, because pauseAfter(program) must not
            // reuse a state that the earlier program has changed.
            vm().save();
        }
        return outcome;
    }

    private Outcome runAndPause(Program program) {
        Trace trace = runRemainingCalls(program, /* profile= */ false);
        return traceJudge.judge(program, trace);
    }

    /**
     * Continues a paused program, and pauses it again.
     *
     * @param program the paused program with further calls appended
     * @param unchecked whether to ignore what the calls observe. That is for calls whose result the specification does
     *     not define. Crashes and broken rules still count
     */
    public Outcome resume(Program program, boolean unchecked) {
        Trace trace = runRemainingCalls(program, /* profile= */ false);
        return traceJudge.judge(unchecked ? program.asUnchecked() : program, trace);
    }

    /** Like {@link #resume} with {@code unchecked}, but also records the timing of each call in the trace. */
    public Outcome resumeUncheckedWithTiming(Program program) {
        Trace trace = runRemainingCalls(program, /* profile= */ true);
        return traceJudge.judge(program.asUnchecked(), trace);
    }

    /** Runs the calls after the pause, or all calls if no program is paused. Then pauses the program. */
    private Trace runRemainingCalls(Program program, boolean profile) {
        return vm().runTo(program, program.calls().size(), profile);
    }

    // The VM, and the kernel in it.

    /** Goes to the initial state of the VM that suits a setup. */
    public void reset(Call nextSetup) {
        vms.reset(nextSetup);
    }

    /** Returns the current VM, in the state that the last program has left. Boots one if necessary. */
    public Vm vm() {
        return vms.current();
    }

    /**
     * Returns the settings of a setup that are fixed at boot, such as the number of CPUs and the size of RAM. Two
     * programs can run one after the other in the same VM only if they agree in these settings.
     */
    public static Call bootSetup(Call setup) {
        return DEFAULT_SETUP
                .with(Arg.CPUS, setup.get(Arg.CPUS))
                .with(Arg.KMEM, setup.get(Arg.KMEM))
                .with(Arg.RAM, setup.get(Arg.RAM));
    }

    /**
     * Returns the errors that the executor runs into during the boot and a first reading of the leak counters. The
     * executor is our program in the guest. Leaves the VM in the initial state.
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
        Failure crash = traceJudge.findFailureOutsideCalls(trace);
        if (crash != null) {
            throw new Crash(crash);
        }
        return trace;
    }

    /** Returns the kernel's functions, sorted by {@link KernelFunction#start}. The first call resets the VM. */
    public List<KernelFunction> functions() {
        return symbols().functions();
    }

    /** Returns the kernel's symbols. The first call resets the VM. */
    Symbols symbols() {
        return vms.symbols();
    }

    TraceJudge traceJudge() {
        return traceJudge;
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

    /**
     * The names of the rules for page tables and TLBs that were broken so far, but have no documented source or no
     * known harm. They are not failures, but the report asks the user to review them.
     */
    public Set<String> rulesForReview() {
        return traceJudge.rulesForReview();
    }

    /**
     * The errors that the executor, our program in the guest, has reported while no test program ran: in leak checks,
     * or in boots with other settings than the default. Errors during a test program are in its {@link Outcome}.
     */
    public Set<ExecutorError> errorsBetweenPrograms() {
        return errorsBetweenPrograms;
    }

    /** The work done so far, in average calls; paused programs do not count. Unlike time, it is deterministic. */
    public long cost() {
        return cost;
    }

    /** The work of one program, in average calls. */
    public static long costOf(Trace trace) {
        return START_COST + trace.instructionCount() / INSTRUCTIONS_PER_CALL;
    }

    /** Adds the cost of work that runs no program, such as reading the leak counters. */
    void addCost(long workCost) {
        cost += workCost;
    }

    /** Adds the cost and the coverage of work whose result came from a cache, as if it had been done now. */
    void addCachedWork(long workCost, BitSet workCoverage) {
        cost += workCost;
        coverage.or(workCoverage);
    }

    /**
     * Does work that fills a cache, and leaves {@link #cost()} and {@link #coverage()} as they were. Otherwise they
     * would depend on what was cached.
     *
     * <p>The work sees totals that start from zero, so it can measure itself. For example, let the cost be 900, and let
     * the work take 40. Then {@code cost()} is 40 at the end of the work, and 900 again when this method returns.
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

    /** Releases the VMs. If the runner is used again, it gets new VMs from the image. */
    @Override
    public void close() {
        vms.releaseAll();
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

        /**
         * The errors that the executor, our program in the guest, had before a crash at boot. They may explain the
         * crash: the executor is the init process, so the kernel panics if an error makes the executor exit.
         */
        public List<ExecutorError> bootErrors() {
            return bootErrors;
        }

        public Failure failure() {
            return failure;
        }
    }
}
