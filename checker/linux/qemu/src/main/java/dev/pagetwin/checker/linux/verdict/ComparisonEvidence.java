package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.oracle.conform.ConformanceReport;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@link Evidence} from comparing a patched kernel with its base (the kernel without the patch), or a kernel with
 * pagetwin's model. A "probe" is a small program that finds out whether a kernel has a feature, such as zswap.
 */
public sealed interface ComparisonEvidence extends Evidence {
    /** The features that only one of two kernels has. */
    static List<Evidence> ofFeatures(Capabilities base, Capabilities patched) {
        List<Evidence> differences = new ArrayList<>();
        patched.missing().forEach((feature, reason) -> {
            if (base.has(feature)) {
                differences.add(new LostFeature(feature, reason));
            }
        });
        base.missing().forEach((feature, reason) -> {
            if (patched.has(feature)) {
                differences.add(new GainedFeature(feature, reason));
            }
        });
        return differences;
    }

    /** The probe of a feature works only on the base. */
    record LostFeature(Feature feature, Capabilities.Reason withPatch) implements ComparisonEvidence {
        /** Whether a call of the probe fails with the patch, as opposed to succeeding without an effect. */
        boolean callFails() {
            return withPatch.cause() != Capabilities.Reason.Cause.NO_EFFECT;
        }

        @Override
        public String test() {
            return "lost " + feature.text();
        }

        @Override
        public String message() {
            return "works only without the patch: " + withPatch;
        }
    }

    /** The probe of a feature works only with the patch. */
    record GainedFeature(Feature feature, Capabilities.Reason onBase) implements ComparisonEvidence {
        /** Whether the base has the feature, but refuses the probe's request on purpose. */
        boolean wasForbidden() {
            return onBase.cause() == Capabilities.Reason.Cause.FORBIDDEN;
        }

        @Override
        public String test() {
            return (wasForbidden() ? "dropped refusal of " : "") + feature.text();
        }

        @Override
        public String message() {
            return "works only with the patch; on the base, " + onBase;
        }
    }

    /** A confirmed difference between base and patch that the specification allows. */
    record BehaviourChange(String test, String difference, String signature, boolean noFunctionalChange)
            implements ComparisonEvidence {

        @Override
        public String message() {
            return difference;
        }

        @Override
        public TestResult addDetails(TestResult result) {
            return result.withSignature(signature);
        }
    }

    /**
     * {@code --no-functional-change} could not be checked. There is no base, or no call was compared with it, or all
     * differences are withheld because they may show a security bug.
     */
    record IncompleteComparison(boolean hasBase, long comparedTransitions) implements ComparisonEvidence {

        @Override
        public String test() {
            return hasBase ? "comparison" : "base";
        }

        @Override
        public String message() {
            if (!hasBase) {
                return "no working base to compare the behaviour with";
            }
            return comparedTransitions > 0
                    ? "some differences from the base cannot be shown"
                    : "no transition was compared with the base";
        }
    }

    /**
     * The result of {@code linux conform}, which makes the same calls on Linux and in the model. A "limit" is a
     * documented way in which the model differs from Linux.
     *
     * @param unexplainedDifferences the differences that no limit explains
     * @param staleLimits the limits that Linux did not show
     */
    record ModelComparison(
            String release,
            List<String> unexplainedDifferences,
            List<String> staleLimits,
            int calls,
            int differingCalls,
            int limits)
            implements ComparisonEvidence {
        public static ModelComparison of(ConformanceReport report, String release) {
            return new ModelComparison(
                    release,
                    report.unexplainedTitles(),
                    report.staleTitles(),
                    report.comparedCalls(),
                    report.differingCalls(),
                    report.titlesByLimit().size());
        }

        @Override
        public String test() {
            return "conform";
        }

        @Override
        public String message() {
            if (unexplainedDifferences.isEmpty() && staleLimits.isEmpty()) {
                return "the model follows Linux " + release + " in " + Phrases.count(calls - differingCalls, "call")
                        + ". It differs in " + differingCalls + ", by " + Phrases.count(limits, "known limit") + ".";
            }
            return Phrases.count(unexplainedDifferences.size(), "new difference") + " from Linux " + release + ", and "
                    + Phrases.count(staleLimits.size(), "stale limit") + ".";
        }
    }
}
