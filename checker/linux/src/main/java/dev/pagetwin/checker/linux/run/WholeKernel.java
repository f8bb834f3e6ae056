package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.RunResult;
import dev.pagetwin.checker.target.Target;

/** A target that is booted under QEMU. */
public sealed interface WholeKernel extends Target permits KernelTarget, LinuxTarget {
    /** Searches the kernel's page states breadth-first, and compares it with its base if it has one. */
    RunResult explore(ExploreRequest request, RunContext context);

    /** Runs the user's tests and nothing else. */
    RunResult run(UserTests tests, RunContext context);

    /** A check that begins with the user's tests. */
    RunResult check(UserTests tests, RunContext context);

    @Override
    default RunResult check(RunContext context) {
        return check(UserTests.NONE, context);
    }
}
