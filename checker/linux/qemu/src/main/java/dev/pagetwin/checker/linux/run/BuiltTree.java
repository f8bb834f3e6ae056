package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.linux.series.coverage.SourceLookup;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.List;

/** The kernels built from {@code --tree}, with what a bare image lacks: source lines, debug information and changes. */
public interface BuiltTree {
    /** Empty if the tree is tested as it is. */
    Series series();

    KernelBuilder builder();

    Build patched();

    /** The directory of this build caches the index. */
    Build baseOrPatched();

    SourceLookup sourceLookup();

    /** Relative to the tree. */
    List<String> changedFiles();

    boolean noFunctionalChange();
}
