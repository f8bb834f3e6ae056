package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.RaceSweep;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A run in progress: takes steps on a twin, and records them. It is over at the first divergence or at its limit, and
 * then ignores further steps.
 */
public final class LiveRun {

    /** The rejections that are tried in each state. One costs far less than a comparison of states. */
    private static final int PROBES = 16;

    private final Twin twin;
    private final Predicate<Op> allowed;
    private final long maxSteps;
    private final Consumer<LiveRun> afterEachStep;
    private final List<Op> ops = new ArrayList<>();
    private final List<Op> opsAndProbes = new ArrayList<>();
    private int stepsPerComparison = 1;
    private boolean suspect;

    /** Gives a step its race, if it is to have one in this state. */
    private BiFunction<Op, Machine, Op> races = (op, before) -> op;

    /**
     * @param twin a twin that has just booted
     * @param allowed the user's restriction of the operations
     * @param afterEachStep is called after each step that shows no divergence
     */
    public LiveRun(Twin twin, Predicate<Op> allowed, long maxSteps, Consumer<LiveRun> afterEachStep) {
        this.twin = twin;
        this.allowed = allowed;
        this.maxSteps = maxSteps;
        this.afterEachStep = afterEachStep;
    }

    /** A live view of the steps so far. */
    public List<Op> ops() {
        return Collections.unmodifiableList(ops);
    }

    /** The steps, and between them the rejected steps that were only tried. */
    public List<Op> opsAndProbes() {
        return Collections.unmodifiableList(opsAndProbes);
    }

    /** Whether the two sides have differed. A replay with every check says where and how. */
    public boolean isSuspect() {
        return suspect;
    }

    boolean isOver() {
        return suspect || ops.size() >= maxSteps;
    }

    Machine machine() {
        return twin.machine();
    }

    boolean comparesOnlyResults() {
        return twin.comparison() == Compare.RESULTS;
    }

    Predicate<Op> allowed() {
        return allowed;
    }

    /** From now on, only one in so many steps compares the whole states: see {@link Twin#stepBriefly}. */
    void compareEvery(int steps) {
        stepsPerComparison = steps;
    }

    /** From now on, another CPU may race with the steps, if the machine has contpte. */
    void addRaces(RandomNumbers random) {
        if (machine().bounds().cont() > 1 && !comparesOnlyResults()) {
            races = new RandomRaces(random)::addTo;
        }
    }

    /** From now on, a step is taken with the race under which it fails, if the sweep finds one. */
    void sweepRaces(RaceSweep sweep) {
        races = (op, before) -> sweep.worst(ops, before, op);
    }

    /** Compares the whole states, and judges every invariant. */
    void compare() {
        suspect = suspect || !ops.isEmpty() && twin.compareNow() != null;
    }

    /** Compares the states, if the last step may have been a brief one. Call it at the end. */
    public void catchUp() {
        if (stepsPerComparison > 1) {
            compare();
        }
    }

    /** Takes a step if it is allowed, enabled or not. Returns whether it had its effect, and the run goes on. */
    boolean take(Op chosen) {
        if (isOver() || !allowed.test(chosen)) {
            return false;
        }
        Op op = races.apply(chosen, machine());
        ops.add(op);
        opsAndProbes.add(op);
        suspect = (ops.size() % stepsPerComparison == 0 ? twin.stepAndCompare(op) : twin.stepBriefly(op)) != null;
        if (!suspect) {
            afterEachStep.accept(this);
        }
        return !isOver() && !(twin.result() instanceof Result.Failed || twin.result() instanceof Result.Rejected);
    }

    /** Like {@link #take}, but leaves out a step that the specification would reject. */
    boolean takeIfEnabled(Op op) {
        return !isOver() && op.guard(machine()) == null && take(op);
    }

    /** Takes a goal's steps until there is none, or one fails. Returns false in the latter case. */
    boolean reach(Goal goal) {
        while (!isOver()) {
            Op op = goal.next(machine());
            if (op == null) {
                return true;
            }
            if (!take(op)) {
                break;
            }
        }
        return false;
    }

    /** Ends every call, also those that fail. */
    void finishCalls(Goals goals) {
        boolean finished = false;
        while (!finished && !isOver()) {
            finished = reach(goals.finish());
        }
    }

    /** @param testsRejections whether the implementation must also show that it rejects what the specification does */
    void takeRandomSteps(Generator.RandomRun draws, int count, boolean testsRejections) {
        for (int i = 0; i < count && !isOver(); i++) {
            if (testsRejections) {
                probe(draws);
            }
            take(testsRejections ? draws.nextOrNearMiss(machine()) : draws.next(machine()));
        }
    }

    private void probe(Generator.RandomRun draws) {
        boolean inCall = machine().mms().any(mm -> mm.call() != null);
        for (int i = 0; i < PROBES && !suspect; i++) {
            Op op = draws.probe(inCall);
            Rejection reason = op.guard(machine());
            if (reason != null && allowed.test(op)) {
                opsAndProbes.add(op);
                suspect = !twin.checker().isRejected(op, reason);
            }
        }
    }
}
