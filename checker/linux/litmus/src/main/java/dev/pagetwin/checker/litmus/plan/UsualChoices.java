package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.function.Predicate;

/**
 * Each call does what it asks for, and nothing fails.
 *
 * @param release whether the kernel has an operation
 */
public record UsualChoices(Predicate<Op> release, boolean isRecent) implements Choosing {
    /** The operations and the policy of a release. */
    public static UsualChoices of(LinuxRelease release) {
        return new UsualChoices(release::takes, release == LinuxRelease.LINUX_7_3);
    }

    @Override
    public boolean takes(Op op) {
        return release.test(op);
    }

    @Override
    public boolean triesEveryPolicy() {
        return false;
    }

    @Override
    public boolean injectsFailure() {
        return false;
    }
}
