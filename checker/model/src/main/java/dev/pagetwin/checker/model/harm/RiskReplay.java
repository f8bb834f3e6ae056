package dev.pagetwin.checker.model.harm;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Replays a failed run to find a risk: a {@link Harm} that could follow from the last step. It detects an endless retry
 * and an access that ignores its PTE, and leaves the rest to {@link RiskFinder}.
 */
public final class RiskReplay {
    private static final Result AGAIN = new Result.Failed(Errno.EAGAIN);

    private static final Result FORBIDDEN_BY_PTE = new Result.Rejected(Rejection.NOT_ACCESSIBLE);

    private RiskReplay() {}

    /** Null unless the two sides agree before the last step, and differ in it without a crash. */
    public static @Nullable Harm findRisk(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        LiveRun run = RunPastDivergence.startReplay(bounds, design, compare, ops.size());
        Twin twin = run.twin();
        StoreHistory userStores = new StoreHistory();
        List<Machine> statesBeforeSteps = new ArrayList<>();
        for (Op op : ops) {
            statesBeforeSteps.add(twin.machine());
            run.take(op);
            userStores.add(op, twin.result());
        }
        Divergence divergence = run.divergence();
        if (divergence == null || divergence.step() != ops.size() || divergence.failure() == FailureClass.CRASH) {
            return null;
        }
        Result specResult = twin.result();
        Result implResult = divergence.implResultOrElse(specResult);
        String lastStep = Ops.kindOf(ops.getLast()).name();
        Implementation impl = twin.implementation();
        try {
            // readState() takes from its argument the details that only the specification records.
            Machine implState = impl.readState(twin.machine());
            boolean retriesWrongly = implResult.equals(AGAIN) && !specResult.equals(AGAIN);
            if (retriesWrongly && isBackInEarlierState(impl, statesBeforeSteps)) {
                return Harms.livelock(lastStep);
            }
            // Two failures count as the same result, even with different errnos.
            boolean bothFailed = implResult instanceof Result.Failed && specResult instanceof Result.Failed;
            boolean sameResult = implResult.equals(specResult) || bothFailed;
            Machine beforeLastStep = statesBeforeSteps.getLast();
            Harm risk = RiskFinder.findRisk(
                    beforeLastStep, twin.machine(), implState, impl.readAccounting(implState), userStores, sameResult);
            boolean ignoresPte = specResult.equals(FORBIDDEN_BY_PTE) && implResult.equals(Result.OK);
            return risk == null && ignoresPte ? Harms.ignoredPte(lastStep) : risk;
        } catch (Throwable e) {
            // The state is too corrupt to evaluate. The call rethrows e if it is a problem of pagetwin itself.
            CaughtExceptions.findRealFailure(e);
            return null;
        }
    }

    private static boolean isBackInEarlierState(Implementation impl, List<Machine> earlierStates) {
        return earlierStates.stream()
                .anyMatch(earlier -> impl.readState(earlier).equals(earlier));
    }
}
