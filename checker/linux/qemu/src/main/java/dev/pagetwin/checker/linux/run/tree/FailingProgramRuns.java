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

/** Runs a failing program again on both kernels, for {@link Blame}. The session's guests must still be booted. */
record FailingProgramRuns(KernelPair pair, BaseKernel base) {
    /** Added lines are measured on the patched kernel, and deleted lines on the base. */
    CoverageReport changedLinesOf(Function<Runner, BitSet> programs) {
        CoverageReport added = pair.coverage().measureLinesOnly(instructionsOf(programs, pair.patched()));
        return base.deletedLines().isEmpty()
                ? added
                : base.deletedLines().mergeInto(added, instructionsOf(programs, base.runner()));
    }

    /** None if the guest fails. */
    private static BitSet instructionsOf(Function<Runner, BitSet> programs, Runner runner) {
        try {
            return programs.apply(runner);
        } catch (GuestException | Runner.Crash _) {
            return new BitSet();
        }
    }

    Reproducers.Reproducer makeReproducer(KernelCex cex, KernelRun run) {
        Session session = pair.session();
        RunContext context = session.context();
        ProgramBuilder builder = new ProgramBuilder(
                session.kernels().target().setup(), /* linux= */ null, Overlay.NONE, context.progress());
        Path workDirectory = Directories.parent(base.vm().initramfs());
        return new Reproducers(builder, workDirectory, context.stop()).of(cex, run.runner(), base.runner());
    }
}
