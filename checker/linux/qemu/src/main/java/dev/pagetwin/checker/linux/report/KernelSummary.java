package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.report.KernelReport.Note;
import dev.pagetwin.checker.linux.report.KernelReport.Relevance;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.verdict.Evidence;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Collects all that goes into the report of a run on a kernel. The stages of the run add to it as they go, and
 * {@link #report} finally turns it into a {@link KernelReport}. It holds:
 *
 * <ul>
 *   <li>test results, which alone decide the run's verdict, such as PASS or FAIL;
 *   <li><em>notes</em>: sentences under a {@link Topic}, mostly on what was tested and what was not;
 *   <li><em>caveats</em>: short remarks on the same line as the verdict;
 *   <li>counters of the checks that were made;
 *   <li><em>behaviour changes</em>: differences from the unpatched kernel that the specification allows.
 * </ul>
 *
 * <p>The report has two forms: a brief form for the terminal, and a complete form with every note.
 */
public final class KernelSummary {
    private final List<TestResult> tests = new ArrayList<>();
    private final List<Note> notes = new ArrayList<>();

    private final TableDisplay tableDisplay = new TableDisplay();

    /** The errors that the executor (our program in the guest) had in the first boot. Repeats are not reported. */
    private final Set<String> bootErrors = new HashSet<>();

    private final List<String> caveats = new ArrayList<>();

    /** The counters of all searches and tests. */
    private final Statistics counters = new Statistics();

    /**
     * The names and signatures (identifying texts) of the behaviour changes reported so far. This set is shared with
     * the summaries that {@link #forFurtherSearch} returns.
     */
    private final Set<String> reportedChanges;

    /** The behaviour changes that do not fail the run. */
    private List<TestResult> changes = List.of();

    /**
     * Whether the report has a row for those changes, which says "no behaviour change" if there are none. False, for
     * example, if nothing was compared with the unpatched kernel.
     */
    private boolean hasRowForChanges;

    /** The description of the search; null if there was none. */
    private KernelReport.@Nullable SearchDescription search;

    /** Which changed lines have run; null until the coverage is known. */
    private @Nullable CoverageReport coverage;

    /** The number of counterexamples that this kernel cannot replay. */
    private int unreplayableCount;

    private boolean hasEndedAtBoot;

    /** The title of the patch series under test; empty without one. */
    private String patch = "";

    /** Creates an empty summary. */
    public KernelSummary() {
        this(new HashSet<>());
    }

    private KernelSummary(Set<String> reportedChanges) {
        this.reportedChanges = reportedChanges;
    }

    // Results.

    public void add(TestResult test) {
        tests.add(test);
    }

    /** Adds a test result for something that the run has observed. {@link VerdictTable} decides whether it passes. */
    public void add(Evidence evidence) {
        add(VerdictTable.judge(evidence));
    }

    /** Adds the result of one of the user's tests. Even if it passes or is skipped, the report shows its details. */
    public void addWithDetails(TestResult test) {
        add(test);
        if (test.verdict() == Verdict.PASS || test.verdict() == Verdict.SKIP) {
            note(Topic.OUTPUT, String.join("\n", RunReport.testLines(test, Colours.PLAIN)) + "\n\n");
        }
    }

    public List<TestResult> tests() {
        return tests;
    }

    /** Where this run shows the tables of outcomes of its litmus tests. */
    public TableDisplay tableDisplay() {
        return tableDisplay;
    }

    // Notes and caveats.

    /** Adds a note to both forms of the report. */
    public void note(Topic topic, String text) {
        notes.add(new Note(topic, text, Relevance.THIS_RUN));
    }

    /** Adds a note that does not depend on the patch. The brief form leaves it out if the patch passes. */
    public void backgroundNote(Topic topic, String text) {
        notes.add(new Note(topic, text, Relevance.BACKGROUND));
    }

    /** Adds a note to the complete form only. */
    public void detailNote(Topic topic, String text) {
        notes.add(new Note(topic, text, Relevance.DETAIL));
    }

    void addNote(Note note) {
        notes.add(note);
    }

    /** Adds a remark to the verdict's line, whatever the verdict. */
    public void addCaveat(String text) {
        if (!caveats.contains(text)) {
            caveats.add(text);
        }
    }

    /**
     * Names a file that was written.
     *
     * @param withheld whether the file shows a possible security bug, whose details the report leaves out. The notes
     *     then say how to report such a bug
     */
    public void noteWrittenFile(Path file, boolean withheld) {
        note(Topic.FILE, "written to " + file);
        if (withheld) {
            Redaction.ADVICE.lines().forEach(advice -> note(Topic.FILE, advice));
        }
    }

    /** Adds an error about a file. The text starts with its path. */
    public void noteFileError(String text) {
        note(Topic.FILE, text);
    }

    /** Names the file of a failing program that was not minimised, because the run ended too early. */
    public void noteUnshrunkFile(Path file) {
        note(Topic.FILE, "a failure was not shrunk; written to " + file);
    }

    // Counters.

    /** Sets the description of the search, and adds its counters. */
    public void addSearch(KernelReport.SearchDescription description, Statistics counts) {
        search = description;
        counters.add(counts);
    }

    /** Adds the counters of runs outside a search. */
    public void addCounters(Statistics counts) {
        counters.add(counts);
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
            detailNote(Topic.GUEST, error.toString());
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

    void countUnreplayableFile() {
        unreplayableCount++;
    }

    // The patch, its behaviour changes and its coverage.

    public void setPatchTitle(String title) {
        patch = title;
    }

    /** The title of the series under test; empty without one. */
    public String patch() {
        return patch;
    }

    /**
     * Records that the kernel was compared with the unpatched one, and adds the behaviour changes found, which may be
     * none.
     *
     * @param changesFailRun if true, the report shows the changes among the failures, and not in a row of their own
     */
    public void addComparison(List<TestResult> found, boolean changesFailRun) {
        tests.addAll(found);
        if (!changesFailRun || found.isEmpty()) {
            hasRowForChanges = true;
            changes = Stream.concat(changes.stream(), found.stream()).toList();
        }
    }

    /**
     * Records a behaviour change, and returns whether it is new. A change is new if both its name and its signature
     * are.
     */
    public boolean recordChangeIfNew(String name, String signature) {
        return reportedChanges.add(name) && reportedChanges.add(signature);
    }

    public List<TestResult> changes() {
        return changes;
    }

    /** Records that the run ended before any test could start. The coverage is then unknown. */
    public void markEndedAtBoot() {
        hasEndedAtBoot = true;
    }

    boolean hasEndedAtBoot() {
        return hasEndedAtBoot;
    }

    void setCoverage(CoverageReport report) {
        coverage = report;
    }

    // Other summaries.

    /**
     * Returns an empty summary for a further search that follows this one, for example on kernels with lockdep. The new
     * summary will not report the behaviour changes of this summary again.
     */
    public KernelSummary forFurtherSearch() {
        KernelSummary further = new KernelSummary(reportedChanges);
        further.patch = patch;
        return further;
    }

    /**
     * Adds what a further search has tested, and its behaviour changes.
     *
     * @param name what sets the search apart, such as {@code with lockdep}
     */
    public void addFurtherSearch(KernelSummary further, String name, List<TestResult> furtherChanges) {
        KernelReport.SearchDescription description = further.search;
        if (description != null) {
            detailNote(Topic.SEARCHED, name + ": " + description.extent());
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
            addComparison(furtherChanges, /* changesFailRun= */ false);
        }
    }

    /** Adds the notes and caveats of another summary. */
    public void addNotes(KernelSummary other) {
        notes.addAll(other.notes);
        caveats.addAll(other.caveats);
    }

    /** Adds the results and notes of one kernel, in a run that tests several kernels. */
    public void addKernel(String name, KernelSummary kernel) {
        kernel.tests.forEach(test -> addWithDetails(test.withName(test.name() + " on " + name)));
        // The OUTPUT notes have the details of the tests, which the line above has added with the kernel's name.
        kernel.notes.stream().filter(note -> note.topic() != Topic.OUTPUT).forEach(notes::add);
        kernel.caveats.forEach(this::addCaveat);
        counters.add(kernel.counters);
    }

    // The end of the run.

    /**
     * Ends the run, and returns its report. This adds the notes on the counters, and marks the failures that the user's
     * {@code --baseline} file lists as known. Call this method only once.
     *
     * @param results the {@link #tests}, to which the caller may have added explanations
     * @param passMessage the message for a PASS. If it is empty, the message says how much was tested
     */
    public KernelReport report(List<TestResult> results, RunContext context, String passMessage) {
        CounterNotes.addTo(this, counters, errorsAfterBoot());
        noteUnreplayableFiles();
        noteFailuresInBaseline(results, context);
        RunResult afterBaseline = context.baseline().markKnownFailures(new RunResult(results, List.of()));
        boolean interrupted = context.stop().shouldStop();
        // An interrupted run must not pass.
        List<TestResult> finalResults = (interrupted ? afterBaseline.interrupted() : afterBaseline).tests();
        return new KernelReport(
                patch,
                finalResults,
                hasRowForChanges ? changes : null,
                caveats,
                coverage,
                search,
                notes,
                counters.byLabel(),
                passMessage.isEmpty() ? "no new failure in " + describeExtent(finalResults) : passMessage);
    }

    private void noteUnreplayableFiles() {
        if (unreplayableCount > 0) {
            backgroundNote(
                    Topic.SKIPPED,
                    Phrases.count(unreplayableCount, "counterexample") + " that this kernel cannot replay");
        }
    }

    private void noteFailuresInBaseline(List<TestResult> results, RunContext context) {
        List<String> accepted = ExcusedFailureNotes.signaturesInBaseline(results, context);
        accepted.forEach(signature -> note(Topic.KNOWN, signature + " (accepted by --baseline)"));
        if (!accepted.isEmpty()) {
            caveats.add(accepted.size() + " accepted by --baseline");
        }
    }

    /**
     * Says how much was tested, for the message of a PASS. A run without a search is described by the number of
     * counterexamples that it has replayed.
     */
    private String describeExtent(List<TestResult> finalResults) {
        KernelReport.SearchDescription description = search;
        if (description != null) {
            return description.extent();
        }
        long skipped = finalResults.stream()
                .filter(test -> test.verdict() == Verdict.SKIP)
                .count();
        String replayed = Phrases.count(finalResults.size() - skipped, "counterexample");
        return skipped == 0 ? replayed : replayed + "; " + skipped + " skipped";
    }
}
