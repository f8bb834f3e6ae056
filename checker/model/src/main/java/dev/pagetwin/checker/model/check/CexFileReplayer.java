package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexExcerpt;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.cex.Replay;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.Reproduction;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.report.FailureSentence;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.report.ReplaySummary;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Agreed;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import dev.pagetwin.checker.model.verdict.RunEvidence.RecordedFailure;
import dev.pagetwin.spec.Bounds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Replays counterexample files. On a chosen design, each must pass. Otherwise each runs on the design that it names,
 * and must fail as recorded if it names a seeded bug.
 */
public final class CexFileReplayer {
    /** Null to run each file on the design that it names. */
    private final @Nullable Design chosenDesign;

    private final Compare compare;

    private final List<TestResult> tests = new ArrayList<>();

    private final UnrunFiles unrun = new UnrunFiles();

    private final StepFileRunner stepFiles;

    private boolean hasCounterexample;

    private final List<Counterexample> replayedCounterexamples = new ArrayList<>();

    private final RunContext context;

    private final Set<String> bugsLeftOut = new HashSet<>();

    private final Replay verifier = new Replay(Run::of);

    private final List<TestResult> notReproduced = new ArrayList<>();
    private final Set<String> reproducedBugIds = new HashSet<>();

    CexFileReplayer(@Nullable Design chosenDesign, Compare compare, RunContext context) {
        this.chosenDesign = chosenDesign;
        this.compare = compare;
        this.context = context;
        this.stepFiles =
                new StepFileRunner(chosenDesign == null ? Designs.reference() : chosenDesign, compare, context);
    }

    /**
     * @param arguments what the user has named, and what was searched for the files
     * @throws BadInput if it refuses all tests
     */
    void replayNamed(List<Path> files, List<Path> arguments, Progress progress) {
        replay(files, /* isAlone= */ files.size() == 1, progress);
        unrun.rejectIfNothingRuns(tests.size());
        unrun.addLeftOut(arguments);
    }

    /** @param isAlone whether there is no other file. A litmus test is then refused, and not skipped */
    void replay(List<Path> files, boolean isAlone, Progress progress) {
        for (int i = 0; i < files.size() && !context.stop().shouldStop(); i++) {
            Path file = files.get(i);
            progress.at("replaying " + file.getFileName(), i, files.size());
            if (!isAlone && CexFiles.hasSuffix(file, CexFiles.LITMUS)) {
                unrun.skip(file.toString(), UnrunFiles.NEEDS_RUN);
            } else {
                unrun.attempt(file.toString(), file, () -> replayFile(file));
            }
        }
    }

    /** Notes that these files of seeded bugs exist, though they have not run. */
    void leaveOut(List<Path> seededFiles) {
        SeededBugs.ALL.stream()
                .filter(bug -> seededFiles.contains(bug.file()))
                .forEach(bug -> bugsLeftOut.add(bug.id()));
    }

    /**
     * Call this once, after the last file.
     *
     * @throws BadInput if all tests were refused
     */
    void reportUnrunFiles() {
        unrun.rejectIfNothingRuns(tests.size() + bugsLeftOut.size());
        unrun.reportErrors(context);
        tests.addAll(unrun.results());
    }

    private void replayFile(Path path) {
        CexFiles.Input input = CexFiles.readUnparsed(path);
        if (StepFileRunner.isStepFile(input)) {
            tests.add(stepFiles.run(Path.of(input.name()), input.bytes()));
            return;
        }
        hasCounterexample = true;
        List<CexExcerpt> excerpts = input.excerpts();
        boolean hasRefusedPart = unrun.addUnreadParts(input, path);
        if (excerpts.isEmpty() && !hasRefusedPart) {
            input.rejectPastedSteps();
            // The parser says what the file has in place of a counterexample.
            tests.add(replay(input.parseSteps()));
        }
        for (CexExcerpt excerpt : excerpts) {
            String label = excerpt.label();
            if (excerpt.hasSystemCalls()) {
                unrun.skip(label, "a program of system calls needs pagetwin linux replay");
            } else {
                unrun.attempt(label, path, () -> {
                    TestResult result = replay(input.parseSteps(excerpt));
                    tests.add(excerpts.size() == 1 ? result : result.withName(label));
                });
            }
        }
        input.rejectPastedSteps();
    }

    private TestResult replay(CexFile file) {
        Design given = chosenDesign;
        return given == null ? replayOnItsOwnDesign(file) : replayOnDesign(file, given, compare);
    }

    /** A file without a seeded bug records a real bug, and is a regression test: its steps must pass. */
    private TestResult replayOnItsOwnDesign(CexFile file) {
        Counterexample cex = file.counterexample();
        Design design = DesignTarget.designToRun(cex, /* given= */ null);
        if (design == null) {
            throw new BadInput(file.name() + ": " + DesignTarget.unknownDesignMessage(cex));
        }
        String bug = cex.bug();
        try {
            return bug == null ? replayOnDesign(file, design, cex.compare()) : replaySeededBug(file, bug, design);
        } catch (ReferenceBug referenceBug) {
            return failureOfReference(file, referenceBug);
        }
    }

    /**
     * A seeded bug's file passes if its steps still fail as recorded, and pass on the reference design. If only details
     * such as the wording differ, the file passes with a remark that it is out of date.
     *
     * @throws BadInput if the replay would take too long
     */
    private TestResult replaySeededBug(CexFile file, String bug, Design design) {
        Counterexample cex = file.counterexample();
        CexFiles.rejectIfProblem(file, ReplayCost.errorIfTooLongToRun(cex));
        // findings() is strict. reproduces() tests only the results and the failure.
        List<String> problems = verifier.findings(cex, design, Designs.reference());
        String message = String.join("; ", problems);
        if (!problems.isEmpty() && !Reproduction.reproduces(cex, design, Designs.reference())) {
            TestResult result = ModelVerdicts.judge(new RecordedFailure(file.name(), /* reproduces= */ false, message))
                    .withDetail("If the file is out of date, record it again or delete it.")
                    .withSignature(cex.id() + ": " + message)
                    .withLocation(Locations.ofStaleFile(file.name()));
            notReproduced.add(result);
            return result;
        }
        reproducedBugIds.add(bug);
        String outdated = problems.isEmpty() ? "" : ". The file is out of date: " + message;
        Run replayed = Run.of(cex.bounds(), design, cex.compare(), cex.ops());
        String sentence = FailureSentence.of(cex.withThrowSiteOf(replayed.divergence()));
        return ModelVerdicts.judge(new RecordedFailure(file.name(), /* reproduces= */ true, sentence + outdated))
                .withHtml(ReplayPages.ofFailure(cex, design, replayCommand(file, cex, design)));
    }

    private Map<String, Boolean> isReproducedById() {
        Map<String, Boolean> isReproducedById = new LinkedHashMap<>();
        SeededBugs.ALL.forEach(bug -> isReproducedById.put(bug.id(), reproducedBugIds.contains(bug.id())));
        return isReproducedById;
    }

    /** Every design builds on the reference, so steps that fail there too are reported for the reference. */
    private TestResult failureOfReference(CexFile file, ReferenceBug bug) {
        Counterexample cex = file.counterexample();
        Design reference = Designs.reference();
        // The steps were not shrunk for the reference, so the counterexample does not claim to be the shortest.
        Minimal unshrunk = new Minimal(bug.run().ops().size(), /* from= */ null, Minimal.Claim.UNFINISHED);
        Counterexample failure = Counterexample.ofFailingRun(
                cex.id(),
                reference.name(),
                cex.preset(),
                bug.bounds(),
                Compare.STATE,
                bug.run(),
                unshrunk,
                cex.source());
        return FailureResults.resultOfReplay(
                file, failure, bug.run().failure(), reference, replayCommand(file, failure, reference));
    }

    /** @throws BadInput if the run would take too long, or the file was made for other parameters of the design */
    private TestResult replayOnDesign(CexFile file, Design design, Compare comparison) {
        Counterexample cex = file.counterexample();
        CexFiles.rejectIfProblem(file, ReplayCost.errorIfTooLongToRun(cex));
        DesignField.requireSameParameters(cex, design);
        TargetReplay result = TargetReplay.of(cex, design, comparison);
        String skipReason = result.skipReason();
        if (skipReason != null) {
            return ModelVerdicts.judge(new Inapplicable(file.name(), skipReason));
        }
        Divergence divergence = result.divergence();
        Counterexample failingSteps = result.failure();
        if (divergence == null || failingSteps == null) {
            replayedCounterexamples.add(cex);
            return ReplayPages.withPassingRun(
                    ModelVerdicts.judge(new Agreed(file.name())),
                    cex.preset(),
                    boundsOn(design, cex),
                    design,
                    comparison,
                    cex.allOps());
        }
        replayedCounterexamples.add(failingSteps);
        return FailureResults.resultOfReplay(
                file, failingSteps, divergence, design, replayCommand(file, failingSteps, design));
    }

    private static Bounds boundsOn(Design design, Counterexample cex) {
        return cex.bounds().withProfile(design.adaptProfile(cex.bounds().profile()));
    }

    /** The command that repeats {@code failure} from any directory. A bundled file has no path, but its bug's name. */
    private String replayCommand(CexFile file, Counterexample failure, Design design) {
        Path path = Path.of(file.name()).toAbsolutePath().normalize();
        String argument = Files.exists(path)
                ? path.toString()
                : Objects.requireNonNullElse(file.counterexample().bug(), "FILE.cex");
        return chosenDesign == null
                ? ReplayCommands.forCexFile(failure, design, argument)
                : ReplayCommands.forFileOnDesign(failure, design, argument);
    }

    void showDesignOutput() {
        Design design = chosenDesign;
        if (design == null) {
            return;
        }
        for (Counterexample cex : replayedCounterexamples) {
            Run.showOutput(boundsOn(design, cex), design, compare, cex.allOps());
        }
    }

    List<TestResult> tests() {
        return tests;
    }

    String describeUnrunCounts() {
        return unrun.describeCounts();
    }

    List<TestResult> notReproduced() {
        return notReproduced;
    }

    /** Whether a file was not a step file, and so has named its own design. */
    boolean hasCounterexample() {
        return hasCounterexample;
    }

    ReplaySummary summary() {
        List<String> problems = tests.stream()
                .filter(TestResult::isNewFailure)
                .map(test -> test.name() + ": " + test.message())
                .toList();
        int testsRun = (int) tests.stream()
                .filter(test -> !test.isSkipped() && !test.isInconclusive())
                .count();
        Map<String, Boolean> caught = chosenDesign == null ? isReproducedById() : new LinkedHashMap<>();
        caught.keySet().removeAll(bugsLeftOut);
        return new ReplaySummary(
                testsRun,
                /* filesAsExpected= */ testsRun - problems.size(),
                problems,
                caught,
                /* ranOnChosenDesign= */ chosenDesign != null,
                countSkipsByReason());
    }

    private Map<String, Integer> countSkipsByReason() {
        Map<String, Integer> skips = new LinkedHashMap<>();
        for (TestResult test : tests) {
            if (test.isSkipped() && test.message().equals(TargetReplay.STALE)) {
                skips.put(test.name() + ": " + test.message() + "; record it again or delete it", 1);
            } else if (test.isSkipped()) {
                skips.merge(test.message(), 1, Integer::sum);
            }
        }
        return skips;
    }
}
