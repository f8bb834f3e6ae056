package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.function.Predicate;

/**
 * The simplest {@link KernelChoices}: each call follows Linux's usual policy, and no allocation fails.
 *
 * @param isLinux73 whether the policy is that of Linux 7.3, and not that of 6.12
 */
public record UsualChoices(Predicate<Op> kernelHasOperation, boolean isLinux73) implements KernelChoices {
    /** The operations and the policy of a release. */
    public static UsualChoices of(LinuxRelease release) {
        return new UsualChoices(release::supports, release == LinuxRelease.LINUX_7_3);
    }

    @Override
    public boolean hasOperation(Op op) {
        return kernelHasOperation.test(op);
    }

    @Override
    public boolean followsLinux73() {
        return isLinux73;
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
