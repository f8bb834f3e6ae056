package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.oracle.conform.ConformanceReport;
import java.util.ArrayList;
import java.util.List;

/**
 * The kinds of {@link Evidence} that come from a comparison. Most compare a patched kernel with its base, the kernel
 * without the patch. The last kind compares a kernel with pagetwin's model.
 *
 * <p>Each record is one observation, to which {@link VerdictTable} gives a verdict such as PASS or FAIL. In the report,
 * {@code test()} is the name of the result, and {@code message()} its one line of text.
 */
public sealed interface ComparisonEvidence extends Evidence {
    /**
     * Returns a record for each feature, such as zswap, that only one of the two kernels has. Each feature was tried
     * out by a small program, its <i>probe</i>.
     */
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

    /**
     * The probe of a feature works only on the base.
     *
     * @param withPatch why the probe does not work on the patched kernel
     */
    record LostFeature(Feature feature, Capabilities.Reason withPatch) implements ComparisonEvidence {
        /** Whether a call of the probe fails with the patch, as opposed to succeeding without an effect. */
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

    /**
     * The probe of a feature works only with the patch.
     *
     * @param onBase why the probe does not work on the base
     */
    record GainedFeature(Feature feature, Capabilities.Reason onBase) implements ComparisonEvidence {
        /** Whether the base has the feature, but refuses the probe's request on purpose. */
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
     * The base and the patched kernel behave differently, and the specification allows both behaviours.
     *
     * @param signature a short text that identifies this difference across runs
     * @param noFunctionalChange whether the user has passed {@code --no-functional-change}, which forbids any
     *     difference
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
     * The user has passed {@code --no-functional-change}, which claims that the patch changes no behaviour, but the
     * claim could not be checked. Either there is no base, or no call was compared with the base, or the differences
     * must stay secret because they may reveal a security bug.
     *
     * @param comparedTransitions how many transitions were compared. A transition is one call, made in one state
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
     * The result of {@code linux conform}, which makes the same calls on Linux and in the model. The known differences
     * between the two are documented as <i>limits</i> of the model.
     *
     * @param release the version of Linux
     * @param unexplainedDifferences the differences that were found but are not documented
     * @param staleLimits the differences that are documented but were not found
     * @param calls how many calls were compared
     * @param limits how many limits are documented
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
