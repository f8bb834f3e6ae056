package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.explore.Alphabet.Move;
import dev.pagetwin.checker.kernel.explore.State.Events;
import dev.pagetwin.checker.kernel.explore.Transition.Result;
import dev.pagetwin.checker.kernel.observe.Behaviour;
import dev.pagetwin.checker.kernel.observe.Behaviour.Difference;
import dev.pagetwin.checker.kernel.observe.Observable;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Makes calls in a state, on a kernel and on its base. Each result is a function of its arguments. Not thread-safe. */
final class Expander implements AutoCloseable {
    private final Capabilities kernel;
    private final BitSet marks;
    private final Subject tested;
    private final @Nullable Subject base;

    /**
     * A transition, and what the search needs of it only once.
     *
     * @param key null unless it leads to a state of the specification
     * @param failing null if the kernel under test has passed
     * @param failingBase null if the base has passed, or did not run
     */
    record Step(
            Transition transition,
            @Nullable State reached,
            State.@Nullable Key key,
            @Nullable Outcome failing,
            @Nullable Outcome failingBase) {}

    Expander(Kernels kernels) {
        this.kernel = kernels.features();
        this.marks = kernels.marks();
        this.tested = new Subject(kernels.tested());
        Subject.Image unpatched = kernels.base();
        this.base = unpatched == null ? null : new Subject(unpatched);
    }

    Runner runner() {
        return tested.runner();
    }

    /** With {@code aimed}, a call that does not run the patch gets no more work. */
    Step make(State from, Move move, boolean aimed) {
        int index = from.path().calls().size() + 1;
        if (!tested.pauseAfter(from.path())) {
            throw new GuestException("a program that had passed did not run again in the same way");
        }
        Outcome outcome = tested.resume(from.then(List.of(move.call())), move.open());
        BitSet ran = outcome.trace().ranIn(index, marks);
        if (aimed && ran.isEmpty() && paused(outcome)) {
            return new Step(transition(from, move, ran, Result.MISSED_PATCH), null, null, null, null);
        }
        Program whole = whole(from, move, base != null);
        outcome = paused(outcome) ? tested.resume(whole, move.open()) : outcome;
        Outcome theirs = base == null ? null : base.run(null, from.path(), whole, move.open());
        Outcome failingBase = theirs == null || theirs.failure() == null ? null : theirs;
        Failure failure = outcome.failure();
        if (failure != null) {
            Result result = failure.sensitive() ? Result.FAILED_PRIVATELY : Result.FAILED;
            return new Step(transition(from, move, ran, result), null, null, outcome, failingBase);
        }
        Failure ofBase = failingBase == null ? null : failingBase.failure();
        if (ofBase != null && ofBase.sensitive()) {
            return new Step(transition(from, move, ran, Result.FAILED_PRIVATELY), null, null, null, failingBase);
        }
        return passed(from, move, ran, outcome, failingBase == null ? theirs : null, failingBase);
    }

    /** The path, the call, the observation of its effect, and a trip to swap and back. */
    static Program whole(State from, Move move, boolean compared) {
        List<Call> calls = new ArrayList<>(List.of(move.call()));
        calls.addAll(from.root().observation(move.after(), compared));
        calls.addAll(from.root().trip(move.after()));
        return from.then(calls);
    }

    private Step passed(
            State from, Move move, BitSet ran, Outcome ours, @Nullable Outcome theirs, @Nullable Outcome failingBase) {
        int index = from.path().calls().size() + 1;
        Behaviour now = tested.behaviour(from.root(), ours, index, theirs != null);
        List<Difference> differences = List.of();
        Transition.Costs costs = null;
        Events events = null;
        Events baseEvents = null;
        if (base != null && theirs != null) {
            Behaviour was = base.behaviour(from.root(), theirs, index, true);
            differences = now.differencesFrom(was);
            events = tested.events(from.root(), now);
            baseEvents = base.events(from.root(), was);
            Trace.Cost one = ours.trace().cost(index);
            Trace.Cost other = theirs.trace().cost(index);
            Events before = from.tested();
            Events baseBefore = from.base();
            if (one != null && other != null && before != null && baseBefore != null) {
                costs = new Transition.Costs(
                        counts(one, events, before),
                        counts(other, baseEvents, baseBefore),
                        one.interrupts() != other.interrupts());
            }
        }
        Result result = paused(ours) ? Result.PASSED : Result.ABANDONED;
        Transition transition = new Transition(from, move.call(), move.open(), ran, result, differences, costs);
        if (move.open() || result != Result.PASSED) {
            return new Step(transition, null, null, null, failingBase);
        }
        State reached = new State(from.root(), transition.program(), from.depth() + 1, now.pages(), events, baseEvents);
        State.Key key = State.Key.of(from.root(), reached.path(), move.after(), now.pages());
        return new Step(transition, reached, key, null, failingBase);
    }

    private static List<Long> counts(Trace.Cost cost, Events after, Events before) {
        return List.of(
                cost.instructions(),
                cost.invalidations(),
                after.faults() - before.faults(),
                after.swapIo() - before.swapIo());
    }

    private static Transition transition(State from, Move move, BitSet ran, Result result) {
        return new Transition(from, move.call(), move.open(), ran, result, List.of(), null);
    }

    private static boolean paused(Outcome outcome) {
        return outcome.failure() == null
                && outcome.abandoned() == null
                && outcome.trace().end() == Trace.End.PAUSED;
    }

    /** Those differences of a transition that do not depend on when its program runs, or on which frames it gets. */
    List<Difference> lasting(Transition transition) {
        List<Difference> lasting = new ArrayList<>(transition.differences());
        for (Subject.Disturbance disturbance : Subject.DISTURBANCES) {
            if (base != null && !lasting.isEmpty()) {
                Behaviour now = tested.repeat(transition.from(), transition.move(kernel), disturbance);
                Behaviour was = base.repeat(transition.from(), transition.move(kernel), disturbance);
                lasting.removeIf(difference -> now == null || was == null || !lasts(difference, now, was));
            }
        }
        return lasting;
    }

    /** A disturbance moves counters on both kernels. Anything else must not take the other kernel's value. */
    private static boolean lasts(Difference first, Behaviour now, Behaviour was) {
        String ours = now.value(first.observable());
        String theirs = was.value(first.observable());
        return !ours.equals(theirs)
                && (first.observable().category() == Observable.Category.COUNTER
                        || !ours.equals(first.was()) && !theirs.equals(first.now()));
    }

    @Override
    public void close() {
        tested.close();
        if (base != null) {
            base.close();
        }
    }
}
