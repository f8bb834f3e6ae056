package dev.pagetwin.checker.kernel.fuzz;

import dev.pagetwin.checker.kernel.vm.Guest;
import dev.pagetwin.checker.kernel.vm.QemuVersion;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Errno;
import dev.pagetwin.spec.syscall.Observation;
import dev.pagetwin.spec.syscall.Program;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a kernel can be asked to do.
 *
 * @param release as {@code uname -r} prints it
 * @param pageSize in bytes
 * @param missing the features that it lacks, each with the reason
 * @param countsSlabs whether leaks of kmalloc objects, and so of saved tags, can be seen ({@code CONFIG_SLUB_DEBUG})
 */
public record Capabilities(String release, int pageSize, Map<Feature, String> missing, boolean countsSlabs) {
    /** The reason for a feature of which nothing is known. Each further probe would cost a boot. */
    public static final String NOT_PROBED = "not probed, as the kernel keeps crashing";

    /** The end of the reason for a feature whose calls succeed, but raise no counter. */
    public static final String NO_EFFECT = " does not rise";

    private static final int MAX_BOOTS = 4;
    private static final int MAX_HUGE_PAGE = 2 << 20;

    /** Tries every feature. That enables zswap, which the kernel remembers until its next boot. */
    public static Capabilities probe(Runner runner) {
        String release =
                runner.guest().read("/proc/sys/kernel/osrelease").text().strip();
        boolean countsSlabs = runner.guest().read(Gauge.SLAB_DEBUGGING).text().startsWith("1");
        Capabilities found =
                new Capabilities(release, runner.guest().pageSize(), new EnumMap<>(Feature.class), countsSlabs);
        Set<Guest> boots = new HashSet<>();
        for (Feature feature : Feature.values()) {
            boots.add(runner.guest());
            boolean hopeless = boots.size() > MAX_BOOTS && feature.compareTo(Feature.MTE) > 0;
            String reason = hopeless ? NOT_PROBED : found.refusal(feature, runner);
            if (reason != null) {
                found.missing.put(feature, reason);
            }
        }
        return found;
    }

    private @Nullable String refusal(Feature feature, Runner runner) {
        if (feature == Feature.TWO_CPUS) {
            QemuVersion qemu = runner.qemuVersion();
            return qemu.repeatsTwoCpus() ? null : "they may not repeat in QEMU " + qemu + ", only in 10.0 and 10.1";
        }
        long pmdSize = (long) pageSize << pmdOrder();
        if (feature.probe().contains("PMD") && pmdSize > MAX_HUGE_PAGE) {
            return "pages of " + (pmdSize >> 20) + " MB are too large for pagetwin's guest";
        }
        Program probe =
                Program.parse(feature.probe().replace("CONT", "" + contOrder()).replace("PMD", "" + pmdOrder()));
        Call setup = feature.probe().contains("swap=")
                ? probe.setup()
                : probe.setup().with(Arg.SWAP, anySwapDevice());
        String before = counter(runner, feature.event());
        Trace trace = runner.run(new Program(setup, probe.calls())).trace();
        // A probe that crashes the kernel has found the feature; the search will report the crash.
        for (int i = 0; i <= probe.calls().size(); i++) {
            Trace.Completion completion = trace.completion(i);
            String name = (i == 0 ? setup : probe.calls().get(i - 1)).type().text();
            if (completion != null && completion.seen().result() < 0) {
                return name + " returns " + Errno.text(completion.seen().result());
            }
            if (completion != null
                    && completion.seen().pages().stream().anyMatch(page -> page.fault() == Observation.Fault.ERROR)) {
                return name + " fails";
            }
        }
        return !before.isEmpty() && before.equals(counter(runner, feature.event()))
                ? feature.event() + NO_EFFECT
                : null;
    }

    /** The line of {@code /proc/vmstat}; empty if there is none. */
    private static String counter(Runner runner, String event) {
        return event.isEmpty()
                ? ""
                : runner.guest()
                        .read("/proc/vmstat")
                        .text()
                        .lines()
                        .filter(line -> line.startsWith(event + " "))
                        .collect(Collectors.joining());
    }

    /** A value of {@link Arg#SWAP} that works, if any does. */
    public String anySwapDevice() {
        return has(Feature.ZRAM) ? "zram" : has(Feature.BRD) ? "brd" : "loop";
    }

    public boolean has(Feature feature) {
        return !missing.containsKey(feature);
    }

    /** These capabilities with a feature turned off. */
    public Capabilities without(Feature feature, String reason) {
        Map<Feature, String> more = new TreeMap<>(missing);
        more.putIfAbsent(feature, reason);
        return new Capabilities(release, pageSize, more, countsSlabs);
    }

    public int contOrder() {
        return Integer.numberOfTrailingZeros(PageTables.blockPages(pageSize));
    }

    public int pmdOrder() {
        return Integer.numberOfTrailingZeros(pageSize / Long.BYTES);
    }

    /** A missing feature that a call needs, or null. */
    @Nullable
    Feature lacks(Call setup, Call call) {
        Feature.Use use = new Feature.Use(setup, call, pmdOrder());
        for (Feature feature : missing.keySet()) {
            if (feature.neededBy(use)) {
                return feature;
            }
        }
        return null;
    }

    /** A missing feature that a program needs, or null. */
    public @Nullable Feature lacks(Program program) {
        Feature feature = lacks(program.setup(), program.setup());
        for (Call call : program.calls()) {
            feature = feature == null ? lacks(program.setup(), call) : feature;
        }
        return feature;
    }
}
