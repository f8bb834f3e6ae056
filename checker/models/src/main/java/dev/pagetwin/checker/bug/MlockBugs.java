package dev.pagetwin.checker.bug;

import static dev.pagetwin.checker.bug.Rows.bug;
import static dev.pagetwin.checker.bug.Rows.replacing;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.impl.path.Reclaim;
import dev.pagetwin.spec.id.Rejection;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Bugs in the reclaim of mlocked pages. */
final class MlockBugs {
    private MlockBugs() {}

    static final List<SeededBug> ALL = List.of(bug(
            "unmap-ignores-mlock",
            "tiny-mlock",
            SeededBug.AGREEMENT,
            "synthetic",
            replacing(Reclaim.class, k -> new Reclaim(k) {
                @Override
                protected @Nullable Rejection notLocked(int mm, int va) {
                    return null;
                }
            })));
}
