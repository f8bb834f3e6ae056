package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.explain.Hunt;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.PairModelSource;
import dev.pagetwin.checker.model.explore.Question;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.report.ExploreReport;
import dev.pagetwin.checker.model.report.Scope;
import dev.pagetwin.checker.model.report.Scope.Heading;
import dev.pagetwin.checker.model.report.html.RunPages;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.preset.Widening;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The command {@code explore}: compares a design with the specification in every reachable state of some presets. A
 * <em>preset</em> is a small, named machine configuration with a set of operations.
 *
 * <ol>
 *   <li>Each preset takes over the design's settings for when tags are saved and zeroed. The preset then becomes a
 *       {@link Question}, which describes one search.
 *   <li>The searches run one after the other, on threads or on a cluster, up to the first failure. Each gives one row
 *       of the report.
 *   <li>A failure is written as a counterexample. Otherwise the summary says what was and was not tested.
 * </ol>
 *
 * @param design the scheme for managing memory tags that is under test
 * @param compare what is compared after each step
 * @param wanted the seeded (deliberately planted) bug to look for, or null for any divergence
 * @param presets the names of the presets. If the list is empty, the default is the preset of the wanted bug. If no bug
 *     is wanted either, the default is all presets that are small enough
 * @param specOnly whether to search the specification alone, without the design
 * @param symmetry whether to treat states as one if they differ only in the numbering of processes, pages or slots.
 *     Ignored if the design is not known to allow that
 * @param depth the maximum number of steps
 * @param maxStates the limit on states. Once a search has found more, it starts no further level of depth
 * @param table the file for the table of results, or null. A later command reuses the rows of an interrupted command
 */
public record ExhaustiveCheck(
        Design design,
        Compare compare,
        @Nullable SeededBug wanted,
        List<String> presets,
        boolean specOnly,
        boolean symmetry,
        int depth,
        long maxStates,
        @Nullable Path table) {
    /** A check of every state of some presets, without a limit, and with symmetry only if the design declares it. */
    public static ExhaustiveCheck of(Design design, Compare compare, List<String> presets) {
        return new ExhaustiveCheck(
                design,
                compare,
                /* wanted= */ null,
                presets,
                /* specOnly= */ false,
                /* symmetry= */ design.declaresSymmetry(),
                /* depth= */ Question.ANY,
                /* maxStates= */ Long.MAX_VALUE,
                /* table= */ null);
    }

    /**
     * Searches up to the first failure.
     *
     * @param remote the cluster to search on, or null to use this machine's threads
     * @param engine describes the threads or the cluster, for the report
     * @param writer saves the counterexample of a failure
     * @throws BadInput if a preset is unknown, or the table cannot be written
     */
    public RunResult run(
            Explorer explorer,
            @Nullable Remote remote,
            String engine,
            boolean verbose,
            FailureWriter writer,
            RunContext context) {
        return search(questions(), explorer, remote, engine, verbose, writer, context)
                .result();
    }

    /**
     * The result of all searches.
     *
     * @param rulesForReview the advisory rules that the design has broken. Breaking them is no failure, but a human
     *     should look at it
     */
    private record SearchOutcome(RunResult result, List<String> rulesForReview) {}

    /** Runs the searches, and builds the report from their results. */
    private SearchOutcome search(
            List<Question> questions,
            Explorer explorer,
            @Nullable Remote remote,
            String engine,
            boolean verbose,
            FailureWriter writer,
            RunContext context) {
        Throughput throughput = new Throughput();
        // The reference design is pagetwin's own correct implementation. When it runs without a seeded bug, each
        // operation that a preset enables must run at least once.
        boolean requiresEveryOperation = wanted == null && design == Designs.reference();
        TableFile tableFile = table == null ? null : new TableFile(table, design, requiresEveryOperation);
        Function<Question, ExplorationResult> searcher = question -> {
            if (remote == null) {
                return explorer.explore(question, context.stop(), context.progress(), throughput);
            }
            return explorer.explore(
                    question, modelSource(question, remote), remote.cluster(), context.progress(), throughput);
        };
        List<ExplorationResult> rows = searchEach(questions, searcher, tableFile, context);
        ExplorationResult lastRow = rows.get(rows.size() - 1);
        // failing() gives the steps that lead to a failure, or null if the search has found none.
        boolean failed = lastRow.failing() != null;
        List<String> notSearched = failed ? List.of() : presetNamesFrom(rows.size(), questions);
        List<String> notes = notes(questions, rows, failed);
        List<String> tableNotes = List.of();
        if (tableFile != null) {
            tableFile.finish(notSearched, context.stop().shouldStop());
            tableNotes = tableFile.notes();
        }
        notes.addAll(tableNotes);
        Counterexample cex = counterexample(lastRow, wanted);
        String cexFileName = cex == null ? null : cex.id() + Counterexamples.EXTENSION;
        ExploreReport report = new ExploreReport(
                subject() + ", " + engine,
                notes,
                requiresEveryOperation,
                rows,
                cex,
                cexFileName,
                notSearched,
                design.untested());
        RunResult result = new RunResult(
                testResults(report, cex, writer, context),
                verbose ? report.lines() : summary(report, tableNotes),
                report.conclusion(),
                report.json(),
                verdictLine ->
                        RunPages.of(report, Failures.link(cex), throughput).html(verdictLine));
        return new SearchOutcome(result, report.forReview());
    }

    /**
     * Runs the searches in their order, up to the first failure or an interrupt. A result that the table file has kept
     * from an interrupted command is reused.
     */
    private static List<ExplorationResult> searchEach(
            List<Question> questions,
            Function<Question, ExplorationResult> searcher,
            @Nullable TableFile tableFile,
            RunContext context) {
        List<ExplorationResult> rows = new ArrayList<>();
        for (Question question : questions) {
            ExplorationResult row = tableFile == null ? null : tableFile.reuse(question);
            if (row == null) {
                row = searcher.apply(question);
                if (tableFile != null) {
                    // The table also lists the presets that are still to be searched, in case the command is
                    // interrupted.
                    tableFile.add(row, presetNamesFrom(rows.size() + 1, questions));
                }
            }
            rows.add(row);
            if (row.failing() != null || context.stop().shouldStop()) {
                break;
            }
        }
        return rows;
    }

    /** The results that decide the verdict. Writes the counterexample, if there is one. */
    private List<TestResult> testResults(
            ExploreReport report, @Nullable Counterexample cex, FailureWriter writer, RunContext context) {
        // withRemedy() adds the design's advice on how to get its untested parts tested.
        List<TestResult> tests = new ArrayList<>(DesignCoverage.withRemedy(report.tests(), design));
        if (cex != null) {
            tests.add(writer.write(cex, design, /* notes= */ List.of()));
        }
        // The baseline lists the failures that the user accepts. The states beyond such a failure stay untested.
        boolean stoppedAtKnownFailure = tests.stream()
                .anyMatch(test -> test.isNewFailure() && context.baseline().accepts(test.signature()));
        if (stoppedAtKnownFailure) {
            tests.add(ModelVerdicts.judge(
                    // Gaps stands for something that was not tested, which rules out a pass.
                    new Gaps("search", "an exhaustive search cannot continue past a known failure")));
        }
        return tests;
    }

    /** The lines that are printed without {@code --verbose}: what was tested and, after a pass, what was not. */
    private List<String> summary(ExploreReport report, List<String> tableNotes) {
        List<ExplorationResult> rows = report.rows();
        Scope scope = new Scope(describeTested(rows));
        if (rows.stream().anyMatch(row -> row.failing() != null)) {
            List<String> lines = new ArrayList<>(scope.lines());
            // A failure of the specification alone has no counterexample file, so its steps are printed here.
            lines.addAll(report.traceOfSpecification());
            return lines;
        }
        scope.add(Heading.REVIEW, DesignCoverage.needingReview(report.forReview()))
                .add(Heading.NOTE, otherChoices(rows))
                .add(Heading.NOTE, tableNotes)
                // This command runs a model, and never Linux's own code.
                .add(Heading.NOT_TESTED, Scope.LINUX)
                .add(Heading.NOT_TESTED, "larger machines, and other combinations of features")
                // Reservations are the parts of the design that were not checked.
                .add(Heading.NOT_TESTED, design.reservations())
                .add(
                        Heading.NOT_TESTED,
                        DesignCoverage.inapplicable(DesignPresets.skipReasons(selectedPresets(), design)));
        if (!report.neverRan().isEmpty()) {
            scope.add(Heading.NOT_TESTED, "operations that never ran: " + Phrases.first(3, report.neverRan()));
        }
        // The summary must stay short. It leaves room for the verdict and one other line, and refers to --verbose for
        // the rest.
        return scope.linesAbove(report.conclusion(), /* otherLines= */ 1, "--verbose");
    }

    /** Says what was tested: the subject, the presets and their largest sizes. */
    private String describeTested(List<ExplorationResult> rows) {
        List<Preset> searched =
                rows.stream().map(row -> row.question().preset()).toList();
        String subject = wanted == null ? Scope.subject(design) : "the seeded bug " + wanted.id();
        boolean complete = rows.stream().allMatch(row -> row.isExhausted() && row.failing() == null);
        int processes = largest(searched, Bounds::mms);
        String tested = specOnly ? "the specification alone" : subject + " against the specification";
        String where = (complete ? "in every state of " : "in some states of ")
                + Phrases.first(2, searched.stream().map(Preset::name).toList());
        String sizes = (processes == 1 ? "1 process" : processes + " processes") + ", "
                + Phrases.count(largest(searched, Bounds::pages), "page") + " and "
                + Phrases.count(largest(searched, Bounds::slots), "swap slot");
        return tested + ", " + where + ", with up to " + sizes + describeSituationsReached(rows);
    }

    /**
     * Names the special situations that widened presets have reached. A widened preset is a larger variant of another
     * preset, made to reach one rare situation. The report names that situation, since the sizes alone would not show
     * it.
     */
    private static String describeSituationsReached(List<ExplorationResult> rows) {
        Set<String> goals = new TreeSet<>();
        for (ExplorationResult row : rows) {
            Widening widening = row.question().preset().widening();
            // wideStates() counts the states that are in that situation, and goal() describes the situation.
            if (widening != null && row.wideStates() > 0) {
                goals.add(widening.goal());
            }
        }
        return goals.isEmpty() ? "" : "; it reached " + String.join(", and ", goals);
    }

    private static int largest(List<Preset> searched, ToIntFunction<Bounds> size) {
        return searched.stream().map(Preset::bounds).mapToInt(size).max().orElse(0);
    }

    /**
     * Runs the searches as one part of a JUnit suite that also has a random search. If the design has infinitely many
     * states, or its state cannot be copied, this part is skipped.
     *
     * <p>A design can declare {@code @Sometimes} conditions, which some test must reach. They may need other presets,
     * so only the random search judges them.
     */
    public RunResult runBesideSearch(FailureWriter writer, RunContext context) {
        List<Question> questions;
        try {
            // A "trusting" search assumes that the specification is correct, and saves time by not checking the
            // specification's own invariants. It loses some statistics, which a JUnit test does not print anyway.
            questions = questions().stream()
                    .map(question -> question.trusting(true))
                    .toList();
        } catch (Unsupported limit) {
            // Report the design's untested parts, and why this search was skipped.
            List<TestResult> tests = new ArrayList<>(DesignCoverage.gaps(design));
            tests.add(ModelVerdicts.judge(new Inapplicable("exhaustive search", String.valueOf(limit.getMessage()))));
            return new RunResult(tests, List.of());
        }
        Options options = Options.defaults();
        SearchOutcome outcome = search(
                questions,
                new Explorer(options),
                /* remote= */ null,
                Phrases.count(options.workers(), "thread"),
                /* verbose= */ false,
                writer,
                context);
        RunResult result = outcome.result();
        List<TestResult> tests = result.tests().stream()
                .filter(test -> !test.name().equals(ExploreReport.SOMETIMES))
                .toList();
        // A test prints only the conclusion, so the conclusion must also name the rules that need review.
        List<String> parts = new ArrayList<>();
        // The conclusion of a pass can stay. Otherwise count the results anew, without the @Sometimes result.
        parts.add(result.verdict() == Verdict.PASS ? result.conclusion() : new RunResult(tests, List.of()).counts());
        parts.addAll(DesignCoverage.needingReview(outcome.rulesForReview()));
        return new RunResult(tests, List.of(), String.join("; ", parts), /* json= */ null, /* html= */ null);
    }

    /** The names of the presets from the index {@code first} on. */
    private static List<String> presetNamesFrom(int first, List<Question> questions) {
        return questions.stream()
                .skip(first)
                .map(question -> question.preset().name())
                .toList();
    }

    /** The presets that the user has named, or else the default presets. */
    private List<Preset> selectedPresets() {
        if (presets.isEmpty()) {
            return wanted == null ? Presets.exhaustible() : List.of(Presets.get(wanted.preset()));
        }
        return PresetSelection.expandNames("--preset", presets);
    }

    /** One search for each selected preset that applies to the design, and for each CPU model that matters to it. */
    private List<Question> questions() {
        List<Question> questions = new ArrayList<>();
        List<Preset> applying = DesignPresets.supportedBy(selectedPresets(), design);
        List<Preset> toSearch = specOnly || wanted != null ? applying : DesignPresets.onEachCpu(applying, design);
        for (Preset preset : toSearch) {
            // Both variants take over the design's settings. forExhaustiveSearch() also changes the values that
            // programs store, so that all four bits of a tag are tested.
            Preset fitting = wanted == null
                    ? DesignPresets.forExhaustiveSearch(preset, design)
                    : DesignPresets.withProfileOfDesign(preset, design);
            // A question without a design searches the specification alone.
            Question question = Question.all(fitting, specOnly ? null : design, usesSymmetry())
                    .comparing(compare)
                    .within(depth)
                    .upTo(maxStates);
            SeededBug bug = onlyBugToReport();
            questions.add(bug == null ? question : question.onlyMatching(bug::shownBy));
        }
        if (!specOnly) {
            // The search must be able to save and restore the design's state.
            Explorer.checkSaves(design, questions.get(0).preset());
        }
        boolean isUnlimited = depth == Question.ANY && maxStates == Long.MAX_VALUE;
        if (isUnlimited) {
            // This throws if the design has infinitely many states, since the search would never end.
            design.checkFinite();
        }
        return questions;
    }

    /**
     * Returns the seeded bug if the search should stop only at that bug's failure. Returns null if it should stop at
     * any failure.
     *
     * <p>A search for a seeded bug normally ignores other failures. The exception is a bug whose expected failure is a
     * wrong result of a step ({@link Compare#RESULTS}). The design's state differs from the specification's before that
     * step. A search never continues from a state that differs, so it would never reach the expected failure.
     */
    private @Nullable SeededBug onlyBugToReport() {
        return wanted == null || wanted.compare() == Compare.RESULTS ? null : wanted;
    }

    /** A serializable description of the search, for cluster workers. */
    private PairModelSource modelSource(Question question, Remote remote) {
        DesignName name = wanted == null ? remote.design() : new DesignName(wanted.id(), "", List.of());
        SeededBug bug = onlyBugToReport();
        String bugId = bug == null ? null : bug.id();
        return new PairModelSource(
                question.preset().name(),
                /* design= */ specOnly ? null : name,
                // The preset takes over this design's settings, even if the specification is searched alone.
                name,
                question.symmetry(),
                question.depth(),
                question.maxStates(),
                bugId);
    }

    /** Whether symmetry reduction was requested, and the design is known not to depend on the numbering. */
    private boolean usesSymmetry() {
        return symmetry && (specOnly || design.savesTagsBySlot() || design.declaresSymmetry());
    }

    /** What is searched, for the report's heading. */
    private String subject() {
        String subject = "design " + design.name() + (wanted == null ? "" : " with bug " + wanted.id());
        return (specOnly ? "the specification alone" : subject) + ", symmetry " + (usesSymmetry() ? "on" : "off");
    }

    /** The notes of the full report. */
    private List<String> notes(List<Question> questions, List<ExplorationResult> rows, boolean failed) {
        List<String> notes = new ArrayList<>(symmetryNotes(questions));
        notes.addAll(DesignPresets.notes(selectedPresets(), design));
        notes.addAll(otherChoices(rows));
        notes.addAll(DesignCoverage.notes(design, failed));
        return notes;
    }

    /**
     * A note if some steps of the design differ from the reference implementation's, in ways that the specification
     * allows.
     */
    private static List<String> otherChoices(List<ExplorationResult> rows) {
        long differing = rows.stream().mapToLong(ExplorationResult::differing).sum();
        return differing == 0
                ? List.of()
                : List.of(DesignCoverage.otherChoices(Phrases.count(differing, "transition")));
    }

    /** A note if symmetry reduction was requested, but could not be used everywhere. */
    private List<String> symmetryNotes(List<Question> questions) {
        if (symmetry && !usesSymmetry()) {
            return List.of("symmetry is off: " + design.origin().whySymmetryIsOff());
        }
        List<String> withoutSymmetry = questions.stream()
                .filter(question -> usesSymmetry() && !question.symmetry())
                .map(question -> question.preset().name())
                .toList();
        return withoutSymmetry.isEmpty()
                ? List.of()
                : List.of("symmetry is off where the numbers of frames matter: " + Phrases.first(3, withoutSymmetry));
    }

    /** The counterexample of the last search, or null if that search has passed or had no design. */
    private static @Nullable Counterexample counterexample(ExplorationResult last, @Nullable SeededBug wanted) {
        List<Op> failing = last.failing();
        Design design = last.question().design();
        if (failing == null || design == null) {
            return null;
        }
        // The failing steps are already a shortest run. Hunt simplifies and describes them.
        return Hunt.shortest(design, last.compare(), wanted, last.question().preset(), failing);
    }
}
