package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Ends;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.state.Call.Protecting;

/**
 * Rules for how often the {@link Generator} draws each kind of operation. The base weights are in {@link WeightTable}.
 * Destructive steps (exit, swapoff) are rare, and steps that finish work in progress are common, so that pages complete
 * the round trips that expose bugs.
 */
public final class Weights {
    /** Weight multiplier, in runs that favour races, for operations that do not finish a call. */
    private static final int RACE_FACTOR = 4;

    private Weights() {}

    /** Whether the operation finishes a multi-step call. Such steps are rare in runs that favour races. */
    static boolean finishesCall(OpKind kind) {
        return kind.ends() == Ends.CALL;
    }

    /** The weight in a run that favours races by leaving calls unfinished. */
    public static int weightFavouringRaces(OpKind kind) {
        return finishesCall(kind) ? 1 : RACE_FACTOR * defaultWeight(kind);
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
    public static int defaultWeight(OpKind kind) {
        return WeightTable.weightOf(kind);
    }
}
