package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.PageTables;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.StateChecks;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelReport.Note;
import dev.pagetwin.checker.linux.report.KernelReport.Relevance;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.linux.search.replay.Replayer;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.CoverageGate;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.verdict.Evidence;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.LineCoverage;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.FixedFailure;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.UnmetNeeds;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ReplayedFile;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.ChangedOrdering;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.spec.monitor.HardwareRules;
import dev.pagetwin.spec.monitor.MmuRule;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Collects the results of a run on a kernel, and says what was tested and what was not. */
public final class KernelSummary {
    /** The only page size with which arm64 selects {@code ARCH_WANTS_THP_SWAP}. */
    private static final int THP_SWAP_PAGE_SIZE = 4096;

    /** The rules that excuse something which the patch has brought about. */
    private static final Set<Judgement.Rule> EFFECTS_OF_PATCH =
            Set.of(Judgement.Rule.BOUNDED_CACHE, Judgement.Rule.OTHER_SETTINGS);

    private final List<TestResult> tests = new ArrayList<>();
    private final List<Note> notes = new ArrayList<>();
    private final Set<String> bootErrors = new HashSet<>();
    private final List<String> caveats = new ArrayList<>();

    private final Statistics searches = new Statistics();

    /** The names and signatures of the behaviour changes, also of earlier searches. */
    private Set<String> changed = new HashSet<>();

    private @Nullable List<TestResult> changes;
    private KernelReport.@Nullable Searched searched;
    private @Nullable CoverageReport coverage;
    private @Nullable Consumer<OutcomeTable<Sweep>> tables;
    private int unreplayed;
    private boolean endedAtBoot;
    private String patch = "";

    /** The summary of a further search, which repeats no behaviour change of this one. */
    public KernelSummary further() {
        KernelSummary further = new KernelSummary();
        further.changed = changed;
        further.patch = patch;
        return further;
    }

    /**
     * Adds what a further search has tested, and its behaviour changes.
     *
     * @param name what sets the search apart, such as {@code with lockdep}
     */
    public void addFurther(KernelSummary further, String name, List<TestResult> furtherChanges) {
        KernelReport.Searched search = further.searched;
        if (search != null) {
            detail(Topic.SEARCHED, name + ": " + search.extent());
        }
        further.notes.stream()
                .filter(note -> note.topic() == Topic.KNOWN || note.topic() == Topic.TRIAGE)
                .forEach(notes::add);
        review(further.searches.group(CounterGroup.REVIEW).keySet());
        further.errorsAfterBoot().forEach(error -> searches.add(CounterGroup.EXECUTOR_ERROR, error, 1));
        // An empty list of changes does not show that anything was compared.
        if (!furtherChanges.isEmpty()) {
            compared(furtherChanges, false);
        }
    }

    /** Adds the lines and caveats of another summary. */
    public void addNotes(KernelSummary other) {
        notes.addAll(other.notes);
        caveats.addAll(other.caveats);
    }

    /** Adds the results and notes of one of several kernels. */
    public void addKernel(String name, KernelSummary kernel) {
        kernel.tests.forEach(test -> show(test.withName(test.name() + " on " + name)));
        kernel.notes.stream().filter(note -> note.topic() != Topic.OUTPUT).forEach(notes::add);
        kernel.caveats.forEach(this::caveat);
        searches.add(kernel.searches);
    }

    /** Sends the tables of later litmus tests to a comparison of kernels, and not into their own results. */
    public void divertTables(Consumer<OutcomeTable<Sweep>> comparison) {
        tables = comparison;
    }

    /** Whether a litmus test's table is in its own result. */
    public boolean showsTables() {
        return tables == null;
    }

    /** The lines that show a test's question and table in its result. There are none if the table is diverted. */
    public List<String> present(OutcomeTable<Sweep> table) {
        if (tables != null) {
            tables.accept(table);
            return List.of();
        }
        return Stream.concat(table.test().questionLines().stream(), table.lines().stream())
                .toList();
    }

    /** Whether a behaviour change is yet to be reported. From now on it is not. */
    public boolean isNewChange(String name, String signature) {
        return changed.add(name) && changed.add(signature);
    }

    public void namePatch(String title) {
        patch = title;
    }

    /** The title of the series under test; empty without one. */
    public String patch() {
        return patch;
    }

    public List<TestResult> changes() {
        return Objects.requireNonNullElse(changes, List.of());
    }

    public List<TestResult> tests() {
        return tests;
    }

    /**
     * Ends the run. Call it once.
     *
     * @param results the {@link #tests}, after the caller has explained them
     * @param passed what a pass says about the run; if empty, how much was tested
     */
    public KernelReport report(List<TestResult> results, RunContext context, String passed) {
        describeReviews();
        describeErrors();
        describeMonitors();
        describePromises();
        if (unreplayed > 0) {
            background(Topic.SKIPPED, Phrases.count(unreplayed, "counterexample") + " that this kernel cannot replay");
        }
        List<String> accepted = results.stream()
                .filter(test -> test.isNewFailure() && context.baseline().accepts(test.signature()))
                .map(TestResult::signature)
                .distinct()
                .toList();
        accepted.forEach(signature -> line(Topic.KNOWN, signature + " (accepted by --baseline)"));
        if (!accepted.isEmpty()) {
            caveats.add(accepted.size() + " accepted by --baseline");
        }
        RunResult judged = context.baseline().apply(new RunResult(results, List.of()));
        List<TestResult> finalResults = (context.stop().requested() ? judged.interrupted() : judged).tests();
        return new KernelReport(
                patch,
                finalResults,
                changes,
                caveats,
                coverage,
                searched,
                notes,
                searches.byLabel(),
                passed.isEmpty() ? "no new failure in " + extent(finalResults) : passed);
    }

    private String extent(List<TestResult> finalResults) {
        long skipped = finalResults.stream()
                .filter(test -> test.verdict() == Verdict.SKIP)
                .count();
        return searched != null
                ? searched.extent()
                : Phrases.count(finalResults.size() - skipped, "counterexample")
                        + (skipped == 0 ? "" : "; " + skipped + " skipped");
    }

    /** Adds rules that were broken outside a search, and only ask for review. */
    public void review(Collection<String> rules) {
        rules.forEach(rule -> searches.add(CounterGroup.REVIEW, rule, 1));
    }

    /** Adds the executor's errors in the first boot. Most are features that this kernel lacks. */
    public void bootErrors(List<ExecutorError> errors) {
        for (ExecutorError error : errors) {
            bootErrors.add(error.toString());
            detail(Topic.GUEST, error.toString());
        }
    }

    /** Adds errors that the executor had between programs, outside a search. */
    public void errorsBetweenPrograms(Collection<ExecutorError> errors) {
        errors.forEach(error -> searches.add(CounterGroup.EXECUTOR_ERROR, error.toString(), 1));
    }

    private List<String> errorsAfterBoot() {
        return searches.group(CounterGroup.EXECUTOR_ERROR).keySet().stream()
                .filter(error -> !bootErrors.contains(error))
                .toList();
    }

    private void describeErrors() {
        searches.group(CounterGroup.DETOUR)
                .forEach((note, calls) -> detail(Topic.GUEST, "in " + Phrases.count(calls, "call") + ", " + note));
        List<String> errors = errorsAfterBoot();
        errors.forEach(error -> line(Topic.GUEST, error + ", between programs"));
        if (!errors.isEmpty()) {
            caveat("the executor had " + Phrases.count(errors.size(), "error") + " between programs");
        }
    }

    private void describeReviews() {
        for (String rule : searches.group(CounterGroup.REVIEW).keySet()) {
            line(Topic.REVIEW, HardwareRules.reviewNote(rule));
            caveat(rule + " needs review");
        }
    }

    private void describePromises() {
        if (searches.sum(CounterGroup.PROMISE) + searches.sum(CounterGroup.BROKEN_PROMISE) > 0) {
            Promise.ALL.forEach(promise -> detail(Topic.PROMISES, promise.name() + ": " + statusOf(promise, searches)));
        }
    }

    public static String statusOf(Promise promise, Statistics counts) {
        if (counts.get(CounterGroup.BROKEN_PROMISE, promise.name()) > 0) {
            return "failed";
        }
        long passed = counts.get(CounterGroup.PROMISE, promise.name());
        return passed == 0 ? "not checked" : Phrases.count(passed, "call") + " passed";
    }

    private void describeMonitors() {
        Map<String, Long> checks = searches.group(CounterGroup.MONITOR);
        if (checks.isEmpty()) {
            return;
        }
        if (searches.get(Counter.STATES) == 0) {
            // This rule cannot fail unless folios can be read.
            checks.remove(MmuRule.DIRTY_STATE_IS_KEPT.title());
        }
        Map<String, Long> invariants = searches.group(CounterGroup.INVARIANT);
        line(
                Topic.TESTED,
                checks.size() + " TLB and tag rules at BBM level "
                        + String.join(
                                " and ", searches.group(CounterGroup.BBM_LEVEL).keySet())
                        + (invariants.isEmpty() ? "" : ", " + Phrases.count(invariants.size(), "invariant")));
        for (MmuRule rule : MmuRule.values()) {
            times(Topic.MONITORS, checks.getOrDefault(rule.title(), 0L), rule.title());
        }
        searches.group(CounterGroup.EXEMPTION).forEach((name, count) -> times(Topic.EXEMPTED, count, name));
        PageTables.CHECKED.forEach(name -> times(Topic.MONITORS, invariants.getOrDefault(name, 0L), name));
        if (searches.get(Counter.STATES) > 0) {
            String format = "%,d read; left out: %,d not at rest, and those with two CPUs";
            long busy = searches.get(Counter.BUSY_STATES);
            detail(Topic.STATES, String.format(Locale.ROOT, format, searches.get(Counter.STATES), busy));
            new TreeSet<>(StateChecks.CHECKED.keySet())
                    .forEach(name -> times(Topic.STATES, invariants.getOrDefault(name, 0L), name));
        }
    }

    public void searched(KernelReport.Searched search, Statistics counts) {
        searched = search;
        searches.add(counts);
    }

    /**
     * Adds the behaviour changes of a comparison with the base, which may be none. They fail if it is {@code strict}.
     */
    public void compared(List<TestResult> found, boolean strict) {
        tests.addAll(found);
        if (!strict || found.isEmpty()) {
            changes = Stream.concat(changes().stream(), found.stream()).toList();
        }
    }

    /** Adds a remark to the verdict's line, whatever the verdict. */
    public void caveat(String text) {
        if (!caveats.contains(text)) {
            caveats.add(text);
        }
    }

    /** Adds the checks of runs outside a search. */
    public void counted(Statistics counts) {
        searches.add(counts);
    }

    /** Adds a test of the user's, whose details every command shows. */
    public void show(TestResult test) {
        add(test);
        if (test.verdict() == Verdict.PASS || test.verdict() == Verdict.SKIP) {
            line(Topic.OUTPUT, String.join("\n", RunReport.lines(test, Colours.PLAIN)) + "\n\n");
        }
    }

    /** Adds the result that the table gives to an observation. */
    public void add(Evidence evidence) {
        add(VerdictTable.judge(evidence));
    }

    public void add(TestResult test) {
        tests.add(test);
    }

    /** Adds a line to the terminal's summary and to the complete report. */
    public void line(Topic topic, String text) {
        notes.add(new Note(topic, text, Relevance.THIS_RUN));
    }

    /** Adds a line that would be there with any patch. The terminal leaves it out if a series passes. */
    public void background(Topic topic, String text) {
        notes.add(new Note(topic, text, Relevance.BACKGROUND));
    }

    /** A line for the complete report alone. */
    public void detail(Topic topic, String text) {
        notes.add(new Note(topic, text, Relevance.DETAIL));
    }

    private void times(Topic topic, long count, String name) {
        detail(topic, Phrases.count(count, "time") + " " + name);
    }

    /** Adds an error about a file. The text starts with its path. */
    public void problem(String text) {
        line(Topic.FILE, text);
    }

    public void unshrunk(Path file) {
        line(Topic.FILE, "a failure was not shrunk; written to " + file);
    }

    public void written(Path file, boolean withheld) {
        line(Topic.FILE, "written to " + file);
        if (withheld) {
            Redaction.ADVICE.lines().forEach(advice -> line(Topic.FILE, advice));
        }
    }

    /** Says which monitors and invariants this guest does not allow. */
    public void unmonitored(VmConfig vm) {
        if (!vm.monitored()) {
            line(Topic.SKIPPED, "the TLB rules and the invariants, because of " + VmConfig.NO_MONITORS);
        } else if (vm.layout().equals(Layout.NONE)) {
            detail(Topic.SKIPPED, "the invariants of pages and swap slots: they need --tree");
        } else {
            List<Layout.Part> unread = Stream.of(Layout.Part.values())
                    .filter(part -> !vm.layout().missing(part).isEmpty())
                    .toList();
            if (!unread.isEmpty()) {
                String parts = unread.stream()
                        .map(Output::lower)
                        .collect(Collectors.joining(" and "))
                        .replace('_', ' ');
                String name = vm.layout().missing(unread.get(0)).get(0);
                line(Topic.SKIPPED, "the invariants of " + parts + ": found no " + name + " in this kernel");
            }
        }
    }

    /** Names the kernel, and the limits of its page size. */
    public void nameKernel(Capabilities kernel) {
        line(Topic.KERNEL, "Linux " + kernel.release() + " under QEMU, " + kernel.pageSize() / 1024 + " KB pages");
        if (kernel.pageSize() > THP_SWAP_PAGE_SIZE) {
            background(
                    Topic.SKIPPED,
                    "swap-out and swap-in of whole large folios: with " + kernel.pageSize() / 1024
                            + " KB pages reclaim splits them, unless a patch enables CONFIG_THP_SWAP");
        }
    }

    /** Adds the counterexamples that passed or were skipped. The judge reports those that failed. */
    public void replayed(List<JobResult.Replayed> results) {
        Map<String, List<String>> skipped = new TreeMap<>();
        for (JobResult.Replayed result : results.stream()
                .sorted(Comparator.comparing(JobResult.Replayed::name))
                .toList()) {
            if (result.end() != ReplayEnd.DIVERGED) {
                add(new ReplayedFile(result.name(), result.end(), result.message()));
            }
            if (result.end() == ReplayEnd.NOT_APPLICABLE) {
                unreplayed++;
                skipped.computeIfAbsent(result.message(), unused -> new ArrayList<>())
                        .add(Directories.name(Path.of(result.name())));
            }
        }
        skipped.forEach((reason, names) ->
                detail(Topic.REPLAYED, "SKIP " + names.size() + " (" + reason + "): " + String.join(", ", names)));
    }

    /** Names the failures that were excused, by their rules. */
    public void known(List<Bug> bugs) {
        Map<Judgement.Rule, Set<String>> titles = new EnumMap<>(Judgement.Rule.class);
        for (Bug bug : bugs) {
            if (bug.judgement() instanceof Judgement.Known known) {
                titles.computeIfAbsent(known.rule(), unused -> new LinkedHashSet<>())
                        .add(bug.signature().title());
            }
        }
        titles.forEach((rule, excused) -> {
            Relevance relevance = EFFECTS_OF_PATCH.contains(rule) ? Relevance.THIS_RUN : Relevance.BACKGROUND;
            notes.add(new Note(Topic.KNOWN, String.join(", ", excused) + " (" + rule.text() + ")", relevance));
        });
        if (!titles.isEmpty()) {
            background(Topic.KNOWN, "no file is written for a known failure");
        }
    }

    /** Names the failures of the base on programs that the patched kernel passes. */
    public void fixed(List<Finding> findings) {
        List<String> names = findings.stream().map(Redaction::name).distinct().toList();
        names.forEach(name -> add(new FixedFailure(name)));
        names.forEach(name -> line(Topic.FIXED, name));
    }

    /** Describes the coverage of a series, and returns the results with the gate's. */
    public List<TestResult> covered(List<TestResult> results, CoverageReport measured, CoverageGate gate, Stop stop) {
        if (endedAtBoot) {
            coverage = new CoverageReport(measured.hunks(), List.of(), measured.knobs());
            line(Topic.COVERAGE, "unknown, since the run ended at boot");
            return results;
        }
        // An interrupted run has not got to all code, so it cannot say what never runs.
        boolean interrupted = stop.requested();
        CoverageReport report =
                interrupted ? new CoverageReport(measured.hunks(), List.of(), measured.knobs()) : measured;
        TestResult judged = VerdictTable.judge(new LineCoverage(gate, report));
        // A failure ends the search early, and a shortfall is explained below the summary.
        boolean gaps = judged.verdict() == Verdict.PASS && results.stream().noneMatch(TestResult::isNewFailure);
        line(Topic.COVERAGE, report.summary() + (interrupted ? "; the run was interrupted" : ""));
        coverage = report;
        if (gaps && !interrupted && !report.gaps().isEmpty() && report.count(Status.RAN) == 0) {
            caveat("the patch is untested");
        }
        report.gaps()
                .forEach(gap ->
                        notes.add(new Note(Topic.UNTESTED, gap.text(), gaps ? Relevance.THIS_RUN : Relevance.DETAIL)));
        report.places(Status.NOT_BUILT).forEach(place -> line(Topic.UNTESTED, "not built, " + place));
        if (gaps && !interrupted) {
            CoverageGate.advice(report).forEach(advice -> line(Topic.UNTESTED, advice));
        }
        report.places(Status.FOLDED).forEach(place -> line(Topic.UNCOUNTED, place));
        report.places(Status.EXEMPT).forEach(place -> line(Topic.UNCOUNTED, place));
        return interrupted
                ? results
                : Stream.concat(results.stream(), Stream.of(judged)).toList();
    }

    /** Notes that no test could start. The executor's own set-up records no coverage. */
    public void endAtBoot() {
        endedAtBoot = true;
    }

    /** Names the changed barriers in the last line, and their files above it. */
    public void untested(ChangedOrdering ordering) {
        caveat(ordering.message());
        ordering.changes()
                .forEach(change ->
                        line(Topic.UNTESTED, "the ordering of " + change.primitive() + " in " + change.path()));
    }

    /** Says what cannot be tested on this kernel. */
    public void lacks(Capabilities kernel) {
        List<UnmetNeeds> skips = new ArrayList<>();
        if (!kernel.countsSlabs()) {
            skips.add(new UnmetNeeds("leaks of saved tags", List.of(Replayer.NO_SLABS)));
        }
        kernel.missing()
                .forEach((feature, reason) -> skips.add(new UnmetNeeds(feature.text(), List.of(reason.text()))));
        skips.forEach(this::add);
        Map<String, List<String>> byReason = new LinkedHashMap<>();
        skips.forEach(skip -> byReason.computeIfAbsent(skip.message(), unused -> new ArrayList<>())
                .add(skip.test()));
        byReason.forEach((reason, names) -> background(Topic.SKIPPED, String.join(", ", names) + ": " + reason));
    }
}
