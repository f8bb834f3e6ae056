package dev.pagetwin.checker.run;

import dev.pagetwin.checker.kernel.fuzz.Bug;
import dev.pagetwin.checker.kernel.fuzz.Campaign;
import dev.pagetwin.checker.kernel.fuzz.Capabilities;
import dev.pagetwin.checker.kernel.fuzz.Feature;
import dev.pagetwin.checker.kernel.fuzz.Finding;
import dev.pagetwin.checker.kernel.fuzz.Search;
import dev.pagetwin.checker.kernel.fuzz.Statistics;
import dev.pagetwin.checker.report.Wrap;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.RunResult;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Collects the results of a run on a kernel, and says what was tested and what was not. */
final class KernelSummary {
    static final String NO_SLABS = "needs CONFIG_SLUB_DEBUG, and no KASAN";

    private static final int WIDTH = 78;
    private static final int SKIPS_SHOWN = 5;
    private static final int KNOWN_SHOWN = 3;

    /** Fewer judged calls say nothing about a kernel. */
    private static final int MIN_CALLS = 100;

    private final boolean verbose;
    private final List<TestResult> tests = new ArrayList<>();
    private final List<String> lines = new ArrayList<>();

    KernelSummary(boolean verbose) {
        this.verbose = verbose;
    }

    RunResult result() {
        return new RunResult(tests, lines);
    }

    void add(TestResult test) {
        tests.add(test);
    }

    void line(String label, String text) {
        lines.addAll(Wrap.words(String.format(Locale.ROOT, "%-10s", label), Output.oneLine(text), WIDTH));
    }

    private void counts(String label, String format, Object... values) {
        line(label, String.format(Locale.ROOT, format, values));
    }

    void problem(Path file, String text) {
        lines.add(Output.oneLine(file + ": " + text));
    }

    void unshrunk(Path file) {
        lines.add("a failure was not shrunk; written to " + file);
    }

    void written(Path file, boolean withheld) {
        lines.add("written to " + file);
        if (withheld) {
            KernelFailures.ADVICE.lines().forEach(lines::add);
        }
    }

    /** Names the kernel. Without swap or MTE the run is INCONCLUSIVE. */
    boolean testable(Capabilities kernel) {
        counts("kernel", "Linux %s under QEMU, %d KB pages", kernel.release(), kernel.pageSize() / 1024);
        boolean swaps = Stream.of(Feature.ZRAM, Feature.BRD, Feature.LOOP).anyMatch(kernel::has);
        if (swaps && kernel.has(Feature.MTE)) {
            return true;
        }
        add(TestResult.of(
                "kernel",
                Verdict.INCONCLUSIVE,
                swaps
                        ? "the kernel has no MTE (see setup --kconfig)"
                        : "the kernel cannot swap to zram, brd or loop (see --modules and setup --kconfig)"));
        return false;
    }

    void replayed(List<TestResult> results) {
        Map<Verdict, Integer> verdicts = new EnumMap<>(Verdict.class);
        results.forEach(test -> verdicts.merge(test.verdict(), 1, Integer::sum));
        line(
                "replayed",
                results.size() + " counterexamples"
                        + verdicts.entrySet().stream()
                                .map(entry -> ", " + entry.getValue() + " " + entry.getKey())
                                .collect(Collectors.joining()));
        if (verbose) {
            results.stream().filter(test -> test.verdict() == Verdict.SKIP).forEach(this::reason);
        }
    }

    /** Failures of the base on programs that the patched kernel passes. */
    void fixed(List<Finding> findings) {
        List<String> names = findings.stream()
                .map(finding -> finding.failure().sensitive()
                        ? finding.failure().title()
                        : finding.signature().toString())
                .distinct()
                .toList();
        names.forEach(name -> add(TestResult.of("fixed: " + name, Verdict.PASS, "fails only without the patch")));
        if (!names.isEmpty()) {
            line("fixed", names.get(0) + (names.size() > 1 ? "; and " + (names.size() - 1) + " more, see --json" : ""));
        }
    }

    void searched(Campaign campaign, Search.Result search) {
        Statistics done = search.statistics();
        long abandoned = done.group("abandoned ").values().stream()
                .mapToLong(Long::longValue)
                .sum();
        counts(
                "searched",
                "%,d calls of %d kinds, %,d programs (%,d abandoned), seed %d",
                done.get("calls"),
                done.group("call ").size(),
                done.get("programs"),
                abandoned,
                campaign.seed());
        counts(
                "pages",
                "%,d swapped out, %,d in, %,d to zswap, %,d migrated",
                done.get("vmstat pswpout"),
                done.get("vmstat pswpin"),
                done.get("vmstat zswpout"),
                done.get("vmstat pgmigrate_success"));
        counts(
                "stress",
                "%,d races (%,d on two CPUs), %,d injected failures",
                done.get("races"),
                done.get("races on two CPUs"),
                done.get("injected failures"));
        counts(
                "checks",
                "%,d of results, %,d for leaks, %,d of contpte blocks",
                done.get("calls") - done.get("calls unchecked"),
                done.get("leak checks"),
                done.get("contpte checks"));
        List<String> known = search.bugs().stream()
                .filter(Bug::known)
                .map(bug -> bug.signature().title())
                .distinct()
                .toList();
        if (!known.isEmpty()) {
            line("known", first(verbose ? known.size() : KNOWN_SHOWN, known));
        }
        skipped(skips(campaign.kernel(), done));
        if (verbose) {
            done.group("").forEach((name, count) -> lines.add(String.format(Locale.ROOT, "%,12d  %s", count, name)));
        }
        if (search.errors().isEmpty() && search.bugs().stream().allMatch(Bug::known)) {
            String judged = done.get("calls") + " calls judged, " + abandoned + " of " + done.get("programs")
                    + " programs abandoned";
            add(
                    done.get("calls") < MIN_CALLS || 2 * abandoned > done.get("programs")
                            ? TestResult.of("search", Verdict.INCONCLUSIVE, "only " + judged)
                            : TestResult.of("search", Verdict.PASS, judged));
        }
    }

    private static List<TestResult> skips(Capabilities kernel, Statistics done) {
        Map<String, String> reasons = new LinkedHashMap<>();
        if (!kernel.countsSlabs()) {
            reasons.put("leaks of saved tags", NO_SLABS);
        }
        kernel.missing().forEach((feature, reason) -> reasons.put(feature.text(), reason));
        String unreached = "not reached within the budget";
        for (String device : Arg.SWAP.words()) {
            if (done.get("swap " + device) == 0 && kernel.lacks(Program.parse("setup swap=" + device)) == null) {
                reasons.put("swap=" + device, unreached);
            }
        }
        if (done.get("races on two CPUs") == 0) {
            reasons.putIfAbsent(Feature.TWO_CPUS.text(), unreached);
        }
        done.group("muted ").keySet().forEach(title -> reasons.put(title, "a known leak hid it for part of the run"));
        if (done.get("boots without zswap") == 0) {
            reasons.put("a boot without zswap", unreached);
        }
        if (done.get("boots with zswap") == 0 || done.get("vmstat zswpout") == 0) {
            reasons.putIfAbsent(Feature.ZSWAP.text(), unreached);
        }
        return reasons.entrySet().stream()
                .map(entry -> TestResult.of(entry.getKey(), Verdict.SKIP, entry.getValue()))
                .toList();
    }

    private void skipped(List<TestResult> skips) {
        tests.addAll(skips);
        if (verbose || skips.size() <= 3) {
            skips.forEach(this::reason);
            return;
        }
        line(
                "SKIP",
                first(SKIPS_SHOWN, skips.stream().map(TestResult::name).toList()) + "; --verbose gives the reasons");
    }

    private static String first(int count, List<String> names) {
        return names.stream().limit(count).collect(Collectors.joining(", "))
                + (names.size() > count ? " and " + (names.size() - count) + " more" : "");
    }

    private void reason(TestResult skip) {
        line("SKIP", skip.name() + ": " + skip.message());
    }
}
