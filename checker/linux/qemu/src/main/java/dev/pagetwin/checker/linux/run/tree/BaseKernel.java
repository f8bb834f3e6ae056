package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.series.coverage.DeletedLines;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.series.coverage.SourceLookup;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.UnprobedBase;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The booted base. Only it can run the lines that the series deletes, so its VM records their coverage. */
final class BaseKernel {
    private final VmConfig vm;
    private final Runner runner;
    private final DeletedLines deletedLines;

    private final List<ExecutorError> bootErrors;

    private @Nullable Capabilities features;

    private BaseKernel(VmConfig vm, Runner runner, DeletedLines deletedLines, List<ExecutorError> bootErrors) {
        this.vm = vm;
        this.runner = runner;
        this.deletedLines = deletedLines;
        this.bootErrors = bootErrors;
    }

    /** Returns null if the base does not build or boot, and the summary then says so. */
    static @Nullable BaseKernel boot(Session session, PatchCoverage coverage, Guests guests) {
        BuiltSeries kernels = session.kernels();
        Build build = kernels.base();
        if (build == null) {
            return null;
        }
        // Reversing the series turns its deleted lines into added lines, which PatchCoverage can map to instructions.
        PatchCoverage reversed = kernels.coverage(kernels.series().reversed(), build);
        BitSet deletedCode = reversed.instructionsOfAddedLines();
        deletedCode.or(reversed.changedBranches(
                new SourceLookup(build, kernels.target().setup().toolchain())));
        VmConfig vm = session.vm(build).withChangedCode(deletedCode);
        session.context().progress().at("booting the base", /* steps= */ 0, /* max= */ 0);
        Runner runner = guests.runner(vm);
        try {
            // The base may reject a --set, such as one that the series introduces. It then runs without that setting.
            Map<Setting, String> refused = vm.refusedSettings(runner.vm());
            refused.forEach((setting, error) ->
                    session.summary().note(Topic.BASE, "runs without --set " + setting + ": " + error));
            if (!refused.isEmpty()) {
                // Drop the refused settings, so that every VM that is later booted for the base is set up alike.
                vm = vm.withSettings(vm.settings().stream()
                        .filter(setting -> !refused.containsKey(setting))
                        .toList());
                runner = guests.runner(vm);
            }
            return new BaseKernel(vm, runner, new DeletedLines(coverage, reversed), runner.bootErrors());
        } catch (GuestException | Runner.Crash e) {
            session.summary().note(Topic.BASE, "does not boot: " + e.getMessage());
            return null;
        }
    }

    VmConfig vm() {
        return vm;
    }

    Runner runner() {
        return runner;
    }

    List<ExecutorError> bootErrors() {
        return bootErrors;
    }

    DeletedLines deletedLines() {
        return deletedLines;
    }

    /** If a probe crashes the base, the verdict becomes INCONCLUSIVE, and {@code patched} is returned instead. */
    Capabilities features(Capabilities patched, KernelSummary summary) {
        Capabilities probed = features;
        if (probed == null) {
            probed = probe(patched, summary);
            features = probed;
        }
        return probed;
    }

    private Capabilities probe(Capabilities patched, KernelSummary summary) {
        // A separate runner, so that deleted lines which only a probe runs do not count as covered. Closing the main
        // runner only frees its VMs.
        runner.close();
        try (Runner prober = new Runner(runner.image())) {
            return FeatureProbe.features(prober);
        } catch (GuestException | Runner.Crash e) {
            summary.add(new UnprobedBase(e));
            return patched;
        }
    }
}
