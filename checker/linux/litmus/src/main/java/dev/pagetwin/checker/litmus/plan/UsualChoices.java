package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.function.Predicate;

/** Follows Linux's usual policy, that of 7.3 or 6.12, and fails no allocation. */
public record UsualChoices(Predicate<Op> kernelHasOperation, boolean isLinux73) implements KernelChoices {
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
