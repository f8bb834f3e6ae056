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
 * Rules for drawing operations. Destructive steps are rare, and steps that finish work are common, so pages often get
 * all the way to swap and back, which is where bugs show.
 */
public final class Weights {
    private static final int RACE_FACTOR = 4;

    private Weights() {}

    /** Most steps that can finish a call are marked {@link Ends#CALL}, but those of fork, for example, are not. */
    static boolean finishesCall(OpKind kind) {
        return kind.ends() == Ends.CALL;
    }

    /** Makes the operations that finish a call rare, so that other steps can come in between. */
    public static int weightFavouringRaces(OpKind kind) {
        return finishesCall(kind) ? 1 : RACE_FACTOR * defaultWeight(kind);
    }

    /**
     * The windows: a migration has allocated its destination but not copied, and mprotect has seen an untagged page but
     * not initialised its tags. The step must be possible in {@code m}.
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

    /** A null page or slot means that none is free, but a null address only means "resize in place". */
    static boolean canInjectFailure(OpKind.Arg arg) {
        return (arg.nullable() && arg.type() != Va.class)
                || arg.type() == Op.Alloc.class
                || arg.name().equals("busy");
    }

    public static int defaultWeight(OpKind kind) {
        return WeightTable.weightOf(kind);
    }
}
