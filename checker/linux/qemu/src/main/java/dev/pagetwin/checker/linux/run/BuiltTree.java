package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.linux.series.coverage.SourceLookup;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.List;

/**
 * The kernels that were built from the source tree of {@code --tree}. Searches, litmus tests and the debugger use them
 * for what a bare kernel image lacks: source lines, debug information, and the list of changed files.
 */
public interface BuiltTree {
    /** The patches under test. The series is empty if the tree is tested as it is. */
    Series series();

    /** The builder of these kernels, which can also compile debug information for gdb. */
    KernelBuilder builder();

    /** The kernel with all patches applied. */
    Build patched();

    /** The kernel without the patches, or the patched kernel if there is no other. Its directory caches the index. */
    Build baseOrPatched();

    /** Maps the code addresses of the patched kernel to source files and lines. */
    SourceLookup sourceLookup();

    /** The paths of the files that the series changes, relative to the tree. */
    List<String> changedFiles();

    /** Whether the user gave {@code --no-functional-change}, which makes each behaviour change a failure. */
    boolean noFunctionalChange();
}
