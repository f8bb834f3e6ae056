package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.observe.LeakCounter;
import dev.pagetwin.checker.linux.observe.Usage;
import dev.pagetwin.checker.linux.vm.GuestException;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.checker.linux.vm.Vm;
import dev.pagetwin.spec.monitor.Breach;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs programs on a kernel, and applies the oracles. Apart from {@link #next} and {@link #growthNow}, every answer is a
 * function of its arguments, since it starts from the initial state. Not thread-safe.
 *
 * <p>Every method may throw {@link Crash} and {@link GuestException}.
 */
public final class Runner implements AutoCloseable {
    /** How often a leak counter must have grown. A cache fills once or a few times, and a leak keeps growing. */
    public static final int LEAK_READINGS = 6;

    /** Enough to pick a suspect, or while shrinking. */
    public static final int FEW_LEAK_READINGS = 2;

    /** One more run of a batch is much cheaper than a needless search for its culprit. */
    private static final int BATCH_READINGS = 3;

    /**
     * The runs before each later reading. A reading frees empty slabs. Once leaked objects have filled the others, the
     * next run needs a page for a new one, so that {@code fail-nth} hits another allocation and leaks nothing.
     */
    private static final int RUNS_PER_LATE_READING = 3;

    /** What a reading of the leak counters and the start of a program cost, in calls. */
    private static final int READING_COST = 30;

    private static final int START_COST = 5;

    /** The instructions of an average call. */
    private static final int CALL_INSTRUCTIONS = 40_000;

    /** Hibernation is loops that copy memory. QEMU runs those so many times as fast as other code. */
    private static final int COPY_SPEEDUP = 3;

    /** Each takes a QEMU process. Two let shrinking try another setup and come back without a boot. */
    private static final int MAX_VMS = 2;

    private static final Call PLAIN = Call.of(CallType.SETUP);

    private final Vm.Image image;
    private final BitSet coverage = new BitSet();

    /** By {@link #bootSettings}; the one that was used last comes last. */
    private final Map<Call, Vm> vms = new LinkedHashMap<>();

    /** The leak counters after a setup alone. */
    private final Map<Call, Usage> references = new HashMap<>();

    /** Hundreds of calls follow one path, which is judged once. */
    private final Map<Trace, Outcome.Prefix> prefixes = new WeakHashMap<>();

    /** The programs whose result is the saved point of the last VM. */
    private List<Program> saved = List.of();

    /** Of the program that is paused at the saved point of the last VM, or null. */
    private @Nullable Outcome paused;

    private Call setup = PLAIN;
    private @Nullable Symbols symbols;
    private long cost;

    /** The kernel crashed while it booted, or with no call made. */
    public static final class Crash extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final transient Failure failure;

        public Crash(Failure failure) {
            super(failure.text());
            this.failure = failure;
        }

        public Failure failure() {
            return failure;
        }
    }

    /**
     * The leak counters of a kernel that has finished its deferred work, or their growth.
     *
     * @param crash what it reported in that work, or null. Then there are no leak counters.
     * @param ran if a program crashed the kernel, those since the initial state up to that one; else empty
     */
    public record Reading(Usage usage, @Nullable Failure crash, List<Program> ran) {
        Reading(Usage usage, @Nullable Failure crash) {
            this(usage, crash, List.of());
        }
    }

    /** Boots when it is first used. */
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

    /** The VM that ran the last program, in the state that it has left. */
    public Vm vm() {
        Call key = bootSettings(setup);
        Vm vm = vms.remove(key);
        if (vm == null) {
            if (vms.size() == MAX_VMS) {
                Map.Entry<Call, Vm> oldest = vms.entrySet().iterator().next();
                image.release(oldest.getKey(), oldest.getValue());
                vms.remove(oldest.getKey());
            }
            vm = image.boot(key);
            coverage.or(vm.bootTrace().coverage());
            Failure failure = Crashes.find(vm.bootTrace(), 0, new Symbols("")::stack);
            if (failure != null) {
                vm.close();
                throw new Crash(failure);
            }
        }
        vms.put(key, vm);
        return vm;
    }

    /** Goes to the initial state of the VM that suits a setup. */
    public void reset(Call suited) {
        setup = suited;
        saved = List.of();
        paused = null;
        vm().reset();
    }

    /** Runs a program in the state that the last one has left, with every oracle but that for leaks. */
    public Outcome next(Program program, boolean profile) {
        setup = program.setup();
        Trace trace = vm().run(program, profile);
        cost += cost(trace) / (setup.is(Arg.RAM, "large") ? COPY_SPEEDUP : 1);
        return judged(program, trace);
    }

    /**
     * Goes to the state after a program's calls, with its processes alive, if it gets there: see {@link
     * Outcome#paused}. The second time it returns the same outcome, at the cost of a restore.
     *
     * @param earlier a program after which the kernel settles first, or null
     */
    public Outcome pauseAfter(@Nullable Program earlier, Program program) {
        Outcome known = paused;
        if (earlier == null && known != null && known.program().equals(program)) {
            vm().restore();
            return known;
        }
        reset(program.setup());
        Outcome before = earlier == null ? null : next(earlier, false);
        if (before != null && (before.crashed() || settle() != null)) {
            return before;
        }
        Outcome outcome = resume(program, false);
        if (outcome.paused()) {
            vm().save();
            paused = earlier == null ? outcome : null;
        }
        return outcome;
    }

    /**
     * Makes the further calls of a program that is paused, and pauses it again.
     *
     * @param unchecked whether one of them is undefined, so that only crashes count
     */
    public Outcome resume(Program program, boolean unchecked) {
        Trace trace = vm().runTo(program, program.calls().size(), false);
        return judged(unchecked ? program.unchecked() : program, trace);
    }

    /** As {@link #resume}, with the timing of each call in the trace. Only crashes count. */
    public Outcome profile(Program program) {
        Trace trace = vm().runTo(program, program.calls().size(), true);
        return judged(program.unchecked(), trace);
    }

    private Outcome judged(Program program, Trace trace) {
        Outcome outcome = Outcome.judge(program, trace, vm().pageSize(), prefixes);
        Failure earlier = outcome.failure();
        boolean stopped = trace.end() == Trace.End.STALLED || trace.end() == Trace.End.PANICKED;
        boolean inCall =
                stopped && earlier == null && outcome.judged() < program.calls().size();
        Failure crash = crash(trace, inCall ? outcome.judged() + 1 : 0, outcome.monitoring());
        if (crash == null) {
            return outcome;
        }
        // A wrong observation names its call, and so is closer to the cause than the crash that follows it.
        boolean located = earlier != null
                && trace.completion(earlier.call()) != null
                && !(crash.kind() == Failure.Kind.BREACH && 0 < crash.call() && crash.call() <= earlier.call());
        return earlier != null && located
                ? outcome.failing(earlier.followedBy(crash)).alsoFailing(List.of(crash))
                : outcome.failing(crash);
    }

    /** Runs a program from the initial state, with every oracle but that for leaks. */
    public Outcome run(Program program) {
        return run(List.of(), program, false);
    }

    /** The same after other programs. If one of those crashes the kernel, that is the outcome. */
    public Outcome run(List<Program> earlier, Program program, boolean profile) {
        if (!earlier.isEmpty() && earlier.equals(saved)) {
            vm().restore();
        } else {
            reset(program.setup());
            for (Program before : earlier) {
                Outcome outcome = next(before, false);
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

    /** Runs a program from the initial state, with every oracle. */
    public Outcome check(Program program) {
        return check(List.of(), program, LEAK_READINGS);
    }

    /**
     * Runs programs with every oracle. They have leaked if they leave a leak counter higher than a setup alone does, and
     * the repetitions raise it again.
     *
     * @param readings how often a leak counter must have grown, at least 2
     */
    public Outcome check(List<Program> earlier, Program program, int readings) {
        List<Program> all = Stream.concat(earlier.stream(), Stream.of(program)).toList();
        Outcome outcome = run(earlier, program, false);
        if (outcome.crashed()) {
            return outcome;
        }
        Reading growth = growth(all, readings, any -> true);
        Failure crash = growth.crash();
        if (crash != null) {
            return outcome.alsoFailing(List.of(crash.afterTheCalls()));
        }
        return outcome.alsoFailing(leaks(growth.usage().counters()));
    }

    /** The instructions that run in the boot, in some programs and in the deferred work after them. */
    public BitSet coverageOf(List<Program> programs) {
        reset(programs.get(0).setup());
        BitSet ran = (BitSet) vm().bootTrace().coverage().clone();
        for (Program program : programs) {
            Outcome outcome = next(program, false);
            ran.or(outcome.trace().coverage());
            if (outcome.crashed()) {
                return ran;
            }
        }
        ran.or(vm().settle().coverage());
        return ran;
    }

    /** What programs have added to the leak counters, when they have just run from the initial state. It picks suspects. */
    public Reading growthNow(List<Program> programs) {
        return growth(programs, BATCH_READINGS, LeakCounter::holdsCaches);
    }

    /** The same for programs that have yet to run. */
    public Reading growthOf(List<Program> programs) {
        Reading crashed = start(programs);
        return crashed == null ? growthNow(programs) : crashed;
    }

    /** Runs programs from the initial state, and returns those after which one of these leak counters rose or the kernel crashed. */
    public List<Program> suspects(List<Program> programs, Set<? extends String> counters) {
        List<Program> suspects = new ArrayList<>();
        Usage before = reference(undoing(programs.get(0).setup()));
        reset(programs.get(0).setup());
        for (Program program : programs) {
            Reading reading = next(program, false).crashed() ? null : settled(program.setup());
            if (reading == null || reading.crash() != null) {
                suspects.add(program);
                break;
            }
            if (!Collections.disjoint(reading.usage().growthSince(before).keySet(), counters)) {
                suspects.add(program);
            }
            before = reading.usage();
        }
        return suspects;
    }

    /** Repeats the programs for as long as a {@code doubted} leak counter keeps growing, and keeps the least growth. */
    private Reading growth(List<Program> programs, int readings, Predicate<String> doubted) {
        Call last = programs.get(programs.size() - 1).setup();
        // The first use of zswap creates its pool.
        Call plain = undoing(last).with(Arg.ZSWAP, programs.stream().anyMatch(one -> one.uses(Arg.ZSWAP)));
        Reading reading = settled(last);
        if (reading.crash() != null) {
            return reading;
        }
        boolean stateKept = references.containsKey(plain);
        Usage growth = reading.usage().since(reference(plain));
        Map<String, Long> least = growth.counters();
        least.keySet().removeIf(counter -> !LeakCounter.countsWith(counter, last));
        int done = 1;
        for (int n = 2; n <= readings && least.keySet().stream().anyMatch(doubted); n++) {
            if (n == 2) {
                if (!stateKept) {
                    again(programs);
                }
                // The first reading allocates too, such as the inodes of its files.
                reading = settled(last);
            }
            Usage before = reading.usage();
            Reading crashed = reading.crash() == null ? null : reading;
            for (int i = 0; i < (n <= BATCH_READINGS ? 1 : RUNS_PER_LATE_READING) && crashed == null; i++) {
                crashed = repeat(programs, done++);
            }
            reading = crashed == null ? settled(last) : crashed;
            if (reading.crash() != null) {
                return reading;
            }
            Map<String, Long> more = reading.usage().growthSince(before);
            least.keySet().retainAll(more.keySet());
            least.replaceAll((counter, amount) -> Math.min(amount, more.getOrDefault(counter, amount)));
        }
        return new Reading(growth, null);
    }

    /** Runs programs from the initial state. Null unless they crash. */
    private @Nullable Reading start(List<Program> programs) {
        reset(programs.get(0).setup());
        return repeat(programs, 0);
    }

    /** Runs programs that have run so many times before. Null unless they crash. */
    private @Nullable Reading repeat(List<Program> programs, int times) {
        List<Program> ran = new ArrayList<>();
        Collections.nCopies(times, programs).forEach(ran::addAll);
        for (Program program : programs) {
            ran.add(program);
            Outcome outcome = next(program, false);
            if (outcome.crashed()) {
                return new Reading(Usage.NONE, outcome.failure(), ran);
            }
        }
        return null;
    }

    /** Whether this is needed depends on earlier work, so it must not count towards a budget or the coverage. */
    private Reading again(List<Program> programs) {
        long before = cost;
        BitSet ran = (BitSet) coverage.clone();
        Reading crashed = start(programs);
        Reading reading =
                crashed == null ? settled(programs.get(programs.size() - 1).setup()) : crashed;
        cost = before;
        coverage.and(ran);
        return reading;
    }

    List<Failure> leaks(Map<String, Long> growth) {
        int pageSize = vm().pageSize();
        return LeakCounter.all(pageSize).stream()
                .filter(counter -> growth.containsKey(counter.name()))
                .map(counter -> {
                    long amount = growth.getOrDefault(counter.name(), 0L);
                    String message = "each run leaves " + counter.more(amount, pageSize);
                    return new Failure(Failure.Kind.LEAK, counter.name(), 0, message, "", null, amount);
                })
                .toList();
    }

    /** The leak counters with no program: after a setup alone. */
    private Usage reference(Call plain) {
        Usage usage = references.get(plain);
        if (usage == null) {
            Reading reading = again(List.of(new Program(plain, List.of())));
            Failure crash = reading.crash();
            if (crash != null) {
                throw new Crash(crash);
            }
            usage = reading.usage();
            references.put(plain, usage);
        }
        return usage;
    }

    /** Goes on from the present state. A plain setup runs first, to undo what the last program has set. */
    private Reading settled(Call last) {
        cost += READING_COST;
        Outcome undone = next(new Program(undoing(last), List.of()), false);
        Failure crash = undone.crashed() ? undone.failure() : settle();
        return new Reading(crash == null ? Usage.read(vm()) : Usage.NONE, crash);
    }

    /** It keeps the swap device, since a swapoff would free leaked tags. */
    private static Call undoing(Call setup) {
        return bootSettings(setup).with(Arg.SWAP, setup.get(Arg.SWAP));
    }

    private @Nullable Failure settle() {
        Trace trace = vm().settle();
        return crash(trace, 0, Monitoring.of(List.of(), trace));
    }

    private @Nullable Failure crash(Trace trace, int call, Monitoring monitoring) {
        trace.addCoverageTo(coverage);
        Failure crash = Crashes.find(trace, call, stack -> symbols().stack(stack));
        List<Breach> breaches = monitoring.rules().breaches();
        return crash != null || breaches.isEmpty()
                ? crash
                : BreachReport.of(breaches.get(0), trace.mmu()::origin, symbols());
    }

    /** Reads a file in the initial state. Whatever the kernel reports meanwhile is a {@link Crash}. */
    public Trace read(String path) {
        reset(PLAIN);
        Trace trace = vm().read(path);
        Failure crash = crash(trace, 0, Monitoring.of(List.of(), trace));
        if (crash != null) {
            throw new Crash(crash);
        }
        return trace;
    }

    /** In the order of their instructions. It may reset the VM. */
    public List<KernelFunction> functions() {
        return symbols().functions();
    }

    /** It may leave the VM in another state, so it is only for failures that count as a crash. */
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
