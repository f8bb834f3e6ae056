package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence;
import dev.pagetwin.checker.linux.verdict.Evidence;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.util.ArrayList;
import java.util.List;

/** Compares the features of the patched kernel with those of its base. */
record FeatureComparison(KernelPair pair) {
    /** A new feature counts only if its probe completes. */
    List<TestResult> differences(Capabilities patchedFeatures) {
        List<TestResult> results = new ArrayList<>();
        for (Evidence difference : ComparisonEvidence.ofFeatures(pair.baseFeatures(patchedFeatures), patchedFeatures)) {
            if (difference instanceof ComparisonEvidence.GainedFeature gained
                    && !probeCompletes(gained.feature(), patchedFeatures)) {
                continue;
            }
            results.add(VerdictTable.judge(difference));
        }
        return List.copyOf(results);
    }

    private boolean probeCompletes(Feature feature, Capabilities patchedFeatures) {
        try (Runner prober = new Runner(pair.patched().image())) {
            // Release the booted guests, so that the new runner can reuse them.
            pair.patched().close();
            return FeatureProbe.probeCompletes(prober, patchedFeatures, feature);
        } catch (GuestException | Runner.Crash e) {
            pair.session().summary().note(Topic.NOTE, "cannot tell whether " + feature + " is new: " + e.getMessage());
            return false;
        }
    }
}
