package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;
import java.util.List;

/**
 * Tests changed C files on the Java model. That needs no kernel build, and finds bugs of {@code contpte.c} that a guest
 * misses, since QEMU ignores {@code PTE_CONT}.
 */
public interface ModelCheck {
    /** The name of the INCONCLUSIVE result for failures that can be neither blamed on the series nor excused. */
    String UNCONFIRMED = "unconfirmed in the model";

    /** The paths of the C files that can run in the model, and that the series changes directly or through a header. */
    List<String> affectedFiles(Path tree, Series series);

    /**
     * Failures that the base has too are known, and the summary says what ran.
     *
     * @throws Unsupported if the file cannot be run here, with the reason in its first line
     */
    RunResult check(String file, Path tree, Series series, RunContext context);
}
