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
 * Replays a failed run, and finds a <em>risk</em>: a {@link Harm} that has not happened yet but could follow from the
 * last step. An example is the loss of a page that is wrongly marked clean. This class itself detects only an endless
 * retry and an access that ignores its PTE. For all other risks it passes the states around the last step to {@link
 * RiskFinder}.
 *
 * <p>The replay takes each step on two <em>sides</em>, the specification and the implementation. A {@link Twin} holds
 * both sides. Its {@code machine()} and {@code result()} are the specification's state and latest result.
 */
public final class RiskReplay {
    /** The result that asks for a retry. */
    private static final Result AGAIN = new Result.Failed(Errno.EAGAIN);

    /** The result of an access that its PTE does not permit. */
    private static final Result FORBIDDEN_BY_PTE = new Result.Rejected(Rejection.NOT_ACCESSIBLE);

    private RiskReplay() {}

    /**
     * The risk that the last step leaves, or null if there is none. The two sides must agree before the last step and
     * differ in that step, without a crash. Otherwise the result is null too.
     *
     * @param bounds the size of the machine
     * @param design the implementation's code for managing tags
     * @param compare how strictly the failed run has compared the two sides
     */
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
            // The accounting is the implementation's reference counts and leaked tags.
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

    /** Whether the implementation's current state equals one of the earlier states. */
    private static boolean isBackInEarlierState(Implementation impl, List<Machine> earlierStates) {
        // readState(earlier) is the current state. Only the details that the implementation lacks come from "earlier".
        return earlierStates.stream()
                .anyMatch(earlier -> impl.readState(earlier).equals(earlier));
    }
}
