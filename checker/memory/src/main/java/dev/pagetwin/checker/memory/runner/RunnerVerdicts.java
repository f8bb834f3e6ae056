package dev.pagetwin.checker.memory.runner;

import static dev.pagetwin.checker.common.result.Verdict.FAIL;
import static dev.pagetwin.checker.common.result.Verdict.INCONCLUSIVE;
import static dev.pagetwin.checker.common.result.Verdict.PASS;

import dev.pagetwin.checker.common.result.TestResult;

/** The verdicts of {@code pagetwin memory}. */
public final class RunnerVerdicts {
    private static final String CHAINS = "chains";

    private RunnerVerdicts() {}

    static TestResult ofKind(String signature, String sentence, boolean isKnown) {
        TestResult failure = TestResult.of(signature, FAIL, sentence).withSignature(signature);
        return isKnown ? failure.asKnown() : failure;
    }

    /** @param obstacle why the chains say too little, or empty */
    static TestResult ofChains(String counts, String obstacle) {
        return obstacle.isEmpty() ? TestResult.of(CHAINS, PASS, counts) : TestResult.of(CHAINS, INCONCLUSIVE, obstacle);
    }
}
