package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Inputs;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.Target;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.CounterexampleDrafts;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.model.report.CexOutput;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.RecordedFailure;
import dev.pagetwin.checker.model.verdict.RunEvidence.Shrunk;
import dev.pagetwin.checker.model.verdict.RunEvidence.UnusableFile;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs {@code check}, {@code replay} and {@code shrink} on a design in this JVM: Java, or C compiled to WebAssembly.
 *
 * @param design null for the reference in {@code check}, and else for what each file names
 * @param compare without a design, a counterexample uses its recorded comparison instead
 * @param exhaustive null without {@code shrink --exhaustive}
 */
public record DesignTarget(
        @Nullable Design design,
        Compare compare,
        RandomCheck.Settings settings,
        @Nullable Explorer exhaustive) implements Target {
    @Override
    public RunResult check(RunContext context) {
        return new RandomCheck(design, compare, settings, context).run();
    }

    @Override
    public RunResult replay(List<Path> files, RunContext context) {
        return new FileCheck(design, compare, context).run(files);
    }

    /**
     * @throws BadInput if the file is unreadable or malformed, its design is unknown, or its model is too large for an
     *     exhaustive search
     */
    @Override
    public RunResult shrink(Path file, RunContext context) {
        CexFiles.Input input = CexFiles.readUnparsed(file);
        if (StepFileRunner.isStepFile(input)) {
            if (exhaustive != null) {
                throw new BadInput("--exhaustive: found the step file " + input.name() + ", expected a counterexample");
            }
            StepFileRunner runner = new StepFileRunner(design == null ? Designs.reference() : design, compare, context);
            return Watchdog.watch(() -> runner.shrink(input));
        }
        RunResult result = shrinkCounterexample(file, input.parseSteps(), context);
        return UnrunFiles.addUnread(result, input.unreadPartsAndPastedSteps());
    }

    private RunResult shrinkCounterexample(Path file, CexFile cexFile, RunContext context) {
        Counterexample cex = cexFile.counterexample();
        Design failingDesign = designToRun(cex, design);
        if (failingDesign == null) {
            throw new BadInput(cexFile.name() + ": " + unknownDesignMessage(cex));
        }
        if (exhaustive != null) {
            CexFiles.rejectIfProblem(cexFile, ReplayCost.errorIfTooManyOperations(cex));
        }
        ShrinkResults results = new ShrinkResults(file, cexFile, context);
        Divergence found =
                Run.of(cex.bounds(), failingDesign, cex.compare(), cex.ops()).divergence();
        if (!failsAsRecorded(found, cex.divergence())) {
            return results.doesNotReproduce(found);
        }
        Explorer explorer = exhaustive;
        Counterexample shrunk = explorer == null
                ? CounterexampleDrafts.shrinkFile(cex, failingDesign, context.stop())
                : explorer.findShortestCounterexample(cexFile, failingDesign, context);
        if (shrunk == null) {
            // A limit has ended the exhaustive search.
            return results.notProven();
        }
        if (!shrunk.steps().equals(cex.steps())) {
            // The steps have changed, so the recorded harm (the effect that a program sees) may no longer be right.
            shrunk = CounterexampleDrafts.withRecomputedHarm(shrunk, cex, failingDesign, context.stop());
        }
        return results.write(shrunk, /* proven= */ explorer != null);
    }

    /** Only the first recorded property must still be broken, since a newer version may find further ones. */
    private static boolean failsAsRecorded(@Nullable Divergence found, Divergence recorded) {
        List<String> firstBroken = recorded.broken().stream().limit(1).toList();
        return new FailureIdentity(recorded.failure(), firstBroken).matches(found);
    }

    /**
     * The given design, or else the file's. Null if that is unknown.
     *
     * @throws BadInput if a design is given for a seeded bug's file, or the file's parameters do not fit the design
     */
    public static @Nullable Design designToRun(Counterexample cex, @Nullable Design given) {
        String bugId = cex.bug();
        if (bugId == null) {
            if (given == null) {
                return DesignField.resolve(cex.design());
            }
            DesignField.requireSameParameters(cex, given);
            return given;
        }
        if (given != null) {
            throw new BadInput(cex.id() + ": is a counterexample of the seeded bug " + bugId
                    + ", not of your design; pagetwin replay runs its steps against your code");
        }
        SeededBug bug = SeededBugs.named(bugId);
        return bug == null ? null : bug.design();
    }

    public static String unknownDesignMessage(Counterexample cex) {
        String bug = cex.bug();
        return bug == null
                ? "the design " + cex.design() + " is not built in; give yours with --design"
                : "there is no seeded bug " + bug + "; see pagetwin list bugs";
    }

    /** Writes and reports the result of {@code shrink}. */
    private record ShrinkResults(Path path, CexFile original, RunContext context) {
        RunResult doesNotReproduce(@Nullable Divergence found) {
            String instead = found == null ? "all steps pass" : "it " + found.summary();
            RecordedFailure evidence =
                    new RecordedFailure(original.name(), /* reproduces= */ false, "does not reproduce: " + instead);
            return result(ModelVerdicts.judge(evidence), /* json= */ null);
        }

        RunResult notProven() {
            String reason = context.stop().shouldStop() ? "interrupted" : "a limit was reached";
            Shrunk evidence = new Shrunk(original.name(), /* finished= */ false, "not proven minimal: " + reason);
            return result(ModelVerdicts.judge(evidence), /* json= */ null);
        }

        /** Writes nothing if that would only put a copy beside the input. */
        RunResult write(Counterexample shrunk, boolean proven) {
            Counterexample before = original.counterexample();
            String text = Counterexamples.print(shrunk);
            boolean isUnchanged = text.equals(original.text())
                    && Inputs.isSameFile(context.out().resolve(String.valueOf(path.getFileName())), path);
            Path file = isUnchanged ? path : Output.freeName(context.out().resolve(outputFileName()), text);
            if (!isUnchanged) {
                boolean isWritten = context.tryWrite(() -> CexOutput.write(file, shrunk));
                if (!isWritten) {
                    // Print the counterexample instead, so that it is not lost.
                    return new RunResult(
                            List.of(ModelVerdicts.judge(new UnusableFile(file.toString(), "not written"))),
                            text.lines().toList());
                }
            }
            boolean stopped = context.stop().shouldStop();
            String note = "";
            if (stopped) {
                note = ", interrupted";
            } else if (proven) {
                note = ", shortest possible";
            } else if (isUnchanged) {
                note = ", cannot be shrunk further";
            }
            Document json = new Document(before.steps().size(), shrunk.steps().size(), CexJson.of(shrunk));
            String message = Phrases.count(shrunk.steps().size(), "step")
                    + note
                    + (isUnchanged
                            ? ""
                            : ", was " + Phrases.count(before.steps().size(), "step"));
            return result(
                    ModelVerdicts.judge(new Shrunk(file.toString(), /* finished= */ !stopped, message))
                            .withCounterexample(file),
                    json);
        }

        private String outputFileName() {
            boolean isStandardInput = path.toString().equals("-");
            if (isStandardInput) {
                return original.counterexample().id() + Counterexamples.EXTENSION;
            }
            return CexOutput.nameOfShrunk(path, context.out());
        }

        private static RunResult result(TestResult test, @Nullable Document json) {
            return new RunResult(List.of(test), List.of(), test.name() + ": " + test.message(), json, /* html= */ null);
        }

        private record Document(int before, int after, CexJson counterexample) {}
    }
}
