package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.oracle.conform.ConformanceReport;
import java.util.ArrayList;
import java.util.List;

/** The {@link Evidence} from comparing a kernel with its base, or with the model. */
public sealed interface ComparisonEvidence extends Evidence {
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
        boolean callFails() {
            return withPatch.cause() != Capabilities.Reason.Cause.NO_EFFECT;
        }

        @Override
        public String test() {
            return "lost " + feature.name();
        }

        @Override
        public String message() {
            return "works only without the patch: " + withPatch;
        }
    }

    /** The probe of a feature works only with the patch. */
    record GainedFeature(Feature feature, Capabilities.Reason onBase) implements ComparisonEvidence {
        boolean wasForbidden() {
            return onBase.cause() == Capabilities.Reason.Cause.FORBIDDEN;
        }

        @Override
        public String test() {
            // If the base refuses the request on purpose, the patch has not added a feature, but removed a check.
            return wasForbidden() ? "dropped refusal of " + feature.name() : feature.name();
        }

        @Override
        public String message() {
            return "works only with the patch; on the base, " + onBase;
        }
    }

    /**
     * The kernels behave differently, and the specification allows both. {@code signature} identifies that across runs.
     */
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
     * {@code --no-functional-change} could not be checked: there is no base, no call was compared, or the differences
     * must stay secret because they may reveal a security bug.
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
     * The result of {@code linux conform}. A <i>limit</i> is a documented difference between Linux and the model, and
     * is stale if it was not found.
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
            int documentedLimits = report.titlesByLimit().keySet().size();
            return new ModelComparison(
                    release,
                    report.unexplainedTitles(),
                    report.staleTitles(),
                    report.comparedCalls(),
                    report.differingCalls(),
                    documentedLimits);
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
