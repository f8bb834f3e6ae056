package dev.pagetwin.checker.linux.search.strategy.slow;

import dev.pagetwin.checker.linux.guest.calls.Feature;
import java.util.regex.Pattern;

/** A part of the kernel that is costly to test, with the feature that it needs and a pattern for its source files. */
enum SlowPath {
    HIBERNATION(Feature.HIBERNATION, "^kernel/power/|^arch/arm64/.*(hibernate|suspend|sleep|trans_pgd|/mte\\.)"),
    GIGANTIC(Feature.GIGANTIC, "hugetlb");

    final Feature feature;
    final Pattern files;

    SlowPath(Feature feature, String files) {
        this.feature = feature;
        this.files = Pattern.compile(files);
    }
}
