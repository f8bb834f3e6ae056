package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judgement;
import java.nio.file.Path;
import java.util.function.Supplier;

/** The {@link Evidence} about failures of test programs. */
public sealed interface FailureEvidence extends Evidence {
    /** If the failure is {@code withheld}, the report must show only its title, because it may be a security bug. */
    record TriagedFailure(String test, Bug bug, boolean hasBase, boolean withheld) implements FailureEvidence {
        private String note() {
            if (bug.judgement() instanceof Judgement.Known known) {
                return "; known by rule " + known.rule().text();
            }
            if (bug.judgement() instanceof Judgement.Unconfirmed unconfirmed) {
                return "; not confirmed" + (hasBase ? " as new" : "") + ": "
                        + unconfirmed.why().text();
            }
            // The failure is new. But the same program may also expose a security bug of the base.
            if (bug.harmsBase()) {
                return "; the base has another bug on this program";
            }
            return bug.isNewAndSafeToPublish() ? "" : "; a related bug of the base could not be ruled out";
        }

        @Override
        public String message() {
            Failure failure = bug.finding().failure();
            return (withheld ? failure.title() : failure.text()) + note();
        }

        @Override
        public TestResult addDetails(TestResult result) {
            // A full signature also names the calls that trigger the bug, so a withheld failure gets only the title.
            String title = bug.signature().title();
            return result.withSignature(withheld ? title : bug.signature().toString(), title);
        }
    }

    /** The bug is also reported separately, with the same signature, so that both count as a single failure. */
    record BugInLitmusTest(String test, Bug bug, String signature) implements FailureEvidence {

        @Override
        public String message() {
            return bug.finding().failure().title();
        }

        @Override
        public TestResult addDetails(TestResult result) {
            return result.withSignature(signature, bug.signature().title());
        }
    }

    /** A failure of the patched kernel that cannot be compared, because the base does not build or boot. */
    record FailureWithoutBase(TestResult failure) implements FailureEvidence {

        @Override
        public String test() {
            return failure.name();
        }

        @Override
        public String message() {
            return "no working base to compare with: " + failure.message();
        }

        @Override
        public TestResult addDetails(TestResult result) {
            TestResult detailed = result.withSignature(failure.signature()).withDetail(failure.detail());
            Path file = failure.counterexample();
            if (file != null) {
                detailed = detailed.withCounterexample(file);
            }
            Supplier<String> html = failure.html();
            return html == null ? detailed : detailed.withHtml(html);
        }
    }

    /** A failure of the base on a program that the patched kernel passes. */
    record FixedFailure(String title) implements FailureEvidence {

        @Override
        public String test() {
            return "fixed: " + title;
        }

        @Override
        public String message() {
            return "fails only without the patch";
        }
    }
}
