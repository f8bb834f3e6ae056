package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Output;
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
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A user's C program or a kernel selftest that is compiled and ready to run. {@link #runAndReport} boots guests that
 * have the program in their initramfs, lets {@link ProgramJudgement} run it on the tested kernel and on the base (the
 * kernel without the patch), and turns the problems that it finds into test results.
 *
 * @param archive what the program adds to the initramfs
 * @param isSelftestOfBase whether the program is a selftest that the base has too. This affects how its failures are
 *     judged, since many selftests have cases that fail in our guest on any kernel.
 */
public record CompiledProgram(String name, byte[] archive, boolean isSelftestOfBase) {
    private static final int BYTES_PER_MEGABYTE = 1 << 20;

    /** The instructions that one run may take. */
    private static final long MAX_INSTRUCTIONS = 20_000_000_000L;

    /** The extra memory of each NUMA node. Selftests use far more memory than a search. */
    private static final int EXTRA_MEGABYTES = 192;

    /** A guest also gets memory for the archive, in whole steps of this size: none for 7 MB, and 16 MB for 20 MB. */
    private static final int MEGABYTES_STEP = 8;

    /** The kernel parameters that reserve hugetlb pages, unless the user has given others. */
    private static final String HUGETLB_POOL = "hugepagesz=2M hugepages=16 ";

    /** Runs the program in guests of its own. Returns its coverage of the base, with a bit per kernel instruction. */
    BitSet runAndReport(KernelRun run) {
        BitSet ranOnBase = new BitSet();
        VmConfig vm = run.target().vm();
        Directories.withTemporary(Directories.parent(vm.initramfs()), workDirectory -> {
            Path initramfs = ProgramBuilder.initramfs(vm, archive, workDirectory);
            ranOnBase.or(runInGuests(run, initramfs));
        });
        return ranOnBase;
    }

    /** Runs the program on both kernels, adds the results to the summary, and returns the coverage of the base. */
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

    /** Reports that the guest has failed, with the program's output until then. */
    private void addGuestError(GuestException cause, RunningProgram progress, KernelRun run) {
        boolean isInterrupted = run.context().stop().shouldStop();
        TestResult result = VerdictTable.judge(new GuestError(name, cause, isInterrupted));
        String output = String.join("\n", ProgramReport.excerpt(progress.output()));
        run.summary().addWithDetails(result.withDetail(output));
    }

    /** Adds the program's initramfs, more memory and a hugetlb pool to the config of a guest. */
    private VmConfig guestWithProgram(VmConfig vm, Path initramfs) {
        int wholeSteps = archive.length / (MEGABYTES_STEP * BYTES_PER_MEGABYTE);
        int archiveMegabytes = wholeSteps * MEGABYTES_STEP;
        String pool = vm.parameters().contains("hugepages=") ? "" : HUGETLB_POOL;
        return vm.withInitramfsAndExtraRam(initramfs, EXTRA_MEGABYTES + archiveMegabytes)
                .withParameters(pool + vm.parameters());
    }

    /**
     * Returns a way to run the program on one kernel, within the instruction limit and with its progress shown. The
     * judgement may repeat the program with different delays after the boot, to vary the timing.
     */
    private static ProgramJudgement.Kernel monitored(Runner runner, RunningProgram progress) {
        return (delay, checksLeaks) ->
                ProgramMonitor.run(runner, delay, checksLeaks, MAX_INSTRUCTIONS, progress.watcherOfRun(delay));
    }

    /** Adds the results to a run's summary. The last of them shows the program's output. */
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

    /**
     * Returns at least one result: one for each problem that the base does not have too, and if needed one that says
     * how the program ended.
     *
     * @param knownSignatures identify the kernel's known failures; empty if there is a base to compare with
     * @param accepted the failures that the user accepts, from the file given with {@code --baseline}
     */
    List<TestResult> results(ProgramJudgement judgement, Set<String> knownSignatures, Baseline accepted) {
        List<TestResult> tests = new ArrayList<>();
        for (ProgramJudgement.Problem problem : judgement.problems()) {
            TestResult test =
                    VerdictTable.judge(new ProgramProblem(name, problem, judgement, isSelftestOfBase, knownSignatures));
            // A problem that the base has too gets no result. addResults() writes a note on it instead.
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

    /** Whether the results for the program's problems would leave the user in the dark about how it ended. */
    private static boolean mustReportEnd(ProgramEnd end, List<TestResult> problems, Baseline accepted) {
        if (problems.isEmpty() || end.hasUsedUpBudget()) {
            return true;
        }
        // A known crash is excused, but the user must learn that the rest of the program has not run.
        boolean areAllExcused =
                problems.stream().allMatch(test -> test.isKnownFailure() || accepted.accepts(test.signature()));
        return areAllExcused && !end.run().hasEnded();
    }

    /**
     * If the report shows only part of the output, writes all of it to a file, and returns that file. Output that may
     * reveal a security bug goes to a private directory. Returns null if no file is needed, or the write fails.
     */
    private static @Nullable Path writeOutput(ProgramReport report, KernelRun run) {
        boolean withheld = report.mustWithholdOutput();
        Path file = Output.freeName(report.logFile(run.failureReporter().directory(withheld)));
        boolean isWritten = report.isAbridged() && run.failureReporter().write(file, report.completeOutput(), withheld);
        return isWritten ? file : null;
    }
}
