package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.spec.id.Rejection.CACHED;
import static dev.pagetwin.spec.id.Rejection.CLEAN;
import static dev.pagetwin.spec.id.Rejection.DIRTY;
import static dev.pagetwin.spec.id.Rejection.FILE_BACKED;
import static dev.pagetwin.spec.id.Rejection.FOLIO_LOCKED;
import static dev.pagetwin.spec.id.Rejection.LAST_MM;
import static dev.pagetwin.spec.id.Rejection.LAZY_FREE;
import static dev.pagetwin.spec.id.Rejection.MMAP_LOCKED;
import static dev.pagetwin.spec.id.Rejection.MOVED;
import static dev.pagetwin.spec.id.Rejection.NOT_CACHED;
import static dev.pagetwin.spec.id.Rejection.NOT_COPIED;
import static dev.pagetwin.spec.id.Rejection.NOT_FILE_BACKED;
import static dev.pagetwin.spec.id.Rejection.NOT_ISOLATED;
import static dev.pagetwin.spec.id.Rejection.NOT_LARGE;
import static dev.pagetwin.spec.id.Rejection.NOT_MAPPED;
import static dev.pagetwin.spec.id.Rejection.NOT_MOVED;
import static dev.pagetwin.spec.id.Rejection.NOT_UNDER_WRITEBACK;
import static dev.pagetwin.spec.id.Rejection.NO_SUCH_CALL;
import static dev.pagetwin.spec.id.Rejection.NO_SUCH_MM;
import static dev.pagetwin.spec.id.Rejection.PAGE_FREE;
import static dev.pagetwin.spec.id.Rejection.PINNED;
import static dev.pagetwin.spec.id.Rejection.STILL_MAPPED;
import static dev.pagetwin.spec.id.Rejection.STILL_MIGRATING;
import static dev.pagetwin.spec.id.Rejection.UNDER_WRITEBACK;

import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.large.WritableSwapIn;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import java.util.EnumSet;
import java.util.Set;

/**
 * The rejections that depend only on a step's first argument, such as {@code NO_SUCH_MM}, so that {@link OpTable} can
 * skip all steps with that argument. {@code FirstArgumentRejectionsTest} checks that no valid step is skipped.
 */
final class FirstArgumentRejections {
    /** {@link OpTable} marks each rejected first argument by a bit in a long, so it can track this many values. */
    static final int MAX_VALUES = Long.SIZE;

    private static final Set<Rejection> NONE = EnumSet.noneOf(Rejection.class);
    private static final Set<Rejection> OF_MM = EnumSet.of(NO_SUCH_MM, NO_SUCH_CALL, MMAP_LOCKED, LAST_MM);
    private static final Set<Rejection> OF_PAGE = EnumSet.of(
            PAGE_FREE,
            NOT_ISOLATED,
            FOLIO_LOCKED,
            NOT_CACHED,
            CACHED,
            UNDER_WRITEBACK,
            NOT_UNDER_WRITEBACK,
            STILL_MAPPED,
            CLEAN,
            DIRTY,
            MOVED,
            NOT_COPIED,
            NOT_LARGE,
            NOT_MOVED,
            STILL_MIGRATING,
            NOT_FILE_BACKED,
            FILE_BACKED,
            LAZY_FREE,
            NOT_MAPPED,
            PINNED);

    private FirstArgumentRejections() {}

    /**
     * {@link #forKind}, except where a simpler step may still succeed: a split into single pages, or a fault of one
     * page.
     */
    static Set<Rejection> forStep(OpKind kind, Op op) {
        boolean largeSplit = op instanceof Split split && (split.into() > 0 || split.uneven());
        boolean largeSwapIn = op instanceof WritableSwapIn swapIn && swapIn.large();
        return largeSplit || largeSwapIn ? NONE : forKind(kind);
    }

    static Set<Rejection> forKind(OpKind kind) {
        Class<?> firstType = kind.args().isEmpty() ? null : kind.args().get(0).type();
        if (firstType == MmId.class) {
            return OF_MM;
        }
        return firstType == Pfn.class ? OF_PAGE : NONE;
    }
}
