package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.RunResult;
import dev.pagetwin.checker.target.Target;

/** A target that is booted under QEMU. */
public sealed interface WholeKernel extends Target permits KernelTarget, LinuxTarget {
    /** Searches the kernel's page states breadth-first, and compares it with its base if it has one. */
    RunResult explore(ExploreRequest request, RunContext context);
}
