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
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelReport.Note;
import dev.pagetwin.checker.linux.report.KernelReport.Relevance;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.linux.search.replay.Replayer;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.CoverageAdvice;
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
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Collects all that goes into the report of a run on a kernel. The stages of the run add to it as they go, and
 * {@link #report} finally turns it into a {@link KernelReport}. It holds:
 *
 * <ul>
 *   <li><em>results</em> ({@link #add}, {@link #show}), which alone decide the verdict;
 *   <li><em>notes</em> ({@link #line}, {@link #background}, {@link #detail}), which are sentences under a
 *       {@link Topic}, mostly on what was tested and what was not;
 *   <li><em>caveats</em> ({@link #caveat}), which are short remarks in the verdict's own line;
 *   <li><em>counters</em> of the checks that were made, from which {@link #report} derives more notes.
 * </ul>
 *
 * <p>The <em>base</em> is the kernel without the patch under test. A <em>behaviour change</em> is a difference from the
 * base that the specification allows. The <em>executor</em> is the test program in the guest. A <em>further search</em>
 * follows the first search, for example on kernels with lockdep, and has a summary of its own. <em>Triage</em> decides
 * whether a failure is the patch's fault. The patch may be a whole <em>series</em> of patches. A <em>signature</em> is
 * the text that identifies a failure or a behaviour change across runs. A <em>counterexample</em> is a saved test that
 * once showed a bug, and that can be replayed on a kernel. A <em>litmus test</em> is a short, usually racy test whose
 * result is a table of the outcomes seen.
 *
 * <p>The notes go to two places. The <em>complete report</em> has all notes, and the terminal shows only a selection.
 */
public final class KernelSummary {
    /** The only page size with which arm64 selects {@code ARCH_WANTS_THP_SWAP}. */
    private static final int THP_SWAP_PAGE_SIZE = 4096;

    /**
     * The rules by which triage excuses a failure although the patch has brought it about: the patch adds a slab cache
     * that only looks like a leak, or leads a program to a bug that the base has with other settings. The user should
     * still see these failures.
     */
    private static final Set<Judgement.Rule> EFFECTS_OF_PATCH =
            Set.of(Judgement.Rule.BOUNDED_CACHE, Judgement.Rule.OTHER_SETTINGS);

    private final List<TestResult> tests = new ArrayList<>();
    private final List<Note> notes = new ArrayList<>();

    /** The executor's errors in the first boot. They are not reported again when they recur. */
    private final Set<String> bootErrors = new HashSet<>();

    private final List<String> caveats = new ArrayList<>();

    /** The counters of all searches and tests. */
    private final Statistics counters = new Statistics();

    /** The names and signatures of the behaviour changes reported so far. Further summaries share this set. */
    private Set<String> reportedChanges = new HashSet<>();

    /**
     * The behaviour changes that do not fail the run. Null means that the report has no row for behaviour changes, as
     * when nothing was compared with the base. An empty list means that a comparison has found no change.
     */
    private @Nullable List<TestResult> changes;

    /** The description of the search; null if there was none. */
    private KernelReport.@Nullable Searched searched;

    /** Which changed lines have run; null until {@link #addCoverage} is called. */
    private @Nullable CoverageReport coverage;

    /** Takes the tables of litmus tests if several kernels are compared; otherwise null. */
    private @Nullable Consumer<OutcomeTable<Sweep>> tableConsumer;

    /** The number of counterexamples that this kernel cannot replay. */
    private int unreplayableCount;

    private boolean endedAtBoot;
    /** See {@link #patch()}. */
    private String patch = "";

    /**
     * Returns an empty summary for a further search, which will not report the behaviour changes of this summary again.
     */
    public KernelSummary further() {
        KernelSummary further = new KernelSummary();
        further.reportedChanges = reportedChanges;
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
        // Of the further search's notes, keep only the notes on known failures and on triage.
        further.notes.stream()
                .filter(note -> note.topic() == Topic.KNOWN || note.topic() == Topic.TRIAGE)
                .forEach(notes::add);
        addRulesForReview(further.counters.group(CounterGroup.REVIEW).keySet());
        further.errorsAfterBoot().forEach(error -> counters.add(CounterGroup.EXECUTOR_ERROR, error, 1));
        // With an empty list, addComparison() would make the report say "no behaviour change". But the further search
        // may have compared nothing.
        if (!furtherChanges.isEmpty()) {
            addComparison(furtherChanges, /* strict= */ false);
        }
    }

    /** Adds the lines and caveats of another summary. */
    public void addNotes(KernelSummary other) {
        notes.addAll(other.notes);
        caveats.addAll(other.caveats);
    }

    /** Adds the results and notes of one kernel, in a run that tests several kernels. */
    public void addKernel(String name, KernelSummary kernel) {
        kernel.tests.forEach(test -> show(test.withName(test.name() + " on " + name)));
        // Skip the OUTPUT notes, since show() has just written them again with the kernel's name.
        kernel.notes.stream().filter(note -> note.topic() != Topic.OUTPUT).forEach(notes::add);
        kernel.caveats.forEach(this::caveat);
        counters.add(kernel.counters);
    }

    /** Sends the tables of later litmus tests to a comparison of kernels, and not into their own results. */
    public void divertTables(Consumer<OutcomeTable<Sweep>> comparison) {
        tableConsumer = comparison;
    }

    /** Whether a litmus test's table is in its own result. */
    public boolean showsTables() {
        return tableConsumer == null;
    }

    /**
     * Returns the lines that show a litmus test and its table of outcomes. After {@link #divertTables}, this hands the
     * table over instead, and returns no lines.
     */
    public List<String> present(OutcomeTable<Sweep> table) {
        if (tableConsumer != null) {
            tableConsumer.accept(table);
            return List.of();
        }
        return Stream.concat(table.test().questionLines().stream(), table.lines().stream())
                .toList();
    }

    /** Records a behaviour change, and returns whether neither its name nor its signature was recorded before. */
    public boolean isNewChange(String name, String signature) {
        return reportedChanges.add(name) && reportedChanges.add(signature);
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
     * Ends the run: adds the notes that follow from the counters, and excuses the failures whose signatures the file of
     * {@code --baseline} lists. Call this method only once.
     *
     * @param results the {@link #tests}, to which the caller may have added explanations
     * @param passed the message for a PASS. If it is empty, the message says how much was tested
     */
    public KernelReport report(List<TestResult> results, RunContext context, String passed) {
        describeReviews();
        describeErrors();
        // Add the notes on the checks of the TLB rules and of the kernel's invariants.
        MonitorNotes.addTo(this, counters);
        describePromises();
        if (unreplayableCount > 0) {
            background(
                    Topic.SKIPPED,
                    Phrases.count(unreplayableCount, "counterexample") + " that this kernel cannot replay");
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
        RunResult afterBaseline = context.baseline().apply(new RunResult(results, List.of()));
        boolean interrupted = context.stop().shouldStop();
        // An interrupted run must not pass. RunResult.interrupted() returns results that ensure this.
        List<TestResult> finalResults = (interrupted ? afterBaseline.interrupted() : afterBaseline).tests();
        return new KernelReport(
                patch,
                finalResults,
                changes,
                caveats,
                coverage,
                searched,
                notes,
                counters.byLabel(),
                passed.isEmpty() ? "no new failure in " + extent(finalResults) : passed);
    }

    /**
     * Says how much was tested, for the message of a PASS. A run without a search is described by the number of
     * counterexamples that it has replayed.
     */
    private String extent(List<TestResult> finalResults) {
        long skipped = finalResults.stream()
                .filter(test -> test.verdict() == Verdict.SKIP)
                .count();
        return searched != null
                ? searched.extent()
                : Phrases.count(finalResults.size() - skipped, "counterexample")
                        + (skipped == 0 ? "" : "; " + skipped + " skipped");
    }

    /**
     * Counts broken hardware rules that have no known harm. They do not fail the run, but the report asks for a review.
     */
    public void addRulesForReview(Collection<String> rules) {
        rules.forEach(rule -> counters.add(CounterGroup.REVIEW, rule, 1));
    }

    /** Adds the executor's errors in the first boot. Most are features that this kernel lacks. */
    public void addBootErrors(List<ExecutorError> errors) {
        for (ExecutorError error : errors) {
            bootErrors.add(error.toString());
            detail(Topic.GUEST, error.toString());
        }
    }

    /** Adds errors that the executor had between programs, outside a search. */
    public void addErrorsBetweenPrograms(Collection<ExecutorError> errors) {
        errors.forEach(error -> counters.add(CounterGroup.EXECUTOR_ERROR, error.toString(), 1));
    }

    private List<String> errorsAfterBoot() {
        return counters.group(CounterGroup.EXECUTOR_ERROR).keySet().stream()
                .filter(error -> !bootErrors.contains(error))
                .toList();
    }

    /**
     * Notes the detours (calls for which the executor did not simply make one system call), and the executor's errors
     * after the boot.
     */
    private void describeErrors() {
        counters.group(CounterGroup.DETOUR)
                .forEach((note, calls) -> detail(Topic.GUEST, "in " + Phrases.count(calls, "call") + ", " + note));
        List<String> errors = errorsAfterBoot();
        errors.forEach(error -> line(Topic.GUEST, error + ", between programs"));
        if (!errors.isEmpty()) {
            caveat("the executor had " + Phrases.count(errors.size(), "error") + " between programs");
        }
    }

    private void describeReviews() {
        for (String rule : counters.group(CounterGroup.REVIEW).keySet()) {
            line(Topic.REVIEW, HardwareRules.reviewNote(rule));
            caveat(rule + " needs review");
        }
    }

    /**
     * Notes how far each promise was checked. A promise is a rule of the kernel's documented ABI for MTE (Arm's memory
     * tagging). Adds nothing if the run has checked no promise.
     */
    private void describePromises() {
        if (counters.sum(CounterGroup.PROMISE) + counters.sum(CounterGroup.BROKEN_PROMISE) > 0) {
            Promise.ALL.forEach(promise -> detail(Topic.PROMISES, promise.name() + ": " + statusOf(promise, counters)));
        }
    }

    /** Says whether a promise has failed, was not checked, or in how many calls it held. */
    public static String statusOf(Promise promise, Statistics counts) {
        if (counts.get(CounterGroup.BROKEN_PROMISE, promise.name()) > 0) {
            return "failed";
        }
        long passed = counts.get(CounterGroup.PROMISE, promise.name());
        return passed == 0 ? "not checked" : Phrases.count(passed, "call") + " passed";
    }

    /** Sets the description of the search, and adds its counters. */
    public void addSearch(KernelReport.Searched search, Statistics counts) {
        searched = search;
        counters.add(counts);
    }

    /**
     * Records that the kernel was compared with its base, and adds the behaviour changes found, which may be none.
     *
     * @param strict whether behaviour changes fail the run. The report then shows them among the failures, and not in
     *     its separate row for behaviour changes
     */
    public void addComparison(List<TestResult> found, boolean strict) {
        tests.addAll(found);
        // With no changes found, the list becomes empty instead of null, so that the report says "no behaviour change".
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

    /** Adds the counters of runs outside a search. */
    public void addCounters(Statistics counts) {
        counters.add(counts);
    }

    /** Adds the result of one of the user's tests. Even if it passes or is skipped, the report shows its details. */
    public void show(TestResult test) {
        add(test);
        if (test.verdict() == Verdict.PASS || test.verdict() == Verdict.SKIP) {
            line(Topic.OUTPUT, String.join("\n", RunReport.lines(test, Colours.PLAIN)) + "\n\n");
        }
    }

    /** Adds a result for something that the run has observed. {@link VerdictTable} decides its verdict. */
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

    /** Adds an error about a file. The text starts with its path. */
    public void reportFileError(String text) {
        line(Topic.FILE, text);
    }

    /** Names the file of a failing program that was not minimised, because the run ended too early. */
    public void reportUnshrunkFile(Path file) {
        line(Topic.FILE, "a failure was not shrunk; written to " + file);
    }

    /**
     * Names a file that was written.
     *
     * @param withheld whether the file shows a possible security bug, whose details the report leaves out. The notes
     *     then say how to report such a bug
     */
    public void reportFile(Path file, boolean withheld) {
        line(Topic.FILE, "written to " + file);
        if (withheld) {
            Redaction.ADVICE.lines().forEach(advice -> line(Topic.FILE, advice));
        }
    }

    /** Notes which checks of the TLB rules and of the page invariants cannot be made on this guest. */
    public void reportMissingChecks(VmConfig vm) {
        if (!vm.monitored()) {
            line(Topic.SKIPPED, "the TLB rules and the invariants, because of " + VmConfig.NO_MONITORS);
        } else if (vm.layout().equals(Layout.NONE)) {
            // The layout has the addresses and field offsets by which kernel structures are read. It is known only for
            // a kernel that pagetwin has built from a source tree.
            detail(Topic.SKIPPED, "the invariants of pages and swap slots: they need --tree");
        } else {
            // A part of the kernel's state cannot be read if the layout lacks a symbol or field that the part needs.
            List<Layout.Part> unreadable = Stream.of(Layout.Part.values())
                    .filter(part -> !vm.layout().missing(part).isEmpty())
                    .toList();
            if (!unreadable.isEmpty()) {
                String parts = unreadable.stream()
                        .map(Output::lower)
                        .collect(Collectors.joining(" and "))
                        .replace('_', ' ');
                // As an example, name the first symbol or field that was not found.
                String name = vm.layout().missing(unreadable.get(0)).get(0);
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

    /**
     * Adds a result for each replayed counterexample that has passed or was skipped. A counterexample that has failed
     * ({@code DIVERGED}) is left out, since triage reports it like any other failure.
     */
    public void addReplayed(List<JobResult.Replayed> results) {
        Map<String, List<String>> skippedByReason = new TreeMap<>();
        for (JobResult.Replayed result : results.stream()
                .sorted(Comparator.comparing(JobResult.Replayed::name))
                .toList()) {
            if (result.end() != ReplayEnd.DIVERGED) {
                add(new ReplayedFile(result.name(), result.end(), result.message()));
            }
            if (result.end() == ReplayEnd.NOT_APPLICABLE) {
                unreplayableCount++;
                skippedByReason
                        .computeIfAbsent(result.message(), unused -> new ArrayList<>())
                        .add(Directories.name(Path.of(result.name())));
            }
        }
        skippedByReason.forEach((reason, names) ->
                detail(Topic.REPLAYED, "SKIP " + names.size() + " (" + reason + "): " + String.join(", ", names)));
    }

    /** Names the failures that triage has excused, grouped by the rule that excuses them. */
    public void reportKnownBugs(List<Bug> bugs) {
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
    public void reportFixes(List<Finding> findings) {
        // Redaction.name() gives the signature of a failure, or only its title if it may be a security bug.
        List<String> names = findings.stream().map(Redaction::name).distinct().toList();
        names.forEach(name -> add(new FixedFailure(name)));
        names.forEach(name -> line(Topic.FIXED, name));
    }

    /**
     * Adds the notes on which changed lines have run. Returns {@code results} plus one further result, which says
     * whether enough changed lines have run. That result is not added if the run ended at boot or was interrupted.
     *
     * @param gate the coverage that {@code --fail-under} demands
     */
    public List<TestResult> addCoverage(
            List<TestResult> results, CoverageReport measured, CoverageGate gate, Stop stop) {
        if (endedAtBoot) {
            coverage = withoutGaps(measured);
            line(Topic.COVERAGE, "unknown, since the run ended at boot");
            return results;
        }
        // An interrupted run has not got to all code, so it cannot say what never runs.
        boolean interrupted = stop.shouldStop();
        CoverageReport report = interrupted ? withoutGaps(measured) : measured;
        TestResult coverageResult = VerdictTable.judge(new LineCoverage(gate, report));
        line(Topic.COVERAGE, report.summary() + (interrupted ? "; the run was interrupted" : ""));
        coverage = report;
        boolean passes =
                coverageResult.verdict() == Verdict.PASS && results.stream().noneMatch(TestResult::isNewFailure);
        describeUntestedLines(report, passes, interrupted);
        return interrupted
                ? results
                : Stream.concat(results.stream(), Stream.of(coverageResult)).toList();
    }

    /** Records that the run ended before any test could start. The coverage is then unknown. */
    public void endAtBoot() {
        endedAtBoot = true;
    }

    /** Says that the series changes memory barriers, which a guest under QEMU cannot test. */
    public void reportChangedOrdering(ChangedOrdering ordering) {
        caveat(ordering.message());
        ordering.changes()
                .forEach(change ->
                        line(Topic.UNTESTED, "the ordering of " + change.primitive() + " in " + change.path()));
    }

    /** Adds a skipped result for each feature that this kernel lacks, and a note for each reason. */
    public void reportMissingFeatures(Capabilities kernel) {
        List<UnmetNeeds> skips = new ArrayList<>();
        // The kernel saves the MTE tags of a swapped-out page in a kmalloc object. A leak of these objects shows only
        // if the kernel counts slab objects.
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

    /**
     * Returns the same coverage without its gaps. A <em>gap</em> is a group of changed lines that never ran, with an
     * explanation.
     */
    private static CoverageReport withoutGaps(CoverageReport measured) {
        return new CoverageReport(measured.hunks(), /* gaps= */ List.of(), measured.knobs());
    }

    /**
     * Notes the changed lines that did not run, or that do not count towards the coverage.
     *
     * <p>The terminal shows the gaps only if the run passes. If a test has failed, the search has ended early, so the
     * gaps mean nothing. If the coverage is too low, the failing result of the coverage check already lists the gaps.
     */
    private void describeUntestedLines(CoverageReport report, boolean passes, boolean interrupted) {
        boolean passesInFull = passes && !interrupted;
        if (passesInFull && !report.gaps().isEmpty() && report.count(Status.RAN) == 0) {
            caveat("the patch is untested");
        }
        Relevance relevanceOfGaps = passes ? Relevance.THIS_RUN : Relevance.DETAIL;
        report.gaps().forEach(gap -> notes.add(new Note(Topic.UNTESTED, gap.text(), relevanceOfGaps)));
        report.places(Status.NOT_BUILT).forEach(place -> line(Topic.UNTESTED, "not built, " + place));
        if (passesInFull) {
            CoverageAdvice.advice(report).forEach(advice -> line(Topic.UNTESTED, advice));
        }
        // Two kinds of lines do not count. A FOLDED line has no instruction of its own, although its condition ran. An
        // EXEMPT line cannot run in this guest, whatever the program.
        report.places(Status.FOLDED).forEach(place -> line(Topic.UNCOUNTED, place));
        report.places(Status.EXEMPT).forEach(place -> line(Topic.UNCOUNTED, place));
    }
}
