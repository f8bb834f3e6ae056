package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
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
import java.util.LinkedHashMap;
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
 * Runs programs on one kernel image in QEMU, and applies the oracles to each run. The search for failures, and the code
 * that confirms and shrinks (minimises) failing programs, reach a kernel through this class. Not thread-safe.
 *
 * <p>An <i>oracle</i> is a check that can find a failure: a crash, a value that the specification does not allow, a
 * broken rule for page tables and TLBs (a <i>breach</i>), or a leak. A leak shows in the <i>leak counters</i>, such as
 * the number of objects in a slab cache: they <i>drift</i>, or keep moving, while a program is repeated. A
 * <i>reading</i> is one look at all these counters. Methods with "growth" in their names measure drift.
 *
 * <p>A program is a <i>setup</i>, which chooses settings such as the swap device, and a list of calls. The <i>initial
 * state</i> is the guest right after its boot. The kernel <i>settles</i> when it finishes its deferred work. The
 * <i>executor</i> is our program in the guest, which makes the calls, and a {@link Trace} is all that the guest has
 * reported about one run. The main methods are:
 *
 * <ul>
 *   <li>{@link #run}: runs a program from the initial state, with every oracle but the leak check;
 *   <li>{@link #check}: the same with the leak check, which repeats the program;
 *   <li>{@link #next}: runs a program in the state that the previous program has left;
 *   <li>{@link #pauseAfter} and {@link #resume}: stop after a program's calls, and try further calls from there.
 * </ul>
 *
 * <p>Runs are deterministic: a method that starts from the initial state always gives the same answer. For the same
 * reason, work is measured as {@link #cost()} and not in time. Its unit is one average call.
 */
public final class Runner implements AutoCloseable {
    /**
     * In how many readings a counter must have grown to count as a leak. A cache fills once or a few times, whereas a
     * leak keeps growing.
     */
    public static final int LEAK_READINGS = 6;

    /** The number of readings in a short leak check, which is enough to suspect a leak or to guide shrinking. */
    public static final int FEW_LEAK_READINGS = 2;

    /** The cost of reading the leak counters, in calls. */
    private static final int READING_COST = 30;

    /** The cost of starting a program, in calls. */
    private static final int START_COST = 5;

    /** The number of instructions that an average call executes. */
    private static final int CALL_INSTRUCTIONS = 40_000;

    /** How much faster than other code QEMU runs hibernation's loops, which copy memory. */
    private static final int COPY_SPEEDUP = 3;

    /**
     * The most VMs that stay booted. With two VMs, shrinking can try a setup that needs another VM, and then return to
     * the first VM without a boot.
     */
    private static final int MAX_VMS = 2;

    /** The call number of a failure that belongs to no call. Calls are numbered from 1. */
    private static final int NO_CALL = 0;

    /** The setup without any settings. A setup is stored as a {@link Call}, whose arguments are the settings. */
    private static final Call DEFAULT_SETUP = Call.of(CallType.SETUP);

    private final Vm.Image image;

    /** See {@link #coverage()}. */
    private final BitSet coverage = new BitSet();

    /** See {@link #forReview()}. */
    private final Set<String> forReview = new TreeSet<>();

    /** See {@link #errorsBetweenPrograms()}. */
    private final Set<ExecutorError> errorsBetweenPrograms = new LinkedHashSet<>();

    /** The booted VMs by their {@link #bootSettings}, with the least recently used first. */
    private final Map<Call, Vm> vms = new LinkedHashMap<>();

    /**
     * For each setup, the values of the leak counters after that setup with no calls. {@link LeakDetector} fills this
     * cache, and compares the first reading of a program with these values.
     */
    private final Map<Call, Usage> idleUsage = new HashMap<>();

    /**
     * Caches what the oracles have found in the trace of each paused program. The search tries hundreds of calls after
     * the same pause, and only the new call has to be judged.
     */
    private final Map<Trace, CallJudge.Prefix> judgedPrefixes = new WeakHashMap<>();

    /**
     * The programs that had run when the current VM took its snapshot, or an empty list. If
     * {@link #run(List, Program, boolean)} gets the same earlier programs again, it restores the snapshot instead of
     * running them. Apart from the initial state a VM has only one snapshot, so {@link #reset} clears both this field
     * and {@link #pausedOutcome}.
     */
    private List<Program> snapshotPrograms = List.of();

    /** The outcome of the program that is paused in the current VM's snapshot, or null. */
    private @Nullable Outcome pausedOutcome;

    /** The setup of the latest program, which selects the current VM. */
    private Call currentSetup = DEFAULT_SETUP;

    /** The kernel's symbols; null until they are first needed. */
    private @Nullable Symbols symbols;

    /** See {@link #cost()}. */
    private long cost;

    /** The kernel crashed while it booted, or with no call made. */
    public static final class Crash extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final transient Failure failure;

        private final transient List<ExecutorError> bootErrors;

        public Crash(Failure failure) {
            this(failure, List.of());
        }

        private Crash(Failure failure, List<ExecutorError> bootErrors) {
            super(failure.text());
            this.bootErrors = bootErrors;
            this.failure = failure;
        }

        /**
         * The executor's errors before a crash at boot. They may explain the crash: the executor is the init process,
         * so the kernel panics if an error makes the executor exit.
         */
        public List<ExecutorError> bootErrors() {
            return bootErrors;
        }

        public Failure failure() {
            return failure;
        }
    }

    /**
     * The result of reading the leak counters: their values or their drift, or else a crash.
     *
     * @param crash a crash while the programs were repeated or the counters read, or null. With a crash, {@code usage}
     *     is empty.
     * @param ran if a program has crashed the kernel, all programs that have run since the initial state; else empty
     */
    public record Reading(Usage usage, @Nullable Failure crash, List<Program> ran) {
        Reading(Usage usage, @Nullable Failure crash) {
            this(usage, crash, List.of());
        }
    }

    /** Creates a runner, which boots the image when it is first used. */
    public Runner(Vm.Image image) {
        this.image = image;
    }

    public Vm.Image image() {
        return image;
    }

    /** The kernel instructions that ran so far, boots included. */
    public BitSet coverage() {
        return coverage;
    }

    /**
     * The names of the rules for page tables and TLBs that were broken so far without known harm. They are not
     * failures, but the report asks the user to review them.
     */
    public Set<String> forReview() {
        return forReview;
    }

    /**
     * The executor's errors that belong to no {@link Outcome}. They have occurred in leak checks, or in boots with
     * other settings than the default.
     */
    public Set<ExecutorError> errorsBetweenPrograms() {
        return errorsBetweenPrograms;
    }

    /** The work done so far, in average calls. Unlike time, it is the same in every run. */
    public long cost() {
        return cost;
    }

    /** The work of one program, in calls. */
    public static long cost(Trace trace) {
        return START_COST + trace.instructions() / CALL_INSTRUCTIONS;
    }

    /**
     * Returns the settings of a setup that are fixed at boot, such as the number of CPUs and the size of RAM. Two
     * programs can run one after the other in the same VM only if they agree in these settings.
     */
    public static Call bootSettings(Call setup) {
        return DEFAULT_SETUP
                .with(Arg.CPUS, setup.get(Arg.CPUS))
                .with(Arg.KMEM, setup.get(Arg.KMEM))
                .with(Arg.RAM, setup.get(Arg.RAM));
    }

    /**
     * Returns the current VM, in the state that the last program has left. Boots one if necessary.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Vm vm() {
        Call settings = bootSettings(currentSetup);
        // Removing the VM and putting it back makes it the most recently used.
        Vm vm = vms.remove(settings);
        if (vm == null) {
            vm = boot(settings);
        }
        vms.put(settings, vm);
        return vm;
    }

    /**
     * Returns the errors that the executor has while it boots and reads the leak counters.
     * Leaves the VM in the initial state.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public List<ExecutorError> bootErrors() {
        reset(DEFAULT_SETUP);
        CounterReader reader = new CounterReader(this);
        Failure crash = reader.read(/* console= */ "").crash();
        if (crash != null) {
            throw new Crash(crash, vm().bootTrace().errors());
        }
        reset(DEFAULT_SETUP);
        return Stream.concat(vm().bootTrace().errors().stream(), reader.errors().stream())
                .distinct()
                .toList();
    }

    /** Boots a VM. If there are too many, releases the least recently used one first. */
    private Vm boot(Call settings) {
        if (vms.size() == MAX_VMS) {
            Map.Entry<Call, Vm> oldest = vms.entrySet().iterator().next();
            image.release(oldest.getKey(), oldest.getValue());
            vms.remove(oldest.getKey());
        }
        Vm vm = image.boot(settings);
        coverage.or(vm.bootTrace().coverage());
        // The symbols are read from a running guest, so a crash at boot has to do without them.
        Symbols noSymbols = new Symbols("");
        Failure failure = Crashes.find(vm.bootTrace(), NO_CALL, noSymbols::stack);
        if (failure != null) {
            vm.close();
            throw new Crash(failure, vm.bootTrace().errors());
        }
        // The errors of a boot with the default settings are reported by bootErrors() instead.
        if (!settings.equals(DEFAULT_SETUP)) {
            errorsBetweenPrograms.addAll(vm.bootTrace().errors());
        }
        return vm;
    }

    /**
     * Goes to the initial state of the VM that suits a setup.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public void reset(Call nextSetup) {
        currentSetup = nextSetup;
        snapshotPrograms = List.of();
        pausedOutcome = null;
        vm().reset();
    }

    /**
     * Runs a program in the state that the previous program has left, with every oracle but the leak check.
     *
     * @param profile whether the trace records the timing of each call
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome next(Program program, boolean profile) {
        currentSetup = program.setup();
        Trace trace = vm().run(program, profile);
        // Only programs that hibernate ask for the large RAM. QEMU runs their instructions faster than usual, so each
        // instruction counts for less.
        int speedup = currentSetup.is(Arg.RAM, "large") ? COPY_SPEEDUP : 1;
        cost += cost(trace) / speedup;
        return judge(program, trace);
    }

    /**
     * Runs a program's calls from the initial state, and pauses it with its processes alive. {@link Outcome#paused}
     * tells whether it got that far. Pausing after the same program again only restores a snapshot.
     *
     * @param earlier a program to run first, after which the kernel settles; or null. If the kernel crashes there, the
     *     outcome of {@code earlier} is returned
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome pauseAfter(@Nullable Program earlier, Program program) {
        Outcome cached = pausedOutcome;
        if (earlier == null && cached != null && cached.program().equals(program)) {
            vm().restore();
            return cached;
        }
        reset(program.setup());
        if (earlier != null) {
            Outcome before = next(earlier, /* profile= */ false);
            // If the kernel crashes in the earlier program, or while it settles, the main program cannot run.
            if (before.crashed() || crashOutsideCalls(vm().settle()) != null) {
                return before;
            }
        }
        // No program is paused yet, so resume() runs this program from its first call.
        Outcome outcome = resume(program, /* unchecked= */ false);
        if (outcome.paused()) {
            vm().save();
            // The cache is keyed by the program alone, so it must not hold a state that an earlier program has changed.
            pausedOutcome = earlier == null ? outcome : null;
        }
        return outcome;
    }

    /**
     * Continues a paused program, and pauses it again.
     *
     * @param program the paused program with further calls appended
     * @param unchecked whether the specification leaves one of the calls undefined, so that only crashes count
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome resume(Program program, boolean unchecked) {
        Trace trace = vm().runTo(program, program.calls().size(), /* profile= */ false);
        return judge(unchecked ? program.unchecked() : program, trace);
    }

    /**
     * Resumes a paused program, and records the timing of each call in the trace. Only crashes count.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome profile(Program program) {
        Trace trace = vm().runTo(program, program.calls().size(), /* profile= */ true);
        return judge(program.unchecked(), trace);
    }

    /**
     * Applies the oracles to a trace. If the trace has both a wrong value and a crash, decides which failure is
     * reported first. Here and in {@link #isCloserToCause}, a breach is treated like a crash.
     */
    private Outcome judge(Program program, Trace trace) {
        // Compare the result of each call with the specification. This does not look for crashes yet.
        Outcome outcome = Outcome.judge(program, trace, vm().pageSize(), judgedPrefixes);
        Failure wrongValue = outcome.failure();
        boolean stopped = trace.end() == Trace.End.STALLED || trace.end() == Trace.End.PANICKED;
        int judgedCalls = outcome.judged();
        boolean stoppedInCall =
                stopped && wrongValue == null && judgedCalls < program.calls().size();
        // If the kernel has stopped in the middle of the program, blame the first call that has no result.
        int crashingCall = stoppedInCall ? judgedCalls + 1 : NO_CALL;
        Failure crash = findCrashOrBreach(trace, crashingCall, outcome.monitoring());
        if (crash == null) {
            return outcome;
        }
        if (wrongValue != null && isCloserToCause(wrongValue, crash, trace)) {
            // Report two failures: first the wrong value, and then the crash.
            Failure wrongValueWithCrashReport = wrongValue.followedBy(crash);
            return outcome.failing(wrongValueWithCrashReport).withFurtherFailures(List.of(crash));
        }
        // The crash becomes the only failure. It replaces a wrong value, if there is one.
        return outcome.failing(crash);
    }

    /**
     * Whether a wrong value says more about the bug than a crash in the same run. The wrong value normally does, since
     * it points to one call. There are two exceptions: that call never returned, or a breach occurred in the same or an
     * earlier call.
     */
    private static boolean isCloserToCause(Failure wrongValue, Failure crash, Trace trace) {
        boolean breachCameFirst =
                crash.kind() == Failure.Kind.BREACH && crash.call() > NO_CALL && crash.call() <= wrongValue.call();
        boolean callHasReturned = trace.completion(wrongValue.call()) != null;
        return callHasReturned && !breachCameFirst;
    }

    /**
     * Runs a program from the initial state, with every oracle but the leak check.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome run(Program program) {
        return run(/* earlier= */ List.of(), program, /* profile= */ false);
    }

    /**
     * Runs the {@code earlier} programs and then a program, without a leak check. If an earlier program crashes the
     * kernel, returns the outcome of that program.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome run(List<Program> earlier, Program program, boolean profile) {
        // If the snapshot already holds the state after the earlier programs, they need not run again.
        if (!earlier.isEmpty() && earlier.equals(snapshotPrograms)) {
            vm().restore();
        } else {
            reset(program.setup());
            for (Program before : earlier) {
                Outcome outcome = next(before, /* profile= */ false);
                if (outcome.crashed()) {
                    return outcome;
                }
            }
            if (!earlier.isEmpty()) {
                vm().save();
                snapshotPrograms = List.copyOf(earlier);
            }
        }
        return next(program, profile);
    }

    /**
     * Runs a program from the initial state, with every oracle.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome check(Program program) {
        return check(/* earlier= */ List.of(), program, LEAK_READINGS);
    }

    /**
     * Runs a program after earlier ones, with every oracle. {@link LeakDetector} describes the leak check.
     *
     * @param readings in how many readings a counter must have moved to count as a leak; at least 2
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome check(List<Program> earlier, Program program, int readings) {
        List<Program> programs =
                Stream.concat(earlier.stream(), Stream.of(program)).toList();
        Outcome outcome = run(earlier, program, /* profile= */ false);
        if (outcome.crashed()) {
            return outcome;
        }
        // Repeat the programs for as long as any counter drifts, up to the given number of readings.
        Reading drift = leakDetector(programs).drift(readings, /* needsConfirmation= */ counter -> true);
        Failure crash = drift.crash();
        if (crash != null) {
            // The kernel has crashed during the leak check, so no call of the first run is to blame.
            return outcome.withFurtherFailures(List.of(crash.withoutCallNumber()));
        }
        // Each counter that has drifted in every reading is a leak. There may be none.
        Leaks leaks = Leaks.of(drift.usage().counters(), vm());
        return outcome.leaking(leaks);
    }

    /**
     * Tells whether a counter still drifts after the programs have run {@code runs} times from the initial state. A
     * cache has filled by then, whereas a leak goes on.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public CacheGrowth growthAfter(LeakCounter counter, List<Program> programs, int runs) {
        return leakDetector(programs).growthAfter(counter, runs);
    }

    /**
     * Returns the instructions that run in the boot, in the programs and in the deferred work after them.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public BitSet coverageOf(List<Program> programs) {
        reset(programs.get(0).setup());
        BitSet executed = (BitSet) vm().bootTrace().coverage().clone();
        for (Program program : programs) {
            Outcome outcome = next(program, /* profile= */ false);
            executed.or(outcome.trace().coverage());
            if (outcome.crashed()) {
                return executed;
            }
        }
        executed.or(vm().settle().coverage());
        return executed;
    }

    /**
     * Returns the drift of the leak counters for programs that have just run from the initial state. This takes only a
     * few readings, which can raise the suspicion of a leak but not prove one.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Reading growthNow(List<Program> programs) {
        return leakDetector(programs).drift(LeakDetector.BATCH_READINGS, LeakCounter::needsRepetition);
    }

    /**
     * Runs programs from the initial state, and returns their {@link #growthNow}.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Reading growthOf(List<Program> programs) {
        // runFromStart() returns null if the kernel survives the programs.
        Reading crashReading = leakDetector(programs).runFromStart();
        return crashReading == null ? growthNow(programs) : crashReading;
    }

    /**
     * Runs programs from the initial state, and returns each program that has moved one of these counters or crashed
     * the kernel.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public List<Program> suspects(List<Program> programs, Set<? extends LeakCounter> counters) {
        return leakDetector(programs).suspects(counters);
    }

    private LeakDetector leakDetector(List<Program> programs) {
        return new LeakDetector(this, idleUsage, programs);
    }

    /** Adds the cost and the coverage of work whose result came from a cache, as if it had been done now. */
    void account(long workCost, BitSet workCoverage) {
        cost += workCost;
        coverage.or(workCoverage);
    }

    /**
     * Does work without adding it to {@link #cost()} or {@link #coverage()}. This is for work that fills a cache, since
     * a run must have the same cost and coverage whether or not the cache was full. During the work, both start from
     * zero. Afterwards their old values are restored.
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

    /**
     * Takes one reading: undoes the last program's settings, lets the kernel settle, and reads the leak counters.
     *
     * @param neutralSetup the setup that undoes the settings. It is run as a program without calls
     */
    Reading readCounters(Call neutralSetup) {
        cost += READING_COST;
        Outcome afterSetup = next(new Program(neutralSetup, List.of()), /* profile= */ false);
        if (afterSetup.crashed()) {
            return new Reading(Usage.NONE, afterSetup.failure());
        }
        errorsBetweenPrograms.addAll(afterSetup.trace().errors());
        Trace settling = vm().settle();
        Failure crash = crashOutsideCalls(settling);
        errorsBetweenPrograms.addAll(settling.errors());
        return crash == null ? readSettledCounters(settling.console()) : new Reading(Usage.NONE, crash);
    }

    /**
     * Reads the counters of a kernel that has settled.
     *
     * @param console the kernel's console output while it settled
     */
    Reading readSettledCounters(String console) {
        CounterReader reader = new CounterReader(this);
        Reading reading = reader.read(console);
        errorsBetweenPrograms.addAll(reader.errors());
        return reading;
    }

    /**
     * Returns the crash or broken TLB rule in a trace that has no calls, such as the trace of settling. Returns null if
     * there is none.
     */
    private @Nullable Failure crashOutsideCalls(Trace trace) {
        return findCrashOrBreach(trace, NO_CALL, Monitoring.of(/* calls= */ List.of(), trace));
    }

    /**
     * Returns the crash in a trace, or else its first broken TLB rule, or null. Also adds the trace to {@link
     * #coverage()} and {@link #forReview()}.
     *
     * @param call the number of the call to blame for a crash, or {@link #NO_CALL}
     * @param monitoring the results of checking the trace against the rules for page tables and TLBs
     */
    private @Nullable Failure findCrashOrBreach(Trace trace, int call, Monitoring monitoring) {
        trace.addCoverageTo(coverage);
        // The lambda turns the addresses of a stack into function names. It delays symbols(), which may reset the VM,
        // until a crash needs the names.
        Failure crash = Crashes.find(trace, call, addresses -> symbols().stack(addresses));
        forReview.addAll(monitoring.rules().forReview());
        Breach breach = monitoring.rules().firstFailure();
        if (crash != null || breach == null) {
            return crash;
        }
        // origin() tells the report where each page table event of the breach comes from.
        return BreachReport.of(breach, trace.mmu()::origin, symbols());
    }

    /**
     * Reads a file of the guest in the initial state.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Trace read(String path) {
        reset(DEFAULT_SETUP);
        Trace trace = vm().read(path);
        Failure crash = crashOutsideCalls(trace);
        if (crash != null) {
            throw new Crash(crash);
        }
        return trace;
    }

    /**
     * Returns the kernel's functions in the order of their instructions. The first call resets the VM.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public List<KernelFunction> functions() {
        return symbols().functions();
    }

    /**
     * Returns the kernel's symbols. The first call resets the VM, so call this only when the guest's state is no longer
     * needed, as after a crash.
     */
    Symbols symbols() {
        Symbols cached = symbols;
        if (cached == null) {
            reset(currentSetup);
            cached = new Symbols(image.symbols(vm()));
            symbols = cached;
        }
        return cached;
    }

    /** Releases the VMs. If the runner is used again, it gets new VMs from the image. */
    @Override
    public void close() {
        vms.forEach(image::release);
        vms.clear();
        snapshotPrograms = List.of();
        pausedOutcome = null;
    }
}
