package dev.pagetwin.checker.linux.run;

import com.google.gson.JsonObject;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.explore.Exploration;
import dev.pagetwin.checker.kernel.oracle.PageTables;
import dev.pagetwin.checker.kernel.oracle.StateChecks;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Judgement;
import dev.pagetwin.checker.kernel.triage.Signature;
import dev.pagetwin.checker.kernel.vm.Layout;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.linux.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.coverage.CoverageReport;
import dev.pagetwin.checker.linux.coverage.Gap;
import dev.pagetwin.checker.linux.html.PatchPage;
import dev.pagetwin.checker.report.Json;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.RunResult;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.checker.text.Phrases;
import dev.pagetwin.spec.monitor.ContpteRule;
import dev.pagetwin.spec.monitor.MmuRule;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Collects the results of a run on a kernel, and says what was tested and what was not. */
final class KernelSummary {
    static final String NO_SLABS = "needs CONFIG_SLUB_DEBUG, and no KASAN";

    static final String SKIPPED = "skipped";

    private static final int MAX_LINES = 12;
    private static final int SKIPS_SHOWN = 5;
    private static final int REASONS_SHOWN = 3;
    private static final int KNOWN_SHOWN = 3;

    /** Fewer judged calls say nothing about a kernel. */
    private static final int MIN_CALLS = 100;

    private final boolean verbose;
    private final List<TestResult> tests = new ArrayList<>();
    private final SummaryRows brief = new SummaryRows();
    private final SummaryRows full = new SummaryRows();
    /** Lines with a path, which must not be wrapped. */
    private final List<String> unwrapped = new ArrayList<>();

    private final Map<String, Long> counters = new LinkedHashMap<>();

    /** Of the breadth-first and the random search together. */
    private final Statistics searches = new Statistics();

    /** What follows the rows: behaviour and cost changes. */
    private final List<String> briefParagraphs = new ArrayList<>();

    private final List<String> fullParagraphs = new ArrayList<>();
    private int paragraphsLeftOut;
    private @Nullable Explored explored;

    /** A breadth-first search, what a pass of it means, and its part of the JSON report. */
    private record Explored(Exploration search, String claim, JsonObject json) {}

    KernelSummary(boolean verbose) {
        this.verbose = verbose;
    }

    List<TestResult> tests() {
        return tests;
    }

    RunResult result() {
        return new RunResult(tests, lines());
    }

    /**
     * The result with a sentence for its last line.
     *
     * @param passed what a pass says about the run; if empty, how many calls were made
     */
    RunResult concluded(List<TestResult> results, RunContext context, String passed) {
        describeMonitors();
        RunResult result = context.baseline().apply(new RunResult(results, lines()));
        if (context.stop().requested()) {
            result = result.interrupted();
        }
        JsonObject json = new JsonObject();
        json.add("summary", Json.strings(fullLines()));
        JsonObject numbers = new JsonObject();
        counters.forEach((name, count) -> numbers.addProperty(name, count));
        json.add("counters", numbers);
        Explored search = explored;
        if (search == null) {
            return new RunResult(result.tests(), result.summary(), sentence(result, passed), json, null);
        }
        json.add("exploration", search.json());
        return new RunResult(
                result.tests(),
                result.summary(),
                sentence(result, search.claim()),
                json,
                page(result, CoverageReport.EMPTY));
    }

    private void describeMonitors() {
        Map<String, Long> checks = searches.group(Statistics.MONITOR);
        if (checks.isEmpty()) {
            return;
        }
        Map<String, Long> invariants = searches.group(Statistics.INVARIANT);
        brief.add(
                "tested",
                checks.size() + " TLB and tag rules"
                        + (invariants.isEmpty() ? "" : ", " + Phrases.count(invariants.size(), "invariant")));
        for (MmuRule rule : MmuRule.values()) {
            counts("monitors", "%,d times %s", checks.getOrDefault(rule.title(), 0L), rule.title());
        }
        searches.group(Statistics.EXEMPTION).forEach((name, count) -> counts("exempted", "%,d times %s", count, name));
        PageTables.CHECKED.forEach(name -> counts("monitors", "%,d times %s", invariants.getOrDefault(name, 0L), name));
        if (searches.get(Statistics.STATES) > 0) {
            counts(
                    "states",
                    "%,d read; left out: %,d not at rest, and those with hugetlb or two CPUs",
                    searches.get(Statistics.STATES),
                    searches.get(Statistics.BUSY_STATES));
            new TreeSet<>(StateChecks.CHECKED.keySet())
                    .forEach(name -> counts("states", "%,d times %s", invariants.getOrDefault(name, 0L), name));
        }
        for (String prefix : List.of(Statistics.MONITOR, Statistics.EXEMPTION, Statistics.INVARIANT)) {
            searches.group(prefix).forEach((name, count) -> counters.put(prefix + name, count));
        }
    }

    /** Renders the HTML report, given its title. */
    UnaryOperator<String> page(RunResult result, CoverageReport coverage) {
        List<String> failures = result.tests().stream()
                .filter(TestResult::isNewFailure)
                .map(test -> test.name() + "\n" + test.text() + "\n" + test.detail())
                .toList();
        Exploration search = explored == null ? null : explored.search();
        return title -> PatchPage.html(title, fullLines(), failures, coverage, search);
    }

    void explored(Exploration search, String claim, JsonObject json) {
        explored = new Explored(search, claim, json);
        searches.add(search.statistics());
    }

    /** Lines below the rows. Unless {@code shown}, they are only for --verbose and the reports. */
    void paragraph(List<String> lines, boolean shown) {
        fullParagraphs.addAll(lines);
        briefParagraphs.addAll(shown ? lines : List.of());
        paragraphsLeftOut += shown ? 0 : 1;
    }

    private String sentence(RunResult result, String passed) {
        return switch (result.verdict()) {
            case FAIL -> {
                List<String> titles = result.tests().stream()
                        .filter(TestResult::isNewFailure)
                        .map(test -> Signature.parse(test.signature()).title())
                        .distinct()
                        .toList();
                yield "found " + Phrases.count(titles.size(), "new failure") + ": " + Phrases.first(1, titles);
            }
            case INCONCLUSIVE, SKIP ->
                result.tests().stream()
                        .filter(test -> test.verdict() == Verdict.INCONCLUSIVE)
                        .map(TestResult::message)
                        .findFirst()
                        .orElse("no test ran");
            case PASS, REPRODUCED ->
                passed.isEmpty()
                        ? "no new failure in " + Phrases.count(counters.getOrDefault("calls", 0L), "call")
                        : passed;
        };
    }

    List<String> fullLines() {
        return Stream.of(full.lines(), unwrapped, fullParagraphs)
                .flatMap(List::stream)
                .toList();
    }

    private List<String> lines() {
        List<String> lines = new ArrayList<>(verbose ? full.lines() : brief.lines(MAX_LINES - unwrapped.size()));
        lines.addAll(unwrapped);
        lines.addAll(verbose ? fullParagraphs : briefParagraphs);
        if (!verbose && paragraphsLeftOut > 0) {
            lines.add("and " + paragraphsLeftOut + " more; --verbose lists every change");
        }
        if (verbose) {
            counters.forEach((name, count) -> lines.add(String.format(Locale.ROOT, "%,12d  %s", count, name)));
        }
        return lines;
    }

    void add(TestResult test) {
        tests.add(test);
    }

    void line(String label, String text) {
        brief.add(label, text);
        full.add(label, text);
    }

    /** A line for --verbose and the reports. */
    void detail(String label, String text) {
        full.add(label, text);
    }

    private void counts(String label, String format, Object... values) {
        detail(label, String.format(Locale.ROOT, format, values));
    }

    /** The text starts with a path. */
    void problem(String text) {
        unwrapped.add(Output.oneLine(text));
    }

    void unshrunk(Path file) {
        unwrapped.add("a failure was not shrunk; written to " + file);
    }

    void written(Path file, boolean withheld) {
        unwrapped.add("written to " + file);
        if (withheld) {
            KernelFailures.ADVICE.lines().forEach(unwrapped::add);
        }
    }

    /** Says which monitors and invariants this guest does not allow. */
    void unmonitored(VmConfig vm) {
        if (!vm.monitored()) {
            line(SKIPPED, "the TLB rules and the invariants, because of " + VmConfig.NO_MONITORS);
        } else if (vm.layout().equals(Layout.NONE)) {
            detail("SKIP", "the invariants of pages and swap slots: they need --linux");
        } else {
            Stream.of(Layout.Part.values())
                    .filter(part -> !vm.layout().missing(part).isEmpty())
                    .limit(1)
                    .forEach(first -> line(
                            SKIPPED,
                            "the invariants of "
                                    + Stream.of(Layout.Part.values())
                                            .skip(first.ordinal())
                                            .map(part -> part.name()
                                                    .toLowerCase(Locale.ROOT)
                                                    .replace('_', ' '))
                                            .collect(Collectors.joining(" and "))
                                    + ": found no " + vm.layout().missing(first).get(0) + " in this kernel"));
        }
    }

    /** Names the kernel. Without swap or MTE the run is INCONCLUSIVE. */
    boolean testable(Capabilities kernel) {
        line("kernel", "Linux " + kernel.release() + " under QEMU, " + kernel.pageSize() / 1024 + " KB pages");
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
        int skipped = verdicts.getOrDefault(Verdict.SKIP, 0);
        brief.add("tested", Phrases.count(results.size() - skipped, "replayed counterexample"));
        if (skipped > 0) {
            brief.add(SKIPPED, Phrases.count(skipped, "counterexample") + " that this kernel cannot replay");
        }
        detail(
                "replayed",
                results.size() + " counterexamples"
                        + verdicts.entrySet().stream()
                                .map(entry -> ", " + entry.getValue() + " " + entry.getKey())
                                .collect(Collectors.joining()));
        results.stream().filter(test -> test.verdict() == Verdict.SKIP).forEach(skip -> detail("SKIP", reason(skip)));
    }

    /** Names the failures that were excused, by their rules. */
    void known(List<Bug> bugs) {
        Map<Judgement.Rule, Set<String>> titles = new EnumMap<>(Judgement.Rule.class);
        for (Bug bug : bugs) {
            if (bug.judgement() instanceof Judgement.Known known) {
                titles.computeIfAbsent(known.rule(), any -> new LinkedHashSet<>())
                        .add(bug.signature().title());
            }
        }
        titles.forEach((rule, some) -> {
            brief.add("known", Phrases.first(KNOWN_SHOWN, List.copyOf(some)) + " (" + rule.id() + ")");
            detail("known", String.join(", ", some) + " (" + rule.text() + ")");
        });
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
        searches.add(done);
        long abandoned = done.group("abandoned ").values().stream()
                .mapToLong(Long::longValue)
                .sum();
        brief.add(
                "tested",
                Phrases.count(done.get("calls"), "call") + ", " + Phrases.count(done.get("races"), "race") + ", "
                        + Phrases.count(done.get("injected failures"), "injected failure"));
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
                done.get(Statistics.INVARIANT + ContpteRule.WHOLE.title()));
        skipped(skips(campaign.kernel(), done));
        counters.putAll(done.group(""));
        if (search.errors().isEmpty() && search.bugs().stream().allMatch(Bug::known)) {
            String judged = done.get("calls") + " calls judged, " + abandoned + " of " + done.get("programs")
                    + " programs abandoned";
            add(
                    done.get("calls") < MIN_CALLS || 2 * abandoned > done.get("programs")
                            ? TestResult.of("search", Verdict.INCONCLUSIVE, "only " + judged)
                            : TestResult.of("search", Verdict.PASS, judged));
        }
    }

    /** With {@code gaps}, the default summary too lists the built lines that never ran. */
    void covered(CoverageReport report, boolean gaps) {
        line("coverage", report.summary());
        for (Gap gap : report.gaps()) {
            detail("untested", gap.text());
            if (gaps) {
                brief.add("untested", gap.text());
            }
        }
        report.places(Status.NOT_BUILT).forEach(place -> line("untested", "not built, " + place));
        report.places(Status.FOLDED).forEach(place -> line("uncounted", place));
        report.places(Status.EXEMPT).forEach(place -> line("uncounted", place));
    }

    private static List<TestResult> skips(Capabilities kernel, Statistics done) {
        Map<String, String> reasons = new LinkedHashMap<>();
        if (!kernel.countsSlabs()) {
            reasons.put("leaks of saved tags", NO_SLABS);
        }
        kernel.missing().forEach((feature, reason) -> reasons.put(feature.text(), reason.text()));
        String unreached = "not reached within the budget";
        for (String device : Arg.SWAP.words()) {
            if (done.get("swap " + device) == 0 && kernel.lacks(Program.parse("setup swap=" + device)) == null) {
                reasons.put("swap=" + device, unreached);
            }
        }
        if (done.get("races on two CPUs") == 0) {
            reasons.putIfAbsent(Feature.TWO_CPUS.text(), unreached);
        }
        if (done.get("sessions without zswap") == 0) {
            reasons.put("a session without zswap", unreached);
        }
        if (done.get("sessions with zswap") == 0 || done.get("vmstat zswpout") == 0) {
            reasons.putIfAbsent(Feature.ZSWAP.text(), unreached);
        }
        return reasons.entrySet().stream()
                .map(entry -> TestResult.of(entry.getKey(), Verdict.SKIP, entry.getValue()))
                .toList();
    }

    private void skipped(List<TestResult> skips) {
        tests.addAll(skips);
        skips.forEach(skip -> detail("SKIP", reason(skip)));
        if (skips.size() <= REASONS_SHOWN) {
            skips.forEach(skip -> brief.add(SKIPPED, reason(skip)));
        } else {
            List<String> names = skips.stream().map(TestResult::name).toList();
            brief.add(SKIPPED, Phrases.first(SKIPS_SHOWN, names) + "; --verbose gives the reasons");
        }
    }

    private static String reason(TestResult skip) {
        return skip.name() + ": " + skip.message();
    }
}
