package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;

/** Tests a series' {@code contpte.c} on the model's hardware. QEMU ignores {@code PTE_CONT}, so a guest misses many of its bugs. */
@FunctionalInterface
public interface ModelCheck {
    /** The file's path in a kernel tree. */
    String FILE = "arch/arm64/mm/contpte.c";

    /**
     * Tests the patched file. Failures that the base has too are known, and the summary says what ran.
     *
     * @throws Unsupported if the file cannot be run here, with the reason in its first line
     */
    RunResult check(Path tree, Series series, RunContext context);
}
