package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Baseline;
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
 * A user's C program or a kernel selftest that is compiled and ready to run. {@link #run} boots guests that have the
 * program in their initramfs, lets {@link ProgramJudgement} run it on the tested kernel and on the base (the kernel
 * without the patch), and turns the problems that it finds into test results.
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

    /** A guest also gets memory for the archive. That amount is rounded down to a multiple of this. */
    private static final int MEGABYTES_STEP = 8;

    /** The kernel parameters that reserve hugetlb pages, unless the user has given others. */
    private static final String HUGETLB_POOL = "hugepagesz=2M hugepages=16 ";

    /** Runs the program in guests of its own. Returns its coverage of the base, with a bit per kernel instruction. */
    BitSet run(KernelRun run) {
        BitSet ranOnBase = new BitSet();
        VmConfig vm = run.target().vm();
        Directories.withTemporary(Directories.parent(vm.initramfs()), workDirectory -> {
            Path initramfs = ProgramBuilder.initramfs(vm, archive, workDirectory);
            runInGuests(run, initramfs, ranOnBase);
        });
        return ranOnBase;
    }

    /** Runs the program on both kernels, and adds its coverage of the base to {@code ranOnBase}. */
    private void runInGuests(KernelRun run, Path initramfs, BitSet ranOnBase) {
        VmConfig vm = run.target().vm();
        VmConfig baseVm = run.target().base();
        RunningProgram progressOnTested =
                new RunningProgram(name, run.context(), /* showsOutput= */ true, System::nanoTime);
        RunningProgram progressOnBase =
                new RunningProgram(name + " on the base", run.context(), /* showsOutput= */ false, System::nanoTime);
        try (Runner tested = new Runner(guestWithProgram(vm, initramfs));
                // Without a base this runner is never used, and so never boots.
                Runner base = new Runner(guestWithProgram(baseVm == null ? vm : baseVm, initramfs))) {
            ProgramJudgement.Kernel patched = monitored(tested, progressOnTested);
            ProgramJudgement.Kernel unpatched = baseVm == null ? null : monitored(base, progressOnBase);
            addResults(ProgramJudgement.of(patched, unpatched), run);
            run.runner().coverage().or(tested.coverage());
            ranOnBase.or(base.coverage());
        } catch (GuestException e) {
            TestResult guestError = VerdictTable.judge(
                    new GuestError(name, e, run.context().stop().shouldStop()));
            run.summary()
                    .addWithDetails(
                            guestError.withDetail(String.join("\n", ProgramReport.excerpt(progressOnTested.output()))));
        }
    }

    /** Adds the program's initramfs, more memory and a hugetlb pool to the config of a guest. */
    private VmConfig guestWithProgram(VmConfig vm, Path initramfs) {
        int archiveMegabytes = archive.length / BYTES_PER_MEGABYTE / MEGABYTES_STEP * MEGABYTES_STEP;
        String pool = vm.parameters().contains("hugepages=") ? "" : HUGETLB_POOL;
        return vm.withInitramfsAndExtraRam(initramfs, EXTRA_MEGABYTES + archiveMegabytes).withParameters(pool + vm.parameters());
    }

    /**
     * Returns a way to run the program on one kernel, within the instruction limit and with its progress shown. The
     * caller picks one of several numbered start times, to vary the timing.
     */
    private static ProgramJudgement.Kernel monitored(Runner runner, RunningProgram progress) {
        return (startTime, checksLeaks) ->
                ProgramMonitor.run(runner, startTime, checksLeaks, MAX_INSTRUCTIONS, progress.watcherOfRun(startTime));
    }

    /** Adds the results to a run's summary. The last of them shows the program's output. */
    private void addResults(ProgramJudgement judgement, KernelRun run) {
        KernelSummary summary = run.summary();
        List<TestResult> tests = results(
                judgement, run.signaturesThatExcuseFailures(), run.context().baseline());
        TestResult last = tests.remove(tests.size() - 1);
        tests.forEach(summary::add);
        ProgramReport report = new ProgramReport(name, judgement);
        String ownDetail = last.detail().isEmpty() ? "" : last.detail() + "\n";
        List<String> outputLines = report.detail(writeOutput(report, run));
        summary.addWithDetails(last.withDetail(ownDetail + String.join("\n", outputLines)));
        summary.addRulesForReview(judgement.run().rulesForReview());
        for (ProgramJudgement.Problem problem : judgement.problems()) {
            if (problem.blame() == ProgramJudgement.Blame.KNOWN) {
                summary.note(Topic.KNOWN, name + ": " + judgement.publicText(problem));
                summary.addCaveat(name + " fails on the base too");
            }
        }
    }

    /**
     * Returns a result for each problem of the program, unless the base has the same problem. One more result says how
     * the program ended. It is added in three cases: there is no other result, the program has hit a limit, or an
     * excused failure has cut the program short. A failure is excused if it is known, or if {@code accepted} lists it.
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
        ProgramEnd end = new ProgramEnd(name, judgement.run());
        boolean allExcused =
                tests.stream().allMatch(test -> test.isKnownFailure() || accepted.accepts(test.signature()));
        boolean cutShortByExcusedFailure = allExcused && !judgement.run().hasEnded();
        if (tests.isEmpty() || end.reachedLimit() || cutShortByExcusedFailure) {
            tests.add(VerdictTable.judge(end));
        }
        return tests;
    }

    /**
     * If the report shows only part of the output, writes all of it to a file, and returns that file. Output that may
     * reveal a security bug goes to a private directory. Returns null if no file is needed, or the write fails.
     */
    private static @Nullable Path writeOutput(ProgramReport report, KernelRun run) {
        boolean withheld = report.mustWithholdOutput();
        Path file = report.logFile(
                withheld ? run.target().privateDirectory() : run.context().out());
        boolean isWritten = report.isAbridged() && run.failureReporter().write(file, report.completeOutput(), withheld);
        return isWritten ? file : null;
    }
}
