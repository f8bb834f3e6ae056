package dev.pagetwin.checker.litmus.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.litmus.Claim;
import dev.pagetwin.checker.litmus.UnmetClaim;
import java.util.List;

/** The evidence about one claim that does not hold, or cannot be judged. */
public record OpenClaim(UnmetClaim unmet) implements LitmusEvidence {
    @Override
    public String test() {
        return unmet.test().name() + ":" + unmet.claim().line();
    }

    @Override
    public String message() {
        return unmet.claim().text() + " " + unmet.message();
    }

    @Override
    public TestResult addDetails(TestResult result) {
        if (!unmet.isBroken()) {
            return result;
        }
        Claim claim = unmet.claim();
        String signature = claim.text() + " in " + unmet.test().fileName();
        TestResult.Location location = new TestResult.Location(unmet.test().name(), claim.line(), "Claim", List.of());
        return result.withSignature(signature).withLocation(location);
    }
}
