package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Shrinks steps whose last one gives another result than its author claims, although the design agrees with the
 * specification. Almost any run has some other result, so a shorter run must keep the claim's meaning:
 *
 * <ul>
 *   <li>It ends in the same step, perhaps of another process, with the same result.
 *   <li>If a step has stored the claimed value, the last such step stays. A lost tag is thus still stored first.
 *   <li>It has no new kind of operation, and no new store or advice, which could give the result for another reason.
 * </ul>
 */
public final class WrongResultShrinker {
    /** Stands in for the wrong result, since the {@link Minimiser} knows only divergences. */
    private static final Divergence FAILURE =
            new Divergence(FailureClass.DIVERGENCE, /* step= */ 1, List.of(), /* broken= */ List.of());

    private static final Set<String> STORED = Set.of("tag", "data");

    private final Bounds bounds;
    private final Design design;
    private final Compare compare;
    private final Op claimStep;
    private final Result found;
    private final @Nullable Op storeOfClaimedValue;
    private final Map<OpKind, List<Op>> originalSteps;
    private final ShrinkWorkBudget work;

    private WrongResultShrinker(Bounds bounds, Design design, Compare compare, Run run, Result claimed) {
        this.bounds = bounds;
        this.design = design;
        this.compare = compare;
        claimStep = run.ops().getLast();
        found = run.results().getLast();
        storeOfClaimedValue = run.ops().reversed().stream()
                .filter(op -> stores(op, claimed))
                .findFirst()
                .orElse(null);
        originalSteps = run.ops().stream().distinct().collect(Collectors.groupingBy(WrongResultShrinker::kindOf));
        work = new ShrinkWorkBudget(design);
    }

    public static Run shrink(Bounds bounds, Design design, Compare compare, Run run, Result claimed, Stop stop) {
        WrongResultShrinker shrinker = new WrongResultShrinker(bounds, design, compare, run, claimed);
        ShrinkBudget budget = ShrinkBudget.DEFAULT.withStop(() -> stop.shouldStop() || !shrinker.work.hasWorkLeft());
        Run shrunk = Minimiser.minimise(
                        bounds,
                        run.ops(),
                        FailureIdentity.of(FAILURE),
                        shrinker::runUntilClaim,
                        budget,
                        /* maxSteps= */ run.ops().size())
                .run();
        return new Run(shrunk.ops(), shrunk.results(), /* divergence= */ null);
    }

    private Run runUntilClaim(List<Op> ops) {
        LiveRun run;
        try {
            run = LiveRun.boot(bounds, design, compare).withReplayLength(ops.size());
        } catch (NotApplicable _) {
            throw design.exceptionForUnrepeatedFailure();
        }
        work.charge(bounds, ops.size(), /* briefSteps= */ 0);
        Op store = storeOfClaimedValue;
        boolean isStored = store == null;
        for (Op op : ops) {
            boolean isImpossibleRace =
                    op instanceof Raced raced && !raced.race().isPossible(run.machine());
            if (isImpossibleRace || isNew(op)) {
                break;
            }
            boolean succeeded = run.take(op);
            if (run.hasFailed()) {
                break;
            }
            if (isStored
                    && isSameInAnyProcess(op, claimStep)
                    && run.results().getLast().equals(found)) {
                return new Run(List.copyOf(run.ops()), List.copyOf(run.results()), FAILURE);
            }
            isStored |= store != null && isSameInAnyProcess(op, store) && succeeded;
        }
        return new Run(List.copyOf(run.ops()), List.copyOf(run.results()), /* divergence= */ null);
    }

    private boolean isNew(Op op) {
        List<Op> ofSameKind = originalSteps.getOrDefault(kindOf(op), List.of());
        boolean changesContents = kindOf(op).args().stream()
                .anyMatch(arg -> STORED.contains(arg.name()) || arg.name().equals("advice"));
        return ofSameKind.stream().noneMatch(original -> !changesContents || isSameInAnyProcess(original, op));
    }

    private static OpKind kindOf(Op op) {
        return Ops.kindOf(Raced.withoutRace(op));
    }

    private static boolean stores(Op op, Result value) {
        return kindOf(op).args().stream()
                .filter(arg -> STORED.contains(arg.name()))
                .anyMatch(arg -> arg.of(Raced.withoutRace(op)) instanceof Integer stored
                        && value.equals(new Result.Value(stored)));
    }

    private static boolean isSameInAnyProcess(Op first, Op second) {
        return kindOf(first).equals(kindOf(second))
                && kindOf(first).args().stream()
                        .filter(arg -> !arg.name().equals("mm"))
                        .allMatch(arg ->
                                Objects.equals(arg.of(Raced.withoutRace(first)), arg.of(Raced.withoutRace(second))));
    }
}
