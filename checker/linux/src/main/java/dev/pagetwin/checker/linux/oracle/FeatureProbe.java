package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.calls.CallTable;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.calls.Capabilities.Reason;
import dev.pagetwin.checker.linux.calls.Feature;
import dev.pagetwin.checker.linux.observe.LeakCounter;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.checker.linux.vm.Vm;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Errno;
import dev.pagetwin.spec.syscall.Observation;
import dev.pagetwin.spec.syscall.Program;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Finds out what a kernel can do. */
public final class FeatureProbe {
    private static final Call PLAIN = Call.of(CallType.SETUP);
    private static final int MAX_HUGE_PAGE = 32 << 20;

    private FeatureProbe() {}

    /** Tries every feature, each from the initial state. */
    public static Capabilities features(Runner runner) {
        return features(runner, any -> true);
    }

    /** Tries some features, and takes the others to work. Every probe needs to know a swap device. */
    public static Capabilities features(Runner runner, Predicate<Feature> doubted) {
        runner.reset(PLAIN);
        Vm vm = runner.vm();
        String release = vm.read("/proc/sys/kernel/osrelease").text().strip();
        boolean countsSlabs = vm.read(LeakCounter.SLAB_DEBUGGING).text().startsWith("1");
        Capabilities found = new Capabilities(release, vm.pageSize(), new TreeMap<>(), countsSlabs);
        for (Feature feature : CallTable.features()) {
            Reason reason = doubted.test(feature) || feature == Feature.ZRAM || feature == Feature.BRD
                    ? refusal(found, feature, runner)
                    : null;
            if (reason != null) {
                found.missing().put(feature, reason);
            }
        }
        return found;
    }

    /** The probes that work on a kernel. Together they use each of its features. */
    public static List<Program> programs(Capabilities kernel) {
        return CallTable.features().stream()
                .filter(kernel::has)
                .map(feature -> program(kernel, feature))
                .filter(program -> !program.calls().isEmpty())
                .toList();
    }

    private static Program program(Capabilities kernel, Feature feature) {
        Program probe = Program.parse(kernel.resolve(feature.probe()));
        return feature.probe().contains("swap=")
                ? probe
                : new Program(probe.setup().with(Arg.SWAP, kernel.anySwapDevice()), probe.calls());
    }

    private static @Nullable Reason refusal(Capabilities found, Feature feature, Runner runner) {
        if (feature == Feature.TWO_CPUS || feature == Feature.HIBERNATION || feature == Feature.GIGANTIC) {
            String why =
                    feature == Feature.TWO_CPUS ? runner.image().oneCpuBecause() : noSlowPath(found, feature, runner);
            return why == null ? null : Reason.unavailable(why);
        }
        long pmdSize = (long) found.pageSize() << found.pmdOrder();
        if (feature.probe().contains("PMD") && pmdSize > MAX_HUGE_PAGE) {
            return Reason.unavailable("pages of " + (pmdSize >> 20) + " MB are too large for pagetwin's guest");
        }
        Program probe = program(found, feature);
        Call setup = probe.setup();
        if (!found.fitsDisk(setup)) {
            return Reason.unavailable(
                    "a file of " + (pmdSize >> 20) + " MB is too large for the disk of pagetwin's guest");
        }
        runner.reset(setup);
        String before = counter(runner, feature.counter());
        Outcome outcome = runner.next(probe, false);
        Trace trace = outcome.trace();
        // A probe that crashes the kernel has found the feature; the search will report the crash.
        for (int i = 0; i <= probe.calls().size(); i++) {
            Trace.Completion completion = trace.completion(i);
            String name = (i == 0 ? setup : probe.calls().get(i - 1)).type().text();
            if (completion != null && completion.seen().result() < 0) {
                return Reason.unavailable(
                        name + " returns " + Errno.text(completion.seen().result()));
            }
            if (completion != null
                    && completion.seen().pages().stream().anyMatch(page -> page.fault() == Observation.Fault.ERROR)) {
                return Reason.unavailable(name + " fails");
            }
        }
        return !outcome.crashed() && !before.isEmpty() && before.equals(counter(runner, feature.counter()))
                ? new Reason(feature.counter() + " does not rise", true)
                : null;
    }

    private static @Nullable String noSlowPath(Capabilities found, Feature feature, Runner runner) {
        runner.reset(PLAIN);
        if (feature == Feature.GIGANTIC) {
            return found.pmdOrder() + found.contOrder() > Arg.HUGETLB.max()
                    ? "too large for pagetwin's guest"
                    : found.has(Feature.PMD_HUGETLB) ? null : "no hugetlb";
        }
        if (!runner.vm().read("/sys/power/disk").text().contains("test_resume")) {
            return "/sys/power/disk does not offer test_resume";
        }
        return !found.has(Feature.BRD)
                ? "no brd for its image"
                : runner.vm().slowBecause() == null ? null : "needs snapshots";
    }

    /** The line of {@code /proc/vmstat}; empty if there is none. */
    private static String counter(Runner runner, String event) {
        if (event.isEmpty()) {
            return "";
        }
        // Reading this file adds up what the CPUs have counted in batches.
        runner.vm().read("/proc/sys/vm/stat_refresh");
        String vmstat = runner.vm().read("/proc/vmstat").text();
        return vmstat.lines().filter(line -> line.startsWith(event + " ")).collect(Collectors.joining());
    }
}
