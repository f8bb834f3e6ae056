package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.Target;
import java.nio.file.Path;
import java.util.List;

/**
 * A target that is booted under QEMU. Each command throws {@code BadInput} for a file, series or setting that cannot be
 * used, and {@code Unsupported} if no kernel can be built on this machine. A failure of QEMU is an INCONCLUSIVE result.
 */
public interface WholeKernel extends Target {
    /** Replays counterexamples, and shows the kernel log between their calls. */
    RunResult replay(List<Path> files, DebugRequest debug, RunContext context);

    @Override
    default RunResult replay(List<Path> files, RunContext context) {
        return replay(files, DebugRequest.NONE, context);
    }

    RunResult explore(ExploreRequest request, RunContext context);

    OpenKernel open();

    /** A check that begins with the user's tests. */
    RunResult check(UserTests tests, RunContext context);

    @Override
    default RunResult check(RunContext context) {
        return check(UserTests.NONE, context);
    }
}
