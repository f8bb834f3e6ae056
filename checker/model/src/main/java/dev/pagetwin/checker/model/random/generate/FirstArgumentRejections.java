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
 * Identifies rejections that depend only on an operation's first argument, an address space or a page. Once all of
 * those are rejected, the generator can stop sampling that kind of operation. {@code FirstArgumentRejectionsTest}
 * checks against all operations that this skips no valid one.
 */
final class FirstArgumentRejections {
    /** The number of address spaces or pages that fit in the bitmap. */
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
     * The rejections of this operation that apply to all of its kind on the same address space or page. A folio split
     * to order 0 may succeed where a split to a higher order is rejected, and a fault may map one page where it
     * cannot map a large folio.
     */
    static Set<Rejection> forStep(OpKind kind, Op op) {
        boolean largeSplit = op instanceof Split split && (split.into() > 0 || split.uneven());
        boolean largeSwapIn = op instanceof WritableSwapIn swapIn && swapIn.large();
        return largeSplit || largeSwapIn ? NONE : forKind(kind);
    }

    /** The reasons that can depend on the first argument alone for this kind of operation. */
    static Set<Rejection> forKind(OpKind kind) {
        Class<?> first = kind.args().isEmpty() ? null : kind.args().get(0).type();
        if (first == MmId.class) {
            return OF_MM;
        }
        return first == Pfn.class ? OF_PAGE : NONE;
    }
}
