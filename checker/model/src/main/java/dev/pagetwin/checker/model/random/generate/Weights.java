package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Ends;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.state.Call.Protecting;
import dev.pagetwin.spec.state.Va;

/**
 * Rules for how often the random {@link Generator} draws each operation. The default weights are in
 * {@link WeightTable}. There, destructive steps (exit, swapoff) are rare, and steps that finish work in progress are
 * common. So pages often get all the way to swap and back, which is where bugs show.
 *
 * <p>This class also recognises two kinds of step that the generator takes only now and then: steps that close a race
 * window, and steps that inject a failure.
 */
public final class Weights {
    /** See {@link #weightFavouringRaces}. */
    private static final int RACE_FACTOR = 4;

    private Weights() {}

    /**
     * Whether the operation is marked with {@link Ends#CALL}. Most steps that can finish a system call or page fault in
     * progress have that mark, but the steps of fork, for example, do not.
     */
    static boolean finishesCall(OpKind kind) {
        return kind.ends() == Ends.CALL;
    }

    /**
     * The weight in a run that looks for races. Such a run leaves calls unfinished for long, so that other steps can
     * come in between. It therefore makes the operations that finish a call rare, and all others more common.
     */
    public static int weightFavouringRaces(OpKind kind) {
        return finishesCall(kind) ? 1 : RACE_FACTOR * defaultWeight(kind);
    }

    /**
     * Whether a step, which must be possible in state {@code m}, closes one of two short race windows:
     *
     * <ul>
     *   <li>A migration has allocated its destination, but has not yet copied to it. Unmapping the folio or undoing the
     *       migration closes this window.
     *   <li>mprotect has seen that a page is untagged, but has not yet initialised the page's tags. Clearing the tags
     *       or changing the PTE closes this window.
     * </ul>
     */
    static boolean closesRaceWindow(Op op, Machine m) {
        return switch (op) {
            // The window is open if the folio that is being unmapped already has a destination.
            case Migrate.Unmap unmap ->
                m.folio(m.mm(unmap.mm()).presentAt(unmap.va()).page()).awaitsCopy();
            case Migrate.Undo undo -> m.folio(undo.page()).awaitsCopy();
            case Mprotect.ClearTags clear ->
                m.call(clear.mm(), Protecting.class).sawUntagged();
            case Mprotect.ChangePte change ->
                m.call(change.mm(), Protecting.class).sawUntagged();
            default -> false;
        };
    }

    /** Whether the step has an argument that makes it fail: see {@link #canInjectFailure}. */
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

    /**
     * Whether some value of this argument counts as an injected failure. There are three such arguments:
     *
     * <ul>
     *   <li>A page or slot that may be null. Null means that none is free. A null address only means "resize in place".
     *   <li>An {@code Op.Alloc}, which says which of the step's memory allocations fail.
     *   <li>The boolean {@code busy}. True means that another task holds a reference to the folio.
     * </ul>
     */
    static boolean canInjectFailure(OpKind.Arg arg) {
        return (arg.nullable() && arg.type() != Va.class)
                || arg.type() == Op.Alloc.class
                || arg.name().equals("busy");
    }

    /** The default weight of an operation, at least 1. */
    public static int defaultWeight(OpKind kind) {
        return WeightTable.weightOf(kind);
    }
}
