package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import java.util.List;

/** Writes results as KTAP, the kernel's test output format. */
public final class Ktap {
    private Ktap() {}

    public static String render(List<TestResult> cases) {
        StringBuilder text = new StringBuilder("KTAP version 1\n1.." + cases.size() + "\n");
        for (int i = 0; i < cases.size(); i++) {
            TestResult test = cases.get(i);
            boolean ok = !test.isNewFailure() && test.verdict() != Verdict.INCONCLUSIVE;
            test.detail().lines().forEach(line -> text.append("# ").append(line).append('\n'));
            text.append(ok ? "ok " : "not ok ").append(i + 1).append(' ').append(plain(test.name()));
            String directive = switch (test.verdict()) {
                case PASS, REPRODUCED -> "";
                case FAIL -> test.isKnownFailure() ? " # SKIP known failure: " : " # ";
                case SKIP -> " # SKIP ";
                case INCONCLUSIVE -> " # ERROR ";
            };
            if (!directive.isEmpty()) {
                text.append(directive).append(plain(test.message()));
            }
            text.append('\n');
        }
        return text.toString();
    }

    private static String plain(String text) {
        return text.replace('#', ' ').replaceAll("\\R", " ");
    }
}
