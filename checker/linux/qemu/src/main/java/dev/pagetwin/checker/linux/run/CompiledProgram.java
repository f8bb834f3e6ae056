package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.ProgramMonitor;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.ProgramReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.series.kbuild.program.ProgramBuilder;
import dev.pagetwin.checker.linux.triage.ProgramJudgement;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.GuestError;
import dev.pagetwin.checker.linux.verdict.ProgramEvidence.ProgramEnd;
import dev.pagetwin.checker.linux.verdict.ProgramEvidence.ProgramProblem;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A user's C program or a kernel selftest, ready to run in guests that have {@code archive} in their initramfs.
 *
 * @param isSelftestOfBase matters because many selftests have cases that fail in our guest on any kernel
 */
public record CompiledProgram(String name, byte[] archive, boolean isSelftestOfBase) {
    private static final int BYTES_PER_MEGABYTE = 1 << 20;

    private static final long MAX_INSTRUCTIONS = 20_000_000_000L;

    /** For each NUMA node. Selftests use far more memory than a search. */
    private static final int EXTRA_MEGABYTES = 192;

    /** A guest gets memory for the archive in whole steps of this size, rounded down. */
    private static final int MEGABYTES_STEP = 8;

    private static final String HUGETLB_POOL = "hugepagesz=2M hugepages=16 ";

    /** Returns the program's coverage of the base. */
    BitSet runAndReport(KernelRun run) {
        BitSet ranOnBase = new BitSet();
        VmConfig vm = run.target().vm();
        Directories.withTemporary(Directories.parent(vm.initramfs()), workDirectory -> {
            Path initramfs = ProgramBuilder.initramfs(vm, archive, workDirectory);
            ranOnBase.or(runInGuests(run, initramfs));
        });
        return ranOnBase;
    }

    private BitSet runInGuests(KernelRun run, Path initramfs) {
        VmConfig testedVm = run.target().vm();
        VmConfig baseVm = run.target().base();
        RunningProgram progressOnTested =
                new RunningProgram(name, run.context(), /* showsOutput= */ true, System::nanoTime);
        RunningProgram progressOnBase =
                new RunningProgram(name + " on the base", run.context(), /* showsOutput= */ false, System::nanoTime);
        BitSet ranOnBase = new BitSet();
        try (Runner testedRunner = new Runner(guestWithProgram(testedVm, initramfs));
                Runner baseRunner = baseVm == null ? null : new Runner(guestWithProgram(baseVm, initramfs))) {
            ProgramJudgement.Kernel tested = monitored(testedRunner, progressOnTested);
            ProgramJudgement.Kernel base = baseRunner == null ? null : monitored(baseRunner, progressOnBase);
            addResults(ProgramJudgement.of(tested, base), run);
            run.runner().coverage().or(testedRunner.coverage());
            if (baseRunner != null) {
                ranOnBase.or(baseRunner.coverage());
            }
        } catch (GuestException e) {
            addGuestError(e, progressOnTested, run);
        }
        return ranOnBase;
    }

    private void addGuestError(GuestException cause, RunningProgram progress, KernelRun run) {
        boolean isInterrupted = run.context().stop().shouldStop();
        TestResult result = VerdictTable.judge(new GuestError(name, cause, isInterrupted));
        String output = String.join("\n", ProgramReport.excerpt(progress.output()));
        run.summary().addWithDetails(result.withDetail(output));
    }

    private VmConfig guestWithProgram(VmConfig vm, Path initramfs) {
        int wholeSteps = archive.length / (MEGABYTES_STEP * BYTES_PER_MEGABYTE);
        int archiveMegabytes = wholeSteps * MEGABYTES_STEP;
        String pool = vm.parameters().contains("hugepages=") ? "" : HUGETLB_POOL;
        return vm.withInitramfsAndExtraRam(initramfs, EXTRA_MEGABYTES + archiveMegabytes)
                .withParameters(pool + vm.parameters());
    }

    private static ProgramJudgement.Kernel monitored(Runner runner, RunningProgram progress) {
        return (delay, checksLeaks) ->
                ProgramMonitor.run(runner, delay, checksLeaks, MAX_INSTRUCTIONS, progress.watcherOfRun(delay));
    }

    private void addResults(ProgramJudgement judgement, KernelRun run) {
        KernelSummary summary = run.summary();
        List<TestResult> tests = results(
                judgement, run.signaturesThatExcuseFailures(), run.context().baseline());
        int lastIndex = tests.size() - 1;
        tests.subList(0, lastIndex).forEach(summary::add);
        summary.addWithDetails(withOutput(tests.get(lastIndex), judgement, run));
        summary.addRulesForReview(judgement.onTested().rulesForReview());
        for (ProgramJudgement.Problem problem : judgement.problems()) {
            if (problem.blame() == ProgramJudgement.Blame.KNOWN) {
                summary.note(Topic.KNOWN, name + ": " + judgement.publicText(problem));
                summary.addCaveat(name + " fails on the base too");
            }
        }
    }

    private TestResult withOutput(TestResult test, ProgramJudgement judgement, KernelRun run) {
        ProgramReport report = new ProgramReport(name, judgement);
        String ownDetail = test.detail().isEmpty() ? "" : test.detail() + "\n";
        List<String> outputLines = report.detail(writeOutput(report, run));
        return test.withDetail(ownDetail + String.join("\n", outputLines));
    }

    /** Returns at least one result. {@code knownSignatures} is empty if there is a base. */
    List<TestResult> results(ProgramJudgement judgement, Set<String> knownSignatures, Baseline accepted) {
        List<TestResult> tests = new ArrayList<>();
        for (ProgramJudgement.Problem problem : judgement.problems()) {
            TestResult test =
                    VerdictTable.judge(new ProgramProblem(name, problem, judgement, isSelftestOfBase, knownSignatures));
            // addResults() writes a note on a problem that the base has too.
            boolean baseFailsToo = test.isKnownFailure() && judgement.onBase() != null;
            if (!baseFailsToo) {
                tests.add(test);
            }
        }
        ProgramEnd end = new ProgramEnd(name, judgement.onTested());
        if (mustReportEnd(end, tests, accepted)) {
            tests.add(VerdictTable.judge(end));
        }
        return tests;
    }

    private static boolean mustReportEnd(ProgramEnd end, List<TestResult> problems, Baseline accepted) {
        if (problems.isEmpty() || end.hasUsedUpBudget()) {
            return true;
        }
        // A known crash is excused, but the user must learn that the rest of the program has not run.
        boolean areAllExcused =
                problems.stream().allMatch(test -> test.isKnownFailure() || accepted.accepts(test.signature()));
        return areAllExcused && !end.run().hasEnded();
    }

    /** Output that may reveal a security bug goes to a private directory. Null if no file is needed or written. */
    private static @Nullable Path writeOutput(ProgramReport report, KernelRun run) {
        boolean withheld = report.mustWithholdOutput();
        Path file = Output.freeName(report.logFile(run.failureReporter().directory(withheld)));
        boolean isWritten = report.isAbridged() && run.failureReporter().write(file, report.completeOutput(), withheld);
        return isWritten ? file : null;
    }

    /** Shows the progress of a user's program on one kernel, and perhaps the output of a long first run. */
    static final class RunningProgram {
        /** The output of a run that is shorter than this is shown only in the report. */
        private static final Duration DELAY_BEFORE_OUTPUT = Duration.ofSeconds(1);

        private final String name;
        private final RunContext context;
        private final boolean showsOutput;
        private final LongSupplier nanoTime;
        private final StringBuilder output = new StringBuilder();
        private int charactersShown;

        RunningProgram(String name, RunContext context, boolean showsOutput, LongSupplier nanoTime) {
            this.nanoTime = nanoTime;
            this.name = name;
            this.context = context;
            this.showsOutput = showsOutput;
        }

        /** One character for each byte of the first run. Empty unless {@code showsOutput} is set. */
        String output() {
            return output.toString();
        }

        /** {@code runIndex} counts from 0. */
        ProgramMonitor.Watcher watcherOfRun(int runIndex) {
            long startNanos = nanoTime.getAsLong();
            return new ProgramMonitor.Watcher() {
                @Override
                public boolean shouldContinue(long instructions) {
                    String activity = name + ", start time " + (runIndex + 1) + ", " + instructions / 1_000_000
                            + " million instructions";
                    context.progress().at(activity, /* steps= */ 0, /* max= */ 0);
                    return !context.stop().shouldStop();
                }

                @Override
                public void onOutput(String text) {
                    if (runIndex == 0 && showsOutput) {
                        output.append(text);
                        if (nanoTime.getAsLong() - startNanos >= DELAY_BEFORE_OUTPUT.toNanos()) {
                            showWholeLines();
                        }
                    }
                }
            };
        }

        private void showWholeLines() {
            int end = output.lastIndexOf("\n") + 1;
            ProgramReport.quoted(output.substring(charactersShown, end)).forEach(context.progress()::line);
            charactersShown = end;
        }
    }
}
