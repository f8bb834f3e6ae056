package dev.pagetwin.checker.model.twin.harm;

import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.guard.Thrown;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Call;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Continues a run past its first divergence to find the user-visible effect, such as lost data or tags.
 *
 * <p>After each step the specification adopts the implementation's state and keeps only its record of the values that
 * user space stored. That record depends only on user-space calls, so it stays valid while their results match the
 * specification's. A mismatch that invalidates it ends the run without a conclusion.
 */
public final class ImpactRun {
    /** User-space calls that never change stored values, even if they succeed when they should fail. */
    private static final Set<String> QUIET = Set.of("pin", "unpin", "mlock", "munlock", "willneed", "age", "ptrace");

    private static final String AGAIN = "failed EAGAIN";

    private final Implementation impl;
    private final Stores stores;
    private Machine machine;
    private @Nullable Harm harm;

    private ImpactRun(Implementation impl, Stores stores, Machine machine, @Nullable Harm harm) {
        this.impl = impl;
        this.stores = stores;
        this.machine = machine;
        this.harm = harm;
    }

    /** Runs a diverging sequence to its end or its first user-visible effect; null if inconclusive. */
    public static @Nullable ImpactRun of(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        LiveRun run = boot(bounds, design, compare).replaying(ops.size());
        Twin twin = run.twin();
        Stores stores = new Stores();
        ImpactRun after = null;
        for (Op op : ops) {
            if (after != null) {
                if (after.harm != null) {
                    return after;
                }
                if (after.step(op) == null) {
                    return null;
                }
                continue;
            }
            Machine before = twin.machine();
            run.take(op);
            stores.add(op, twin.result());
            Divergence divergence = run.divergence();
            if (divergence != null) {
                after = divergence.failure() == FailureClass.CRASH ? null : of(twin, stores, op, before, divergence);
                if (after == null) {
                    return null;
                }
            }
        }
        return after;
    }

    private static LiveRun boot(Bounds bounds, Design design, Compare compare) {
        return new LiveRun(
                new Twin(bounds, design, compare == Compare.RESULTS ? Compare.STATE : compare, Observer.NONE));
    }

    private static @Nullable ImpactRun of(Twin twin, Stores stores, Op op, Machine before, Divergence divergence) {
        if (divergence.failure() == FailureClass.PROGRESS) {
            return new ImpactRun(
                    twin.implementation(),
                    stores,
                    twin.machine(),
                    HarmFinder.stalled(divergence.broken().get(0)));
        }
        return entered(
                twin.implementation(),
                stores,
                op,
                before,
                new Outcome(twin.result(), twin.machine()),
                divergence.implResult(twin.result().text()));
    }

    private static @Nullable ImpactRun entered(
            Implementation impl, Stores stores, Op op, Machine before, Outcome spec, String answer) {
        boolean asked = Ops.kindOf(op).actor() != Actor.KERNEL;
        if (asked
                && spec.result() instanceof Result.Value
                && !answer.equals(spec.result().text())) {
            return new ImpactRun(
                    impl,
                    stores,
                    before,
                    HarmFinder.wrongResult(Ops.kindOf(op).name(), spec.result().text(), answer));
        }
        boolean held = isBusy(op) && spec.result() instanceof Result.Failed && answer.equals(Result.OK.text());
        if (held) {
            return new ImpactRun(
                    impl, stores, before, HarmFinder.stolenPage(Ops.kindOf(op).name()));
        }
        Machine stored = stored(op, before, spec, answer);
        if (stored == null) {
            return null;
        }
        try {
            Machine now = impl.machine(stored);
            return new ImpactRun(
                    impl, stores, now, HarmFinder.findHarm(before, impl.events(), now, impl.accounting(stored), stores));
        } catch (Throwable e) {
            // The state is too corrupt to evaluate.
            Thrown.caught(e);
            return null;
        }
    }

    /** The potential user-visible effect of a run that diverges at its last step with no loss yet; null if none. */
    public static @Nullable Harm risk(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        LiveRun run = boot(bounds, design, compare).replaying(ops.size());
        Twin twin = run.twin();
        Stores stores = new Stores();
        List<Machine> seen = new ArrayList<>();
        for (Op op : ops) {
            seen.add(twin.machine());
            run.take(op);
            stores.add(op, twin.result());
        }
        Divergence divergence = run.divergence();
        if (divergence == null || divergence.step() != ops.size() || divergence.failure() == FailureClass.CRASH) {
            return null;
        }
        String expected = twin.result().text();
        String answer = divergence.implResult(expected);
        Implementation impl = twin.implementation();
        try {
            Machine now = impl.machine(twin.machine());
            // Retrying from an earlier state is a livelock.
            if (answer.equals(AGAIN)
                    && !expected.equals(AGAIN)
                    && seen.stream().anyMatch(earlier -> impl.machine(earlier).equals(earlier))) {
                return HarmFinder.livelock(Ops.kindOf(ops.get(ops.size() - 1)).name());
            }
            boolean sameResult =
                    answer.equals(expected) || (ValueText.result(answer) instanceof Result.Failed && twin.result() instanceof Result.Failed);
            return HarmFinder.findRisk(seen.get(seen.size() - 1), twin.machine(), now, impl.accounting(now), stores, sameResult);
        } catch (Throwable e) {
            // The state is too corrupt to evaluate.
            Thrown.caught(e);
            return null;
        }
    }

    /** Whether the operation simulates an extra page reference held outside the model. */
    private static boolean isBusy(Op op) {
        return Ops.kindOf(op).args().stream()
                .anyMatch(arg -> arg.name().equals("busy") && Boolean.TRUE.equals(arg.of(op)));
    }

    /** The state with the current record of user-space stores; null if neither has it. */
    private static @Nullable Machine stored(Op op, Machine before, Outcome spec, String answer) {
        if (answer.equals(spec.result().text())) {
            return spec.machine();
        }
        Result result = ValueText.result(answer);
        boolean refused = result instanceof Result.Failed || result instanceof Result.Rejected;
        boolean quiet = refused
                || Ops.kindOf(op).actor() != Actor.PROGRAM
                || QUIET.contains(Ops.kindOf(op).path());
        return quiet && !before.mms().any(mm -> moves(mm.call())) ? before : null;
    }

    /** Whether the call changes which values are stored at which addresses. */
    private static boolean moves(@Nullable Call call) {
        return call instanceof Call.Zapping
                || call instanceof Call.Forking
                || call instanceof Call.Moving
                || call instanceof Call.Protecting;
    }

    /** The user-visible effect of the last step, or null. */
    public @Nullable Harm harm() {
        return harm;
    }

    /** Chooses the next operation for the current state; null if the chooser throws. */
    public @Nullable Op next(Function<Machine, Op> choice) {
        try {
            return choice.apply(machine);
        } catch (RuntimeException e) {
            return null;
        }
    }

    /**
     * Runs one step on specification and implementation, from the latter's state. Returns the specification's result,
     * or null if the run has become inconclusive.
     */
    public @Nullable Result step(Op op) {
        try {
            Outcome spec = op.apply(machine);
            Result answer = impl.run(op);
            stores.add(op, spec.result());
            ImpactRun next = entered(impl, stores, op, machine, spec, answer.text());
            if (next != null) {
                machine = next.machine;
                harm = next.harm;
                return spec.result();
            }
        } catch (Throwable e) {
            // An implementation with corrupt state may throw anything.
            Thrown.caught(e);
        }
        return null;
    }
}
