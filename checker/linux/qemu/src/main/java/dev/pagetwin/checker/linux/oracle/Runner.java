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
 * Runs programs on a kernel, and applies the oracles. Apart from {@link #next} and {@link #growthNow}, every answer is
 * a function of its arguments, since it starts from the initial state. Not thread-safe.
 */
public final class Runner implements AutoCloseable {
    /** How often a leak counter must have grown. A cache fills once or a few times, and a leak keeps growing. */
    public static final int LEAK_READINGS = 6;

    /** The readings that suffice to pick a suspect, or while shrinking. */
    public static final int FEW_LEAK_READINGS = 2;

    /** The cost of reading the leak counters, in calls. */
    private static final int READING_COST = 30;

    /** The cost of starting a program, in calls. */
    private static final int START_COST = 5;

    /** The instructions of an average call. */
    private static final int CALL_INSTRUCTIONS = 40_000;

    /** How much faster than other code QEMU runs hibernation's loops, which copy memory. */
    private static final int COPY_SPEEDUP = 3;

    /** The VMs that stay booted. Two let shrinking try another setup and come back without a boot. */
    private static final int MAX_VMS = 2;

    private static final Call PLAIN = Call.of(CallType.SETUP);

    private final Vm.Image image;
    private final BitSet coverage = new BitSet();
    private final Set<String> forReview = new TreeSet<>();
    private final Set<ExecutorError> errorsBetweenPrograms = new LinkedHashSet<>();

    /** The booted VMs by their {@link #bootSettings}, with the least recently used first. */
    private final Map<Call, Vm> vms = new LinkedHashMap<>();

    /** The leak counters after a setup alone. */
    private final Map<Call, Usage> idleUsage = new HashMap<>();

    /** The judgement of each paused trace. Hundreds of calls continue the same one. */
    private final Map<Trace, CallJudge.Prefix> prefixes = new WeakHashMap<>();

    /** The programs whose result is the saved point of the last VM. */
    private List<Program> saved = List.of();

    /** The outcome of the program that is paused at the saved point of the last VM, or null. */
    private @Nullable Outcome paused;

    private Call setup = PLAIN;
    private @Nullable Symbols symbols;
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

        /** The errors before a crash at boot. The kernel panics if one of them ends the executor. */
        public List<ExecutorError> bootErrors() {
            return bootErrors;
        }

        public Failure failure() {
            return failure;
        }
    }

    /**
     * The leak counters of a kernel that has finished its deferred work, or their drift.
     *
     * @param crash what the kernel reported in that work, or null. Then there are no leak counters.
     * @param ran if a program crashed the kernel, those since the initial state up to that one; else empty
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

    /** The rules that were broken so far, and only ask for review. */
    public Set<String> forReview() {
        return forReview;
    }

    /** The executor's errors that no {@link Outcome} has: those of leak checks, and of boots with other settings. */
    public Set<ExecutorError> errorsBetweenPrograms() {
        return errorsBetweenPrograms;
    }

    /** The work done so far, in calls. Unlike time it is the same in every run. */
    public long cost() {
        return cost;
    }

    /** The work of one program, in calls. */
    public static long cost(Trace trace) {
        return START_COST + trace.instructions() / CALL_INSTRUCTIONS;
    }

    /** The part of a setup that is decided at boot. Programs can follow each other only if it is equal. */
    public static Call bootSettings(Call setup) {
        return PLAIN.with(Arg.CPUS, setup.get(Arg.CPUS))
                .with(Arg.KMEM, setup.get(Arg.KMEM))
                .with(Arg.RAM, setup.get(Arg.RAM));
    }

    /**
     * Returns the VM that ran the last program, in the state that this has left. Boots one if there is none.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Vm vm() {
        Call settings = bootSettings(setup);
        Vm vm = vms.remove(settings);
        if (vm == null) {
            vm = boot(settings);
        }
        vms.put(settings, vm);
        return vm;
    }

    /**
     * Returns the executor's errors in the boot, which includes an empty program, and in reading the leak counters.
     * Goes to the initial state.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public List<ExecutorError> bootErrors() {
        reset(PLAIN);
        CounterReader reader = new CounterReader(this);
        Failure crash = reader.read("").crash();
        if (crash != null) {
            throw new Crash(crash, vm().bootTrace().errors());
        }
        reset(PLAIN);
        return Stream.concat(vm().bootTrace().errors().stream(), reader.errors().stream())
                .distinct()
                .toList();
    }

    private Vm boot(Call settings) {
        if (vms.size() == MAX_VMS) {
            Map.Entry<Call, Vm> oldest = vms.entrySet().iterator().next();
            image.release(oldest.getKey(), oldest.getValue());
            vms.remove(oldest.getKey());
        }
        Vm vm = image.boot(settings);
        coverage.or(vm.bootTrace().coverage());
        Failure failure = Crashes.find(vm.bootTrace(), 0, new Symbols("")::stack);
        if (failure != null) {
            vm.close();
            throw new Crash(failure, vm.bootTrace().errors());
        }
        if (!settings.equals(PLAIN)) {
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
        setup = nextSetup;
        saved = List.of();
        paused = null;
        vm().reset();
    }

    /**
     * Runs a program in the state that the last one has left, with every oracle but the leak check.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome next(Program program, boolean profile) {
        setup = program.setup();
        Trace trace = vm().run(program, profile);
        cost += cost(trace) / (setup.is(Arg.RAM, "large") ? COPY_SPEEDUP : 1);
        return judge(program, trace);
    }

    /**
     * Goes to the state after a program's calls, with its processes alive. {@link Outcome#paused} tells whether it got
     * there. A second call with the same program costs only a restore.
     *
     * @param earlier a program after which the kernel settles first, or null
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome pauseAfter(@Nullable Program earlier, Program program) {
        Outcome known = paused;
        if (earlier == null && known != null && known.program().equals(program)) {
            vm().restore();
            return known;
        }
        reset(program.setup());
        Outcome before = earlier == null ? null : next(earlier, /* profile= */ false);
        if (before != null && (before.crashed() || crashOutsideCalls(vm().settle()) != null)) {
            return before;
        }
        Outcome outcome = resume(program, /* unchecked= */ false);
        if (outcome.paused()) {
            vm().save();
            paused = earlier == null ? outcome : null;
        }
        return outcome;
    }

    /**
     * Makes the further calls of a program that is paused, and pauses it again.
     *
     * @param unchecked whether one of the calls is undefined, so that only crashes count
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

    private Outcome judge(Program program, Trace trace) {
        Outcome outcome = Outcome.judge(program, trace, vm().pageSize(), prefixes);
        Failure wrongValue = outcome.failure();
        boolean stopped = trace.end() == Trace.End.STALLED || trace.end() == Trace.End.PANICKED;
        boolean stoppedInCall = stopped
                && wrongValue == null
                && outcome.judged() < program.calls().size();
        Failure crash = crash(trace, stoppedInCall ? outcome.judged() + 1 : 0, outcome.monitoring());
        if (crash == null) {
            return outcome;
        }
        if (wrongValue != null && isCloserToCause(wrongValue, crash, trace)) {
            return outcome.failing(wrongValue.followedBy(crash)).alsoFailing(List.of(crash));
        }
        return outcome.failing(crash);
    }

    /** A wrong value names its call, and so says more than a crash, unless a TLB rule was broken before it. */
    private static boolean isCloserToCause(Failure wrongValue, Failure crash, Trace trace) {
        boolean breachCameFirst =
                crash.kind() == Failure.Kind.BREACH && 0 < crash.call() && crash.call() <= wrongValue.call();
        return trace.completion(wrongValue.call()) != null && !breachCameFirst;
    }

    /**
     * Runs a program from the initial state, with every oracle but the leak check.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome run(Program program) {
        return run(List.of(), program, /* profile= */ false);
    }

    /**
     * Runs a program after earlier ones, without a leak check. If an earlier one crashes the kernel, returns its
     * outcome.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Outcome run(List<Program> earlier, Program program, boolean profile) {
        if (!earlier.isEmpty() && earlier.equals(saved)) {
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
                saved = List.copyOf(earlier);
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
        return check(List.of(), program, LEAK_READINGS);
    }

    /**
     * Runs programs with every oracle. They have leaked if they leave a counter at another value than a setup alone
     * does, and each repetition moves it further.
     *
     * @param readings how often a counter must have moved, at least 2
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
        Reading drift = leakDetector(programs).drift(readings, counter -> true);
        Failure crash = drift.crash();
        if (crash != null) {
            return outcome.alsoFailing(List.of(crash.afterTheCalls()));
        }
        return outcome.leaking(Leaks.of(drift.usage().counters(), vm()));
    }

    /**
     * Whether a counter still drifts once programs have run {@code runs} times.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public CacheGrowth growthAfter(LeakCounter counter, List<Program> programs, int runs) {
        return new LeakDetector(this, idleUsage, programs).growthAfter(counter, runs);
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
     * Returns the drift of the counters after programs that have just run from the initial state. Its few readings
     * suffice only to suspect a leak.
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
        Reading crashed = leakDetector(programs).runFromStart();
        return crashed == null ? growthNow(programs) : crashed;
    }

    /**
     * Runs programs from the initial state, and returns those that moved one of these counters or crashed the kernel.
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

    /** Counts work whose result was cached, as if it had been done now. */
    void account(long workCost, BitSet workCoverage) {
        cost += workCost;
        coverage.or(workCoverage);
    }

    /**
     * Does work that only a cache miss has made necessary, and so must not count towards a budget or the coverage.
     * During the work, {@link #cost} and {@link #coverage} count it alone.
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

    /** Applies a setup that undoes the last program's settings, lets the kernel settle, and reads its counters. */
    Reading readCounters(Call plainSetup) {
        cost += READING_COST;
        Outcome undone = next(new Program(plainSetup, List.of()), /* profile= */ false);
        if (undone.crashed()) {
            return new Reading(Usage.NONE, undone.failure());
        }
        errorsBetweenPrograms.addAll(undone.trace().errors());
        Trace settling = vm().settle();
        Failure crash = crashOutsideCalls(settling);
        errorsBetweenPrograms.addAll(settling.errors());
        return crash == null ? readSettledCounters(settling.console()) : new Reading(Usage.NONE, crash);
    }

    /** Reads the counters of a kernel that has settled, and has printed {@code console} meanwhile. */
    Reading readSettledCounters(String console) {
        CounterReader reader = new CounterReader(this);
        Reading reading = reader.read(console);
        errorsBetweenPrograms.addAll(reader.errors());
        return reading;
    }

    private @Nullable Failure crashOutsideCalls(Trace trace) {
        return crash(trace, 0, Monitoring.of(List.of(), trace));
    }

    /** Adds a trace to the coverage. Returns its crash, or else its first broken TLB rule, or null. */
    private @Nullable Failure crash(Trace trace, int call, Monitoring monitoring) {
        trace.addCoverageTo(coverage);
        Failure crash = Crashes.find(trace, call, stack -> symbols().stack(stack));
        forReview.addAll(monitoring.rules().forReview());
        Breach breach = monitoring.rules().firstFailure();
        if (crash != null || breach == null) {
            return crash;
        }
        return BreachReport.of(breach, trace.mmu()::origin, symbols());
    }

    /**
     * Reads a file of the guest in the initial state.
     *
     * @throws Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public Trace read(String path) {
        reset(PLAIN);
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
     * Returns the kernel's symbols. The first call resets the VM, so use this only for failures that count as a crash.
     */
    Symbols symbols() {
        Symbols known = symbols;
        if (known == null) {
            reset(setup);
            known = new Symbols(image.symbols(vm()));
            symbols = known;
        }
        return known;
    }

    /** Releases the VMs. The next use takes others. */
    @Override
    public void close() {
        vms.forEach(image::release);
        vms.clear();
        saved = List.of();
        paused = null;
    }
}
