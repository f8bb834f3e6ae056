package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.kbuild.program.ProgramBuilder;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.triage.repro.Reproducers;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.function.Function;

/**
 * Runs a failing test program again on both kernels, to collect what {@link Blame} reports about it: the changed lines
 * that it runs, and a reproducer in C. The guests of the session must still be booted.
 *
 * @param base the kernel without the series
 */
record FailingProgramRuns(KernelPair pair, BaseKernel base) {
    /**
     * Returns the changed lines that some programs run. The added lines are measured on the patched kernel, and the
     * deleted lines on the base.
     *
     * @param programs runs the programs on a kernel, and returns the instructions that they executed
     */
    CoverageReport changedLinesOf(Function<Runner, BitSet> programs) {
        CoverageReport added = pair.coverage().measureLinesOnly(instructionsOf(programs, pair.patched()));
        return base.deletedLines().isEmpty()
                ? added
                : base.deletedLines().mergeInto(added, instructionsOf(programs, base.runner()));
    }

    /** Returns the instructions that the programs run on one kernel, or none if its guest fails. */
    private static BitSet instructionsOf(Function<Runner, BitSet> programs, Runner runner) {
        try {
            return programs.apply(runner);
        } catch (GuestException | Runner.Crash _) {
            return new BitSet();
        }
    }

    /** Makes a C program that shows a failure, and tests it on both kernels. */
    Reproducers.Reproducer makeReproducer(KernelCex cex, KernelRun run) {
        Session session = pair.session();
        RunContext context = session.context();
        ProgramBuilder builder = new ProgramBuilder(
                session.kernels().target().setup(), /* linux= */ null, Overlay.NONE, context.progress());
        Path workDirectory = Directories.parent(base.vm().initramfs());
        return new Reproducers(builder, workDirectory, context.stop()).of(cex, run.runner(), base.runner());
    }
}
