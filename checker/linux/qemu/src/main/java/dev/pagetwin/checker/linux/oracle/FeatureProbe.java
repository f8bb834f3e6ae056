package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Capabilities.Reason;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.MemoryOptions;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Finds out which optional features a kernel has, by running their probes. */
public final class FeatureProbe {
    private static final Call DEFAULT_SETUP = Call.of(CallType.SETUP);

    /** The largest PMD-sized page that the guest has room for. */
    private static final int MAX_HUGE_PAGE_BYTES = 32 << 20;

    /** A kernel that lacks a feature, rather than forbids it, returns EINVAL, ENOSYS or the like. */
    private static final Set<String> FORBIDDING_ERRORS = Set.of("EPERM", "EACCES", "EBUSY");

    private record Probed(Capabilities features, long cost, BitSet coverage) {}

    private FeatureProbe() {}

    /**
     * The runner's cost and coverage steer the search, so the probes add to both even if their result is cached.
     *
     * @throws Runner.Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public static Capabilities features(Runner runner) {
        runner.reset(DEFAULT_SETUP);
        Probed probed = runner.image().cachedPerKernel(Probed.class, () -> probeAndMeasure(runner));
        runner.addCachedWork(probed.cost(), probed.coverage());
        return probed.features();
    }

    private static Probed probeAndMeasure(Runner runner) {
        return runner.withoutAccounting(() -> {
            // In here, the runner's cost and coverage start from zero.
            Capabilities features = probeAll(runner);
            return new Probed(
                    features, runner.cost(), (BitSet) runner.coverage().clone());
        });
    }

    private static Capabilities probeAll(Runner runner) {
        Vm vm = runner.vm();
        String release = vm.read("/proc/sys/kernel/osrelease").allText().strip();
        boolean countsSlabsExactly =
                vm.read(LeakCounter.RED_ZONE_FILE).allText().startsWith("1");
        int pageSize = vm.pageSize();
        Map<Feature, Reason> missing = new TreeMap<>();
        for (Feature feature : CallTable.features()) {
            // A probe may depend on earlier results, such as a swap device that works.
            Capabilities knownSoFar = new Capabilities(release, pageSize, missing, countsSlabsExactly);
            Reason reason = whyMissing(knownSoFar, feature, runner);
            if (reason != null) {
                missing.put(feature, reason);
            }
        }
        return new Capabilities(release, pageSize, missing, countsSlabsExactly);
    }

    public static List<Program> programs(Capabilities kernel) {
        return CallTable.features().stream()
                .filter(kernel::has)
                .map(feature -> probeProgram(kernel, feature))
                .filter(program -> !program.calls().isEmpty())
                .toList();
    }

    /**
     * Stricter than {@link #features}, which counts a feature as present even if its probe hits a bug.
     *
     * @throws Runner.Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public static boolean probeCompletes(Runner runner, Capabilities kernel, Feature feature) {
        return runner.run(probeProgram(kernel, feature)).isCompleted();
    }

    private static Program probeProgram(Capabilities kernel, Feature feature) {
        Program probe = Program.parse(kernel.resolve(feature.probe()));
        return feature.probe().contains("swap=")
                ? probe
                : new Program(probe.setup().with(Arg.SWAP, kernel.anySwapDevice()), probe.calls());
    }

    private static @Nullable Reason whyMissing(Capabilities kernel, Feature feature, Runner runner) {
        if (feature == Feature.TWO_CPUS) {
            String obstacle = runner.image().whyOnlyOneCpu();
            return obstacle == null ? null : Reason.unavailable(obstacle);
        }
        if (feature == Feature.GIGANTIC) {
            return whyNoGiganticPages(kernel);
        }
        if (feature == Feature.HIBERNATION) {
            return whyNoHibernation(kernel, runner);
        }
        long pmdSize = (long) kernel.pageSize() << kernel.pmdOrder();
        long pmdMegabytes = pmdSize >> 20;
        if (usesPmdSizedPage(feature) && pmdSize > MAX_HUGE_PAGE_BYTES) {
            return Reason.unavailable("pages of " + pmdMegabytes + " MB are too large for pagetwin's guest");
        }
        Program probe = probeProgram(kernel, feature);
        if (!kernel.fitsDisk(probe.setup())) {
            return Reason.unavailable(
                    "a file of " + pmdMegabytes + " MB is too large for the disk of pagetwin's guest");
        }
        return whyProbeFails(probe, feature.counter(), runner);
    }

    private static boolean usesPmdSizedPage(Feature feature) {
        return feature.probe().contains("PMD");
    }

    /**
     * A bug must not pass for a missing feature, or the search would avoid it. So a crash, or an early end without a
     * refusal or an error of the executor, counts as present, which is null.
     */
    private static @Nullable Reason whyProbeFails(Program probe, String counter, Runner runner) {
        runner.reset(probe.setup());
        String counterBefore = vmstatLine(runner, counter);
        Outcome outcome = runner.runNext(probe, /* profile= */ false);

        Reason refusal = firstRefusal(probe, outcome.trace());
        if (refusal != null) {
            return refusal;
        }
        String whyAbandoned = outcome.whyAbandoned();
        if (whyAbandoned != null) {
            boolean hasExecutorFailed = !outcome.trace().executorErrors().isEmpty();
            return hasExecutorFailed ? new Reason(whyAbandoned, Reason.Cause.UNFINISHED) : null;
        }
        boolean canCompareCounter = !outcome.hasCrashed() && !counterBefore.isEmpty();
        boolean hasNoEffect = canCompareCounter && counterBefore.equals(vmstatLine(runner, counter));
        return hasNoEffect ? new Reason(counter + " does not rise", Reason.Cause.NO_EFFECT) : null;
    }

    private static @Nullable Reason firstRefusal(Program probe, Trace trace) {
        Reason refusal = whyRefused(probe.setup(), trace.completion(0));
        for (int i = 0; refusal == null && i < probe.calls().size(); i++) {
            refusal = whyRefused(probe.calls().get(i), trace.completion(i + 1));
        }
        return refusal;
    }

    private static @Nullable Reason whyRefused(Call call, Trace.@Nullable Completion completion) {
        if (completion == null) {
            return null;
        }
        Observation seen = completion.seen();
        // The executor reports a missing /proc/PID/fail-nth as an ENOENT from the call itself.
        if (call.has(Arg.FAIL_NTH) && seen.result() == Errno.resultOfName("ENOENT")) {
            return Reason.unavailable("no /proc/PID/fail-nth, which needs CONFIG_FAULT_INJECTION");
        }
        CallType type = call.type();
        if (seen.result() < 0) {
            String error = Errno.text(seen.result());
            Reason.Cause cause = meansForbidden(type, error) ? Reason.Cause.FORBIDDEN : Reason.Cause.UNAVAILABLE;
            return new Reason(type.text() + " returns " + error, cause);
        }
        if (seen.pages().stream().anyMatch(page -> page.fault() == Observation.Fault.ERROR)) {
            return Reason.unavailable(type.text() + " fails");
        }
        return null;
    }

    private static boolean meansForbidden(CallType type, String error) {
        if (type.mayReturnError()) {
            // The specification lets this call fail at any time, so its error proves nothing.
            return false;
        }
        if (type == CallType.SETUP) {
            // The setup makes many system calls, and its error does not say which of them has failed.
            return false;
        }
        return FORBIDDING_ERRORS.contains(error);
    }

    private static @Nullable Reason whyNoGiganticPages(Capabilities kernel) {
        int giganticOrder = kernel.pmdOrder() + kernel.contOrder();
        if (giganticOrder > Arg.HUGETLB.max()) {
            return Reason.unavailable("too large for pagetwin's guest");
        }
        return kernel.has(Feature.PMD_HUGETLB) ? null : Reason.unavailable("no hugetlb");
    }

    private static @Nullable Reason whyNoHibernation(Capabilities kernel, Runner runner) {
        runner.reset(DEFAULT_SETUP);
        if (!runner.vm().read("/sys/power/disk").allText().contains("test_resume")) {
            return Reason.unavailable("/sys/power/disk does not offer test_resume");
        }
        // Real hardware loses its tags in hibernation, but QEMU keeps them, so our plugin clears them. That would also
        // wipe KASAN's tags.
        if (MemoryOptions.checksKernelTags(runner.vm())) {
            return Reason.unavailable("pagetwin would clear KASAN's tags too");
        }
        if (!kernel.has(Feature.BRD)) {
            return Reason.unavailable("no brd for its image");
        }
        boolean hasSnapshots = runner.vm().whyNoSnapshots() == null;
        return hasSnapshots ? null : Reason.unavailable("needs snapshots");
    }

    private static String vmstatLine(Runner runner, String counter) {
        if (counter.isEmpty()) {
            return "";
        }
        // Reading this file folds the per-CPU counts into /proc/vmstat.
        runner.vm().read("/proc/sys/vm/stat_refresh");
        String vmstat = runner.vm().read("/proc/vmstat").allText();
        return vmstat.lines().filter(line -> line.startsWith(counter + " ")).collect(Collectors.joining());
    }
}
