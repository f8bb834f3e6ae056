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
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds out which optional features a kernel has, so that test programs use only what the kernel supports.
 *
 * <p>Each {@link Feature} has a <i>probe</i>: a short program that uses it. The feature counts as present unless a call
 * of the probe is refused, or the probe fails to raise the feature's counter in {@code /proc/vmstat}. A few features
 * are decided from the guest's configuration instead.
 */
public final class FeatureProbe {
    /** A setup is the first line of a program, and holds its settings. This setup leaves all at their defaults. */
    private static final Call DEFAULT_SETUP = Call.of(CallType.SETUP);

    /** The largest PMD-sized page that the guest has room for, in bytes. */
    private static final int MAX_HUGE_PAGE_BYTES = 32 << 20;

    /**
     * The errors of a kernel that has a feature, but forbids its use. A kernel that lacks a feature returns EINVAL,
     * ENOSYS or the like.
     */
    private static final Set<String> FORBIDDING_ERRORS = Set.of("EPERM", "EACCES", "EBUSY");

    /** The features found, the work that the probes took, and the kernel instructions that they ran. */
    private record Probed(Capabilities features, long cost, BitSet coverage) {}

    private FeatureProbe() {}

    /**
     * Probes every feature, each in a freshly reset VM. The result is cached with the kernel image.
     *
     * <p>The runner's cost and coverage steer the search for bugs. So the probes add to both even if their result comes
     * from the cache. Otherwise the cache would change the course of the search.
     *
     * @throws Runner.Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public static Capabilities features(Runner runner) {
        runner.reset(DEFAULT_SETUP);
        // The probes must not add to the cost and coverage here, since addCachedWork() adds them below.
        Supplier<Probed> probeWithoutAccounting = () -> runner.withoutAccounting(() -> probeAll(runner));
        Probed probed = runner.image().cachedPerKernel(Probed.class, probeWithoutAccounting);
        runner.addCachedWork(probed.cost(), probed.coverage());
        return probed.features();
    }

    private static Probed probeAll(Runner runner) {
        Vm vm = runner.vm();
        String release = vm.read("/proc/sys/kernel/osrelease").allText().strip();
        boolean countsSlabsExactly = vm.read(LeakCounter.RED_ZONE_FILE).allText().startsWith("1");
        // The loop below fills in the missing features.
        Capabilities found =
                new Capabilities(release, vm.pageSize(), /* missing= */ new TreeMap<>(), countsSlabsExactly);
        for (Feature feature : CallTable.features()) {
            Reason reason = whyMissing(found, feature, runner);
            if (reason != null) {
                found.missing().put(feature, reason);
            }
        }
        return new Probed(found, runner.cost(), (BitSet) runner.coverage().clone());
    }

    /** The probes that work on a kernel. Together they use each of its features. */
    public static List<Program> programs(Capabilities kernel) {
        return CallTable.features().stream()
                .filter(kernel::has)
                .map(feature -> probeProgram(kernel, feature))
                .filter(program -> !program.calls().isEmpty())
                .toList();
    }

    /**
     * Whether the probe of a feature runs to its end and passes. This is stricter than {@link #features}, which counts
     * a feature as present even if its probe hits a bug.
     *
     * @throws Runner.Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public static boolean probeCompletes(Runner runner, Capabilities kernel, Feature feature) {
        return runner.run(probeProgram(kernel, feature)).isCompleted();
    }

    /**
     * Returns the probe of a feature. If the probe names no swap device, a working swap device is added to its setup.
     */
    private static Program probeProgram(Capabilities kernel, Feature feature) {
        // resolve() replaces placeholders, such as PMD for the folio order of a PMD mapping, by this kernel's values.
        Program probe = Program.parse(kernel.resolve(feature.probe()));
        return feature.probe().contains("swap=")
                ? probe
                : new Program(probe.setup().with(Arg.SWAP, kernel.anySwapDevice()), probe.calls());
    }

    /**
     * Returns why the kernel lacks a feature, or null if the feature is present. {@code found} holds the results of the
     * earlier probes.
     */
    private static @Nullable Reason whyMissing(Capabilities found, Feature feature, Runner runner) {
        if (feature == Feature.TWO_CPUS) {
            String obstacle = runner.image().whyOnlyOneCpu();
            return obstacle == null ? null : Reason.unavailable(obstacle);
        }
        if (feature == Feature.GIGANTIC) {
            return whyNoGiganticPages(found);
        }
        if (feature == Feature.HIBERNATION) {
            return whyNoHibernation(found, runner);
        }
        long pmdSize = (long) found.pageSize() << found.pmdOrder();
        long pmdMegabytes = pmdSize >> 20;
        boolean usesPmdSizedPage = feature.probe().contains("PMD");
        if (usesPmdSizedPage && pmdSize > MAX_HUGE_PAGE_BYTES) {
            return Reason.unavailable("pages of " + pmdMegabytes + " MB are too large for pagetwin's guest");
        }
        Program probe = probeProgram(found, feature);
        if (!found.fitsDisk(probe.setup())) {
            return Reason.unavailable(
                    "a file of " + pmdMegabytes + " MB is too large for the disk of pagetwin's guest");
        }
        return whyProbeFails(probe, feature.counter(), runner);
    }

    /**
     * Runs a probe, and returns why its feature is missing, or null if the feature is present.
     *
     * @param event the counter in {@code /proc/vmstat} that the probe must raise; empty if there is none
     */
    private static @Nullable Reason whyProbeFails(Program probe, String event, Runner runner) {
        runner.reset(probe.setup());
        String counterLineBefore = vmstatLine(runner, event);
        Outcome outcome = runner.runNext(probe, /* profile= */ false);
        // Call 0 is the setup, which applies the settings.
        for (int number = 0; number <= probe.calls().size(); number++) {
            Trace.Completion completion = outcome.trace().completion(number);
            Call call = number == 0 ? probe.setup() : probe.calls().get(number - 1);
            if (completion == null) {
                continue;
            }
            // Our program in the guest reports a missing /proc/PID/fail-nth as an ENOENT from the call itself.
            if (call.has(Arg.FAIL_NTH) && completion.seen().result() == Errno.resultOfName("ENOENT")) {
                return Reason.unavailable("no /proc/PID/fail-nth, which needs CONFIG_FAULT_INJECTION");
            }
            Reason refusal = whyRefused(call.type(), completion.seen());
            if (refusal != null) {
                return refusal;
            }
        }
        String abandoned = outcome.whyAbandoned();
        if (abandoned != null) {
            // The probe has ended early. If the executor (our program in the guest) has reported an error, the feature
            // counts as missing. Otherwise it counts as present, and the search will report that programs end early.
            return outcome.trace().executorErrors().isEmpty() ? null : new Reason(abandoned, Reason.Cause.UNFINISHED);
        }
        // A probe that crashes the kernel has found the feature; the search will report the crash.
        boolean canCompareCounter = !outcome.hasCrashed() && !counterLineBefore.isEmpty();
        if (canCompareCounter && counterLineBefore.equals(vmstatLine(runner, event))) {
            return new Reason(event + " does not rise", Reason.Cause.NO_EFFECT);
        }
        return null;
    }

    /** Returns how a call has failed, or null if it has succeeded. */
    static @Nullable Reason whyRefused(CallType type, Observation seen) {
        if (seen.result() < 0) {
            String error = Errno.text(seen.result());
            // EPERM and the like show that a feature is forbidden, except in two cases. The specification lets some
            // types of call fail at any time. And the setup gets such an error when it writes to a missing file.
            boolean hasOtherExplanation = type.mayReturnError() || type == CallType.SETUP;
            boolean forbidden = FORBIDDING_ERRORS.contains(error) && !hasOtherExplanation;
            return new Reason(
                    type.text() + " returns " + error, forbidden ? Reason.Cause.FORBIDDEN : Reason.Cause.UNAVAILABLE);
        }
        if (seen.pages().stream().anyMatch(page -> page.fault() == Observation.Fault.ERROR)) {
            return Reason.unavailable(type.text() + " fails");
        }
        return null;
    }

    /** Returns why hugetlb pages that span several contiguous PMDs cannot be tested, or null if they can. */
    private static @Nullable Reason whyNoGiganticPages(Capabilities found) {
        int giganticOrder = found.pmdOrder() + found.contOrder();
        if (giganticOrder > Arg.HUGETLB.max()) {
            return Reason.unavailable("too large for pagetwin's guest");
        }
        return found.has(Feature.PMD_HUGETLB) ? null : Reason.unavailable("no hugetlb");
    }

    /** Returns why hibernation cannot be tested, or null if it can. */
    private static @Nullable Reason whyNoHibernation(Capabilities found, Runner runner) {
        runner.reset(DEFAULT_SETUP);
        if (!runner.vm().read("/sys/power/disk").allText().contains("test_resume")) {
            return Reason.unavailable("/sys/power/disk does not offer test_resume");
        }
        if (MemoryOptions.checksKernelTags(runner.vm())) {
            return Reason.unavailable("pagetwin would clear KASAN's tags too");
        }
        if (!found.has(Feature.BRD)) {
            return Reason.unavailable("no brd for its image");
        }
        boolean hasSnapshots = runner.vm().whyNoSnapshots() == null;
        return hasSnapshots ? null : Reason.unavailable("needs snapshots");
    }

    /** Returns an event's line of {@code /proc/vmstat}; empty if there is none. */
    private static String vmstatLine(Runner runner, String event) {
        if (event.isEmpty()) {
            return "";
        }
        // Reading this file folds the per-CPU counts into /proc/vmstat.
        runner.vm().read("/proc/sys/vm/stat_refresh");
        String vmstat = runner.vm().read("/proc/vmstat").allText();
        return vmstat.lines().filter(line -> line.startsWith(event + " ")).collect(Collectors.joining());
    }
}
