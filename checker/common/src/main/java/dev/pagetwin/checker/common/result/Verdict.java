package dev.pagetwin.checker.common.result;

import java.util.List;
import java.util.stream.Stream;

/** The result of a test or a run. Output uses these names. */
public enum Verdict {
    PASS,
    /** The target violated the specification, or an expected failure did not reproduce. */
    FAIL,
    /** The test does not apply to the target. Always comes with a reason. */
    SKIP,
    /** Nothing failed, but part of the test is undone, for example because of a limit or an interrupt. */
    INCONCLUSIVE,
    /** A seeded bug failed as expected. Counts as a pass. */
    REPRODUCED;

    public int exitCode() {
        return switch (this) {
            case PASS, REPRODUCED -> ExitCode.PASS;
            case FAIL -> ExitCode.FAIL;
            case SKIP, INCONCLUSIVE -> ExitCode.INCONCLUSIVE;
        };
    }

    /** The first of FAIL, INCONCLUSIVE, SKIP and PASS that is among the parts; INCONCLUSIVE if none is. */
    public static Verdict worstOf(List<Verdict> parts) {
        return Stream.of(FAIL, INCONCLUSIVE, SKIP, PASS)
                .filter(parts::contains)
                .findFirst()
                .orElse(INCONCLUSIVE);
    }
}
