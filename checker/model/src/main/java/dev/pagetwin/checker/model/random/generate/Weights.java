package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Ends;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.state.Call.Protecting;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Rules that steer the {@link Generator}: how often it draws each kind of operation, and which rejected steps are worth
 * testing. The base weights are in {@link WeightTable}. Destructive steps (exit, swapoff) are rare, and steps that
 * finish work in progress are common, so that pages complete the round trips that expose bugs.
 */
public final class Weights {
    private Weights() {}

    /** The {@link #interest} of a step whose object is missing or of the wrong kind. */
    private static final int MISSING_OBJECT = 1;

    /** The {@link #interest} of a step whose objects exist, but do not permit it. */
    public static final int FORBIDDEN = 2;

    /** The {@link #interest} of a step that has to wait for another task. */
    public static final int CONTENDED = 3;

    /** The {@link #interest} of a step that needs a page's tags, a PTE or a swap slot while another task holds it. */
    private static final int CLAIMED = 4;

    /** Weight multiplier, in runs that favour races, for operations that do not finish a call. */
    private static final int RACE_FACTOR = 4;

    /** Whether the operation finishes a multi-step call. Such steps are rare in runs that favour races. */
    static boolean ends(OpKind kind) {
        return kind.ends() == Ends.CALL;
    }

    /** The weight in a run that favours races by leaving calls unfinished. */
    public static int withRaces(OpKind kind) {
        return ends(kind) ? 1 : RACE_FACTOR * of(kind);
    }

    /**
     * Whether an enabled step ends one of two short race windows:
     *
     * <ul>
     *   <li>a migration has allocated its destination, but has not yet copied to it;
     *   <li>mprotect has seen that a page is untagged, but has not yet initialised the page's tags.
     * </ul>
     */
    static boolean closesRaceWindow(Op op, Machine m) {
        if (op instanceof Migrate.Unmap unmap) {
            // The window is open if the folio that is being unmapped already has a destination.
            return m.folio(m.mm(unmap.mm()).presentAt(unmap.va()).page()).awaitsCopy();
        }
        if (op instanceof Migrate.Undo undo) {
            return m.folio(undo.page()).awaitsCopy();
        }
        if (op instanceof Mprotect.ClearTags clear) {
            return m.call(clear.mm(), Protecting.class).sawUntagged();
        }
        return op instanceof Mprotect.ChangePte change
                && m.call(change.mm(), Protecting.class).sawUntagged();
    }

    /** Whether an argument makes the operation fail: no free page or slot, a failed allocation, a busy folio. */
    public static boolean injectsFailure(Op op) {
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            if (!canInjectFailure(arg)) {
                continue;
            }
            Object value = arg.of(op);
            boolean isPageOrSlotMissing = value == null;
            boolean failsAllocation = value instanceof Op.Alloc alloc && alloc.injects();
            boolean isFolioBusy = Boolean.TRUE.equals(value);
            if (isPageOrSlotMissing || failsAllocation || isFolioBusy) {
                return true;
            }
        }
        return false;
    }

    static boolean canInjectFailure(OpKind.Arg arg) {
        return arg.nullable() || arg.type() == Op.Alloc.class || arg.name().equals("busy");
    }

    /** The default weight of an operation, at least 1. */
    public static int of(OpKind kind) {
        return WeightTable.of(kind);
    }

    /**
     * How valuable it is to test a step that is rejected for this reason: lowest for a missing object, highest for
     * contention with another task. 0 if the step is not rejected.
     */
    public static int interest(@Nullable Rejection reason) {
        if (reason == null) {
            return 0;
        }
        return switch (reason) {
            case NO_SUCH_CALL,
                    NO_SUCH_MM,
                    MM_EXISTS,
                    LAST_MM,
                    OUT_OF_RANGE,
                    ALREADY_MAPPED,
                    NOT_MAPPED,
                    POPULATED,
                    SPANS_VMAS,
                    NOT_ALIGNED,
                    OVERLAPS,
                    NOT_PRESENT,
                    NOT_SWAPPED,
                    PAGE_IN_USE,
                    PAGE_FREE,
                    NOT_ISOLATED,
                    NOT_UNDER_WRITEBACK,
                    SWAP_NOT_ON,
                    SWAP_NOT_OFF,
                    NO_SWAPOFF_RUNNING,
                    NOT_IN_SLOT_CACHE,
                    SLOT_UNUSED,
                    NOT_MIGRATING,
                    FILE_BACKED,
                    NOT_FILE_BACKED,
                    NOT_RESIDENT,
                    NOT_ZERO_PAGE,
                    NOT_LAZY_FREE,
                    NOT_PMD_MAPPED,
                    NOT_WAITING -> MISSING_OBJECT;
            case MMAP_LOCKED,
                    NOT_PERMITTED,
                    NOT_ACCESSIBLE,
                    NOT_TAGGED,
                    NOT_CACHED,
                    SLOT_IN_USE,
                    FOLIO_LOCKED,
                    CACHED,
                    CANNOT_FAIL,
                    TAGS_VALID,
                    EXCLUSIVE,
                    NOT_COPIED,
                    LAZY_FREE,
                    MERGED,
                    NOT_PINNED,
                    HAS_STORAGE,
                    TAGGABLE -> FORBIDDEN;
            case SHARED,
                    STILL_MAPPED,
                    CLEAN,
                    DIRTY,
                    UNDER_WRITEBACK,
                    SLOT_HAS_USERS,
                    SLOT_READABLE,
                    NO_BYPASS,
                    TAGS_NOT_CLEARED,
                    COPIED,
                    NOT_LARGE,
                    LARGE,
                    PMD_MAPPED,
                    NOT_MOVED,
                    MOVED,
                    STILL_MIGRATING,
                    WRITABLE,
                    DIFFERENT,
                    NOT_EXCLUSIVE,
                    PINNED,
                    MLOCKED,
                    SWAPOFF_RUNNING,
                    HIGHER_PRIORITY_DEVICE_HAS_ROOM,
                    NOT_TAGGABLE,
                    TAG_STORAGE,
                    NO_STORAGE,
                    BLOCK_IN_USE,
                    STORAGE_LOCKED -> CONTENDED;
            case TAGS_LOCKED, PTE_LOCKED, SLOT_CLAIMED, HOLDS_TAGS -> CLAIMED;
        };
    }
}
