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
 * The builder of a {@link KernelReport}. The stages of a run on a kernel add to it as they go, and {@link #report}
 * builds the result. It collects:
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

    private final TableDisplay litmusTables = new TableDisplay();

    /** The errors that the executor (our program in the guest) had in the first boot. Repeats are not reported. */
    private final Set<String> bootErrors = new HashSet<>();

    private final List<String> caveats = new ArrayList<>();

    /** The counters of all searches and tests. */
    private final Statistics counters = new Statistics();

    private final BehaviourChanges changes;

    /** The description of the search; null if there was none. */
    private KernelReport.@Nullable SearchDescription search;

    /** Which changed lines have run; null until the coverage is known. */
    private @Nullable CoverageReport coverage;

    /** The number of counterexamples that this kernel cannot replay. */
    private int unreplayableCount;

    private boolean hasEndedAtBoot;

    /** The title of the patch series under test; empty without one. */
    private String patchTitle = "";

    /** The behaviour changes of a run, and whether it has looked for any. */
    private static final class BehaviourChanges {
        /** The file names and the signatures (identifying texts) of the changes reported so far. */
        private final Set<String> reportedIdentifiers;

        /** The changes that the report lists under "changed". Those that fail the run are listed as failures. */
        private List<TestResult> listed = List.of();

        /** Tells "no behaviour change" from "nothing to say about changes" when {@link #listed} is empty. */
        private boolean isListShown;

        BehaviourChanges(Set<String> reportedIdentifiers) {
            this.reportedIdentifiers = reportedIdentifiers;
        }

        /** Returns an empty list that shares with this list the memory of what was reported. */
        BehaviourChanges forFurtherSearch() {
            return new BehaviourChanges(reportedIdentifiers);
        }

        boolean recordIfNew(String name, String signature) {
            boolean isNameNew = reportedIdentifiers.add(name);
            if (!isNameNew) {
                return false;
            }
            return reportedIdentifiers.add(signature);
        }

        void addToList(List<TestResult> found) {
            isListShown = true;
            listed = Stream.concat(listed.stream(), found.stream()).toList();
        }

        @Nullable
        List<TestResult> listIfShown() {
            return isListShown ? listed : null;
        }
    }

    /** Creates an empty summary. */
    public KernelSummary() {
        this(new BehaviourChanges(new HashSet<>()));
    }

    private KernelSummary(BehaviourChanges changes) {
        this.changes = changes;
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

    /** Decides whether a litmus test's table of outcomes goes into its result, or into a comparison of kernels. */
    public TableDisplay litmusTableDisplay() {
        return litmusTables;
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

    /** Notes that a file or directory could not be written. The message starts with its path. */
    public void noteFileError(String message) {
        note(Topic.FILE, message);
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
        patchTitle = title;
    }

    /** The title of the series under test; empty without one. */
    public String patchTitle() {
        return patchTitle;
    }

    /**
     * Records that the kernel was compared with the unpatched one, and adds the behaviour changes found, which may be
     * none.
     *
     * @param changesFailRun if true, the report shows the changes among the failures, and not in a row of their own
     */
    public void addComparison(List<TestResult> found, boolean changesFailRun) {
        tests.addAll(found);
        boolean areShownAsFailures = changesFailRun && !found.isEmpty();
        if (!areShownAsFailures) {
            changes.addToList(found);
        }
    }

    /**
     * Records a behaviour change. Returns false if a change with this name, or with this signature, was recorded
     * before.
     */
    public boolean recordChangeIfNew(String name, String signature) {
        return changes.recordIfNew(name, signature);
    }

    /** The behaviour changes that do not fail the run. */
    public List<TestResult> changes() {
        return changes.listed;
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

    // Parts of a run that fill a summary of their own: a further search, the build, or one of several kernels.

    /**
     * Returns an empty summary for a further search that follows this one, for example on kernels with lockdep. The new
     * summary will not report the behaviour changes of this summary again.
     */
    public KernelSummary forFurtherSearch() {
        KernelSummary further = new KernelSummary(changes.forFurtherSearch());
        further.patchTitle = patchTitle;
        return further;
    }

    /**
     * Takes over from a summary of {@link #forFurtherSearch} what its search has tested, and adds its behaviour
     * changes.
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

    /** Takes over the notes and caveats of another summary, such as that of the build. */
    public void addNotesAndCaveats(KernelSummary other) {
        notes.addAll(other.notes);
        caveats.addAll(other.caveats);
    }

    /** Adds the results and notes of one kernel, in a run that tests several kernels. */
    public void addResultsOfKernel(String name, KernelSummary kernel) {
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
     * @param results the test results to report. These replace {@link #tests}, so that the caller can first add details
     *     to them, such as line numbers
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
                patchTitle,
                finalResults,
                changes.listIfShown(),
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
