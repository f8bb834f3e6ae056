package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.series.coverage.DeletedLines;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.series.coverage.Stacks;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.UnprobedBase;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The kernel without the series, booted. Its changed code is the lines that the series deletes or rewrites. */
final class BaseKernel {
    private final VmConfig vm;
    private final Runner runner;
    private final DeletedLines deletedLines;
    private final List<ExecutorError> bootErrors;

    /** The base's features, or null until it is probed. */
    private @Nullable Capabilities features;

    private BaseKernel(VmConfig vm, Runner runner, DeletedLines deletedLines, List<ExecutorError> bootErrors) {
        this.vm = vm;
        this.runner = runner;
        this.deletedLines = deletedLines;
        this.bootErrors = bootErrors;
    }

    /** Boots the base. Returns null if it does not build or boot, and the summary then says so. */
    static @Nullable BaseKernel boot(Session session, PatchCoverage coverage, Guests guests) {
        BuiltSeries kernels = session.kernels();
        Build build = kernels.base();
        if (build == null) {
            return null;
        }
        PatchCoverage reversed = kernels.coverage(kernels.series().reversed(), build);
        BitSet oldCode = reversed.added();
        oldCode.or(reversed.branches(new Stacks(build, kernels.target().setup().toolchain())));
        VmConfig vm = session.vm(build).withChangedCode(oldCode);
        session.context().progress().at("booting the base", 0, 0);
        Runner runner = guests.runner(vm);
        try {
            Map<Setting, String> refused = vm.refusedSettings(runner.vm());
            refused.forEach((setting, error) ->
                    session.summary().line(Topic.BASE, "runs without --set " + setting + ": " + error));
            if (!refused.isEmpty()) {
                // A failure must come from the same VM in every runner.
                vm = vm.withSettings(vm.settings().stream()
                        .filter(setting -> !refused.containsKey(setting))
                        .toList());
                runner = guests.runner(vm);
            }
            return new BaseKernel(vm, runner, new DeletedLines(coverage, reversed), runner.bootErrors());
        } catch (GuestException | Runner.Crash e) {
            session.summary().line(Topic.BASE, "does not boot: " + e.getMessage());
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

    /**
     * The features of the base. If it cannot be probed, the run is INCONCLUSIVE, and those of the patched kernel stand
     * in.
     */
    Capabilities features(Capabilities patched, KernelSummary summary) {
        Capabilities probed = features;
        if (probed == null) {
            probed = probe(patched, summary);
            features = probed;
        }
        return probed;
    }

    private Capabilities probe(Capabilities patched, KernelSummary summary) {
        runner.close();
        // A runner of its own, since a deleted line that only a probe has run is not tested.
        try (Runner prober = new Runner(runner.image())) {
            return FeatureProbe.features(prober);
        } catch (GuestException | Runner.Crash e) {
            summary.add(new UnprobedBase(e));
            return patched;
        }
    }
}
