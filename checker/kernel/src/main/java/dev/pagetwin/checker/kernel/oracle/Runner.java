package dev.pagetwin.checker.kernel.oracle;

import dev.pagetwin.checker.kernel.observe.Gauge;
import dev.pagetwin.checker.kernel.observe.Usage;
import dev.pagetwin.checker.kernel.vm.Guest;
import dev.pagetwin.checker.kernel.vm.QemuVersion;
import dev.pagetwin.checker.kernel.vm.Setting;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Errno;
import dev.pagetwin.spec.syscall.Program;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs programs on a kernel with all oracles, and boots it again after a crash. Not thread-safe. */
public final class Runner implements AutoCloseable {
    /** Caches fill once; a leak grows every time. */
    private static final int LEAK_REPEATS = 6;

    private static final int CACHE_RUNS = 256;
    private static final int CACHE_BUDGET = 8000;

    /** What a boot, a leak check and the start of a program cost, in calls. */
    private static final int BOOT_COST = 2000;

    private static final int SETTLE_COST = 60;
    private static final int START_COST = 5;

    /** The instructions of an average call. */
    private static final int CALL_INSTRUCTIONS = 40_000;

    private final VmConfig plain;
    private VmConfig config;
    private final BitSet coverage = new BitSet();
    private final Set<String> reportedLeaks = new HashSet<>();
    private @Nullable Guest guest;
    private @Nullable String kallsyms;
    /** The gauges, if no program has run since they were read. */
    private @Nullable Usage settled;

    private long cost;

    /** The kernel crashed while it booted, or between programs. */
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

    /** Boots when it is first used. */
    public Runner(VmConfig config) {
        this.plain = config;
        this.config = config;
    }

    /** The kernel instructions that ran so far, boots included. */
    public BitSet coverage() {
        return coverage;
    }

    QemuVersion qemuVersion() {
        return config.host().qemuVersion();
    }

    /** The work done so far, in calls. Unlike time it is the same in every run. */
    public long cost() {
        return cost;
    }

    /**
     * The running guest.
     *
     * @throws Crash if the kernel does not boot cleanly
     */
    public Guest guest() {
        Guest running = guest;
        if (running == null || !running.alive()) {
            close();
            running = Guest.boot(config);
            guest = running;
            settled = null;
            cost += BOOT_COST;
            coverage.or(running.bootTrace().coverage());
            Failure failure = Crashes.find(running.bootTrace(), 0, stack -> Crashes.symbolize(stack, ""));
            if (failure != null) {
                running.close();
                throw new Crash(failure);
            }
        }
        return running;
    }

    /** The settings that this kernel did not take, each with the name of the error. Boots if necessary. */
    public Map<Setting, String> refusedSettings() {
        Map<Setting, String> refused = new LinkedHashMap<>();
        guest().bootTrace()
                .refusedSettings()
                .forEach((index, result) -> refused.put(config.settings().get(index), Errno.text(result)));
        return refused;
    }

    /** Runs a program that the specification defines, with every oracle but that for leaks. */
    public Outcome run(Program program) {
        return run(program, false);
    }

    /** Ends the guest if it was booted with other settings than this setup needs. */
    public void suit(Call setup) {
        VmConfig needed = plain.forSetup(setup);
        if (needed.cpus() != config.cpus() || !needed.parameters().equals(config.parameters())) {
            close();
            config = needed;
        }
    }

    public static long cost(Trace trace) {
        return START_COST + trace.instructions() / CALL_INSTRUCTIONS;
    }

    public Outcome run(Program program, boolean profile) {
        suit(program.setup());
        Guest running = guest();
        Trace trace = running.run(program, profile);
        settled = null;
        cost += cost(trace);
        Outcome outcome = Outcome.judge(program, trace, running.pageSize());
        boolean stopped = !running.alive()
                && outcome.failure() == null
                && outcome.judged() < program.calls().size();
        Failure crash = crash(trace, stopped ? outcome.judged() + 1 : 0);
        Failure earlier = outcome.failure();
        // A wrong observation names its call, and so is closer to the cause than the crash that follows it.
        boolean located = earlier != null && trace.completion(earlier.call()) != null;
        return crash == null
                ? outcome
                : outcome.failing(earlier != null && located ? earlier.followedBy(crash) : crash);
    }

    /** Runs a program with every oracle. It has leaked if the same gauge grows in each of several runs. */
    public Outcome runCheckingLeaks(Program program) {
        Outcome outcome = runCheckingLeaks(program, LEAK_REPEATS);
        Failure leak = outcome.failure();
        if (leak == null || !leak.title().matches("leaked (.* objects|" + Gauge.UNACCOUNTED + ")")) {
            return outcome;
        }
        // A cache of the kernel's may still be filling up.
        long limit = cost + CACHE_BUDGET;
        for (int run = 0; run < CACHE_RUNS && cost < limit; run++) {
            if (run(program).judged() < outcome.judged() || guest == null || !guest.alive()) {
                close();
                return outcome;
            }
        }
        return runCheckingLeaks(program, LEAK_REPEATS);
    }

    public Outcome runCheckingLeaks(Program program, int repeats) {
        suit(program.setup());
        // Leaked tags stop adding up once their swap slots are used again, so start with a fresh swap device.
        resetSwap(program.setup());
        Usage before = usage();
        Map<String, Long> growing = new HashMap<>(before.gauges());
        if (program.uses(Arg.COUNT)) {
            // The stacks of many children take new vmalloc space, whose page tables newer kernels count too.
            growing.keySet().removeAll(Set.of("page tables", Gauge.UNACCOUNTED));
        }
        for (int repeat = 1; ; repeat++) {
            Outcome outcome = run(program);
            if (outcome.failure() != null) {
                return outcome;
            }
            try {
                Map<String, Long> growth = usage().growthSince(before);
                growth.keySet().retainAll(growing.keySet());
                if (growth.isEmpty() || repeat == repeats) {
                    return growth.isEmpty() ? outcome : outcome.failing(leak(growth));
                }
                growing = growth;
                before = usage();
            } catch (Crash crash) {
                return outcome.failing(crash.failure());
            }
        }
    }

    /** Turns the swap device of a setup off and on again. */
    public void resetSwap(Call setup) {
        run(new Program(setup, List.of(setup.as(CallType.SWAPOFF))));
    }

    private Failure leak(Map<String, Long> growth) {
        String gauge = growth.keySet().iterator().next();
        // Four bits for each granule of 16 bytes.
        int tagBytes = guest().pageSize() / 32;
        boolean tags = gauge.equals("kmalloc-" + (tagBytes < 1024 ? tagBytes : tagBytes / 1024 + "k") + " objects");
        return Failure.of(
                Failure.Source.LEAK,
                "leaked " + gauge,
                0,
                "each run leaves " + growth.get(gauge)
                        + Gauge.named(gauge, guest().pageSize())
                                .map(Gauge::unit)
                                .orElse("") + " more " + gauge + (tags ? ", the size of a page's saved tags" : ""));
    }

    /** Stops watching the gauge of a leak, which would otherwise start a search for the culprit at every check. */
    public void reported(Failure leak) {
        reportedLeaks.add(leak.title());
    }

    /** Lets the kernel settle and reads its gauges. May throw {@link Crash}. */
    public Usage usage() {
        Guest running = guest();
        Usage usage = settled;
        if (usage == null) {
            cost += SETTLE_COST;
            checked(running.settle());
            usage = Usage.read(path -> checked(running.read(path)).text(), running.pageSize());
            usage.gauges().keySet().removeIf(gauge -> reportedLeaks.contains("leaked " + gauge));
            settled = usage;
        }
        return usage;
    }

    private Trace checked(Trace trace) {
        Failure crash = crash(trace, 0);
        if (crash != null) {
            throw new Crash(crash);
        }
        return trace;
    }

    private @Nullable Failure crash(Trace trace, int call) {
        coverage.or(trace.coverage());
        Failure crash = Crashes.find(trace, call, this::symbolize);
        if (crash != null) {
            close();
        }
        return crash;
    }

    /** Without KASLR, the next boot has the same addresses as the one that stalled. */
    private String symbolize(long[] stack) {
        cost += 10 * BOOT_COST;
        String symbols = kallsyms == null ? guest().read("/proc/kallsyms").text() : kallsyms;
        kallsyms = symbols;
        return Crashes.symbolize(stack, symbols);
    }

    /** Ends the guest. The next use boots a fresh one. */
    @Override
    public void close() {
        if (guest != null) {
            guest.close();
        }
    }
}
