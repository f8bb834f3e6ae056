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
import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.verdict.Evidence;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.OutcomeTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The builder of a {@link KernelReport}. Test results alone decide the verdict. Notes say mostly what was tested and
 * what was not, and caveats are short remarks on the verdict's line.
 */
public final class KernelSummary {
    private final List<TestResult> tests = new ArrayList<>();
    private final List<Note> notes = new ArrayList<>();

    private final TableDisplay litmusTables = new TableDisplay();

    /** The executor's errors in the first boot. Repeats are not reported. */
    private final Set<String> bootErrors = new HashSet<>();

    private final List<String> caveats = new ArrayList<>();

    private final Statistics counters = new Statistics();

    private final BehaviourChanges changes;

    private KernelReport.@Nullable SearchDescription search;

    private @Nullable CoverageReport coverage;

    private int unreplayableCount;

    private boolean hasEndedAtBoot;

    private String patchTitle = "";

    private static final class BehaviourChanges {
        private final Set<String> reportedIdentifiers;

        /** Changes that fail the run are listed as failures instead. */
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

    public void add(Evidence evidence) {
        add(VerdictTable.judge(evidence));
    }

    /** The report shows the details even if the test passes or is skipped. */
    public void addWithDetails(TestResult test) {
        add(test);
        if (test.verdict() == Verdict.PASS || test.verdict() == Verdict.SKIP) {
            note(Topic.OUTPUT, String.join("\n", RunReport.testLines(test, Colours.PLAIN)) + "\n\n");
        }
    }

    public List<TestResult> tests() {
        return tests;
    }

    public TableDisplay litmusTableDisplay() {
        return litmusTables;
    }

    // Notes and caveats.

    public void note(Topic topic, String text) {
        notes.add(new Note(topic, text, Relevance.THIS_RUN));
    }

    /** For a note that does not depend on the patch. The brief form leaves it out if the patch passes. */
    public void backgroundNote(Topic topic, String text) {
        notes.add(new Note(topic, text, Relevance.BACKGROUND));
    }

    public void detailNote(Topic topic, String text) {
        notes.add(new Note(topic, text, Relevance.DETAIL));
    }

    void addNote(Note note) {
        notes.add(note);
    }

    public void addCaveat(String text) {
        if (!caveats.contains(text)) {
            caveats.add(text);
        }
    }

    /** If the file is {@code withheld} as a possible security bug, the notes say how to report it. */
    public void noteWrittenFile(Path file, boolean withheld) {
        note(Topic.FILE, "written to " + file);
        if (withheld) {
            Redaction.ADVICE.lines().forEach(advice -> note(Topic.FILE, advice));
        }
    }

    /** The message starts with its path. */
    public void noteFileError(String message) {
        note(Topic.FILE, message);
    }

    public void noteUnshrunkFile(Path file) {
        note(Topic.FILE, "a failure was not shrunk; written to " + file);
    }

    // Counters.

    public void addSearch(KernelReport.SearchDescription description, Statistics counts) {
        search = description;
        counters.add(counts);
    }

    public void addCounters(Statistics counts) {
        counters.add(counts);
    }

    /** Broken rules without known harm do not fail the run, but the report asks for a review. */
    public void addRulesForReview(Collection<String> rules) {
        rules.forEach(rule -> counters.add(CounterGroup.REVIEW, rule, 1));
    }

    /** Most of these errors are features that this kernel lacks. */
    public void addBootErrors(List<ExecutorError> errors) {
        for (ExecutorError error : errors) {
            bootErrors.add(error.toString());
            detailNote(Topic.GUEST, error.toString());
        }
    }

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

    public String patchTitle() {
        return patchTitle;
    }

    /** Records that the kernel was compared with the base. {@code found} may be empty. */
    public void addComparison(List<TestResult> found, boolean changesFailRun) {
        tests.addAll(found);
        boolean areShownAsFailures = changesFailRun && !found.isEmpty();
        if (!areShownAsFailures) {
            changes.addToList(found);
        }
    }

    /** Returns false if a change with this name, or with this signature, was recorded before. */
    public boolean recordChangeIfNew(String name, String signature) {
        return changes.recordIfNew(name, signature);
    }

    public List<TestResult> changes() {
        return changes.listed;
    }

    /** The coverage is then unknown. */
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

    /** An empty summary for a search that follows, such as with lockdep. It does not report these changes again. */
    public KernelSummary forFurtherSearch() {
        KernelSummary further = new KernelSummary(changes.forFurtherSearch());
        further.patchTitle = patchTitle;
        return further;
    }

    /** {@code name} says what sets the search apart, such as {@code with lockdep}. */
    public void addFurtherSearch(KernelSummary further, String name, List<TestResult> furtherChanges) {
        KernelReport.SearchDescription description = further.search;
        if (description != null) {
            detailNote(Topic.SEARCHED, name + ": " + description.extent());
        }
        further.notes.stream()
                .filter(note -> note.topic() == Topic.KNOWN || note.topic() == Topic.TRIAGE)
                .forEach(notes::add);
        addRulesForReview(further.counters.group(CounterGroup.REVIEW).keySet());
        further.errorsAfterBoot().forEach(error -> counters.add(CounterGroup.EXECUTOR_ERROR, error, 1));
        // An empty list would make the report say "no behaviour change", but the search may have compared nothing.
        if (!furtherChanges.isEmpty()) {
            addComparison(furtherChanges, /* changesFailRun= */ false);
        }
    }

    public void addNotesAndCaveats(KernelSummary other) {
        notes.addAll(other.notes);
        caveats.addAll(other.caveats);
    }

    public void addResultsOfKernel(String name, KernelSummary kernel) {
        kernel.tests.forEach(test -> addWithDetails(test.withName(test.name() + " on " + name)));
        // The OUTPUT notes have the details of the tests, which the line above has added with the kernel's name.
        kernel.notes.stream().filter(note -> note.topic() != Topic.OUTPUT).forEach(notes::add);
        kernel.caveats.forEach(this::addCaveat);
        counters.add(kernel.counters);
    }

    // The end of the run.

    /**
     * Ends the run, so call this only once. Marks the failures in {@code --baseline} as known.
     *
     * @param results replace {@link #tests}, so that the caller can first add details
     * @param passMessage if empty, a PASS says how much was tested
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

    /** Shows a litmus test's table in its result, unless a run that compares several kernels diverts it. */
    public static final class TableDisplay {
        private @Nullable Consumer<OutcomeTable<Sweep>> tableConsumer;

        public void divertTo(Consumer<OutcomeTable<Sweep>> comparison) {
            tableConsumer = comparison;
        }

        public boolean isInTestResult() {
            return tableConsumer == null;
        }

        /** After {@link #divertTo}, hands the table over and returns no lines. */
        public List<String> showOrDivert(OutcomeTable<Sweep> table) {
            if (tableConsumer != null) {
                tableConsumer.accept(table);
                return List.of();
            }
            return Stream.concat(table.test().questionLines().stream(), table.lines().stream())
                    .toList();
        }
    }
}
