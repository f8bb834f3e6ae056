package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.ProgramMonitor;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.series.kbuild.ProgramBuilder;
import dev.pagetwin.checker.linux.triage.ProgramJudge;
import java.nio.file.Path;
import java.util.BitSet;

/**
 * A user's program that is ready to run.
 *
 * @param archive what the program adds to the initramfs
 * @param inBase whether the program is a selftest that the base has too. Many of those have cases that this guest cannot pass.
 */
public record CompiledProgram(String name, byte[] archive, boolean inBase) {
    /** The instructions that one run may take. */
    private static final long BUDGET = 20_000_000_000L;

    /** The extra memory of each node. Selftests use far more memory than a search. */
    private static final int MORE_MEGABYTES = 192;

    /** The archive's size is added to the guest's memory in multiples of this. */
    private static final int MEGABYTES_STEP = 8;

    private static final String HUGETLB_POOL = "hugepagesz=2M hugepages=16 ";

    /** Runs the program in guests of its own. Returns the instructions that it ran on the base. */
    BitSet run(KernelRun run) {
        BitSet ranOnBase = new BitSet();
        VmConfig vm = run.target().vm();
        VmConfig baseVm = run.target().base();
        Directories.withTemporary(Directories.parent(vm.initramfs()), work -> {
            Path initramfs = ProgramBuilder.initramfs(vm, archive, work);
            try (Runner tested = new Runner(guest(vm, initramfs));
                    Runner base = new Runner(guest(baseVm == null ? vm : baseVm, initramfs))) {
                ProgramJudge.Kernel patched = monitored(tested, "", run.context());
                ProgramJudge.Kernel unpatched = baseVm == null ? null : monitored(base, " on the base", run.context());
                new ProgramReport(this, ProgramJudge.of(patched, unpatched)).addTo(run);
                run.runner().coverage().or(tested.coverage());
                ranOnBase.or(base.coverage());
            } catch (GuestException e) {
                run.summary().add(KernelRun.guestError(name, e, run.context()));
            }
        });
        return ranOnBase;
    }

    private VmConfig guest(VmConfig vm, Path initramfs) {
        int archiveMegabytes = (archive.length >> 20) / MEGABYTES_STEP * MEGABYTES_STEP;
        String pool = vm.parameters().contains("hugepages=") ? "" : HUGETLB_POOL;
        return vm.enlarged(initramfs, MORE_MEGABYTES + archiveMegabytes).withParameters(pool + vm.parameters());
    }

    private ProgramJudge.Kernel monitored(Runner runner, String where, RunContext context) {
        return (start, leaks) -> ProgramMonitor.run(runner, start, leaks, BUDGET, done -> {
            context.progress()
                    .at(
                            name + where + ", start time " + (start + 1) + ", " + done / 1_000_000
                                    + " million instructions",
                            0,
                            0);
            return !context.stop().requested();
        });
    }
}
