package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Replay;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.report.Replayed;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.DesignOutput;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Thrown;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Replays files on the user's design or, without one, each on its seeded bug and on the reference. */
final class Replays {
    private final @Nullable Design target;
    private final Compare compare;
    private final Replay replay = new Replay(Twin::run);
    private final List<TestResult> tests = new ArrayList<>();
    private final List<String> unreadable = new ArrayList<>();
    private final List<Counterexample> ranOnTarget = new ArrayList<>();
    private final Set<String> reproduced = new HashSet<>();

    private Replays(@Nullable Design target, Compare compare) {
        this.target = target;
        this.compare = compare;
    }

    /** Replays every file, even if some cannot be read. */
    static Replays of(List<Path> files, @Nullable Design target, Compare compare, RunContext context) {
        Replays replays = new Replays(target, compare);
        for (Path file : files) {
            if (context.stop().requested()) {
                break;
            }
            context.progress().at(String.valueOf(file.getFileName()), replays.tests.size(), files.size());
            replays.tests.add(replays.replayFile(file));
        }
        return replays;
    }

    private TestResult replayFile(Path path) {
        try {
            CexFiles.Input input = CexFiles.input(path);
            if (input.hasSystemCalls()) {
                return TestResult.of(input.name(), Verdict.SKIP, "a program of system calls needs --kernel or --linux");
            }
            CexFile file = input.steps();
            CexFiles.check(
                    file,
                    target == null
                            ? ReplayCost.tooLongToReplay(file.counterexample())
                            : ReplayCost.tooLongToRun(file.counterexample()));
            if (target == null) {
                return onSeededBug(file);
            }
            return onDesign(file, target);
        } catch (BadInput e) {
            unreadable.addAll(e.lines());
            return TestResult.of(
                            path.toString(), Verdict.INCONCLUSIVE, e.lines().get(0))
                    .withLocation(Locations.stale(path.toString()));
        }
    }

    private TestResult onSeededBug(CexFile file) {
        Counterexample cex = file.counterexample();
        Design design = DesignTarget.designOf(cex, null);
        List<String> findings = design == null
                ? List.of(DesignTarget.unknown(cex))
                : replay.findings(file, design, Designs.reference());
        String message = String.join("; ", findings).replace(file.name() + ": ", "");
        if (design == null || !findings.isEmpty() && !replay.reproduces(cex, design, Designs.reference())) {
            return TestResult.of(file.name(), Verdict.FAIL, message)
                    .withSignature(cex.id() + ": " + message)
                    .withLocation(Locations.stale(file.name()));
        }
        String bug = cex.bug();
        if (bug != null) {
            reproduced.add(bug);
        }
        String outdated = findings.isEmpty() ? "" : ". The file is out of date: " + message;
        return TestResult.of(file.name(), Verdict.REPRODUCED, cex.divergence().words() + outdated);
    }

    private TestResult onDesign(CexFile file, Design design) {
        TargetReplay result;
        try {
            result = TargetReplay.of(file.counterexample(), design, compare);
        } catch (RuntimeException | LinkageError e) {
            Unsupported.rethrow(e);
            // An exception in a step is a divergence, so this one comes from booting the design.
            return passOrSkip(
                    file,
                    "the design does not boot within the file's bounds, "
                            + Objects.requireNonNullElse(Thrown.place(e), e.toString()));
        }
        if (result.skipped() == null) {
            ranOnTarget.add(file.counterexample());
        }
        Divergence divergence = result.divergence();
        Counterexample failure = result.failure();
        if (divergence != null && failure != null && design instanceof UserDesign users) {
            return Failures.replayed(file, failure, divergence, users);
        }
        return divergence == null ? passOrSkip(file, result.skipped()) : Failures.replayed(file, divergence);
    }

    static TestResult passOrSkip(CexFile file, @Nullable String skipped) {
        return skipped == null
                ? TestResult.of(file.name(), Verdict.PASS, "every step agrees with the specification")
                : TestResult.of(file.name(), Verdict.SKIP, skipped);
    }

    /** Writes what the design prints in the files' steps to standard error. */
    void showDesignOutput() {
        Design design = target;
        if (design == null) {
            return;
        }
        for (Counterexample cex : ranOnTarget) {
            Bounds bounds = cex.bounds().withProfile(design.profile(cex.bounds().profile()));
            DesignOutput.show(
                    bounds,
                    design,
                    compare,
                    cex.allSteps().stream().map(Counterexample.Step::op).toList());
        }
    }

    List<TestResult> tests() {
        return tests;
    }

    /** One error message per file that could not be read. */
    List<String> unreadable() {
        return unreadable;
    }

    /** The counts and, without a target, which seeded bugs were reproduced. */
    Replayed summary() {
        List<String> findings = tests.stream()
                .filter(TestResult::isNewFailure)
                .map(test -> test.name() + ": " + test.message())
                .toList();
        Map<String, Integer> skips = new LinkedHashMap<>();
        tests.stream()
                .filter(test -> test.verdict() == Verdict.SKIP)
                .forEach(test -> skips.merge(test.message(), 1, Integer::sum));
        int testsRun = (int)
                tests.stream().filter(test -> test.verdict() != Verdict.SKIP).count();
        Map<String, Boolean> bugs = new LinkedHashMap<>();
        if (target == null) {
            SeededBugs.ALL.forEach(bug -> bugs.put(bug.id(), reproduced.contains(bug.id())));
        }
        return new Replayed(testsRun, testsRun - findings.size(), findings, bugs, target != null, skips);
    }
}
