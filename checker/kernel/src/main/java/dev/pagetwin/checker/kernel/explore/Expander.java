package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.explore.Alphabet.Move;
import dev.pagetwin.checker.kernel.explore.Expansion.Failed;
import dev.pagetwin.checker.kernel.explore.Expansion.Reached;
import dev.pagetwin.checker.kernel.explore.Expansion.Step;
import dev.pagetwin.checker.kernel.explore.Job.Checks;
import dev.pagetwin.checker.kernel.explore.Transition.Result;
import dev.pagetwin.checker.kernel.explore.Transition.Way;
import dev.pagetwin.checker.kernel.observe.Behaviour;
import dev.pagetwin.checker.kernel.observe.Behaviour.Difference;
import dev.pagetwin.checker.kernel.observe.Observable;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Regression;
import dev.pagetwin.checker.kernel.triage.Disturbance;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Slice;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Makes calls in a state, on a kernel and on its base. Each result is a function of its arguments. Not thread-safe. */
final class Expander implements AutoCloseable {
    private static final int[] NO_BLOCKS = {};
    private static final Pattern NUMBER = Pattern.compile("[+-]?\\d{1,18}");

    private final Capabilities kernel;
    private final Kernels kernels;
    private final Subject tested;
    private final @Nullable Subject base;
    private final List<Failed> failures = new ArrayList<>();

    Expander(Kernels kernels) {
        this.kernel = kernels.features();
        this.kernels = kernels;
        this.tested = new Subject(kernels.tested());
        Subject.Image unpatched = kernels.base();
        this.base = unpatched == null ? null : new Subject(unpatched);
    }

    static Expansion expand(Kernels kernels, Job job, Stop stop) {
        try (Expander expander = new Expander(kernels)) {
            return expander.expand(job, stop);
        }
    }

    private Expansion expand(Job job, Stop stop) {
        State from = job.from();
        List<Step> steps = new ArrayList<>();
        if (!stop.requested()) {
            Result barred = enter(job);
            Alphabet alphabet = new Alphabet(kernel, from.root(), from.path());
            for (Call call : job.calls()) {
                Move move = stop.requested() ? null : alphabet.move(call);
                if (move != null) {
                    steps.add(barred == null ? make(job, move) : ended(move, Way.NONE, barred));
                }
            }
        }
        long work = tested.work() + (base == null ? 0 : base.work());
        BitSet coverage = job.checks() == Checks.OBSERVE ? new BitSet() : tested.coverage();
        List<Trace.Branch> branches = new ArrayList<>(tested.branches());
        if (base != null && !kernels.oldCode().isEmpty()) {
            base.branches().forEach(old -> branches.add(new Trace.Branch(~old.instruction(), old.taken())));
        }
        return new Expansion(steps, failures, coverage, branches, tested.statistics(), work);
    }

    /** Null, unless the job's state is out of reach. It may have been found on the base. */
    private @Nullable Result enter(Job job) {
        State from = job.from();
        if (base != null && job.checks() == Checks.COMPARE) {
            base.prepare(from.root());
            tested.prepare(from.root());
        }
        Outcome outcome = tested.pauseAfter(from.path());
        Failure failure = outcome.failure();
        if (outcome.paused()) {
            return null;
        }
        Outcome theirs = base == null ? null : base.pauseAfter(from.path());
        if (failure == null) {
            addRegression(outcome, theirs);
            return Result.ABANDONED;
        }
        fail(outcome, theirs);
        return failure.sensitive() ? Result.FAILED_PRIVATELY : Result.FAILED;
    }

    private Step make(Job job, Move move) {
        State from = job.from();
        int index = from.path().calls().size() + 1;
        tested.pauseAfter(from.path());
        Outcome made = tested.resume(from.then(List.of(move.call())), move.open());
        Way way = way(from, move, made);
        if (job.aimed() && way.path() == 0 && made.paused()) {
            // An earlier call may have run the patch, and have done the harm.
            findRegression(from, from.then(List.of(move.call())), made, null);
            int[] near = IntStream.of(made.trace().blocks(index))
                    .filter(kernels.around()::get)
                    .toArray();
            return new Step(move.call(), move.open(), way, Result.MISSED_PATCH, List.of(), null, null, near);
        }
        boolean compare = base != null && job.checks() == Checks.COMPARE && comparable(from.path());
        Program whole = job.checks() == Checks.OBSERVE ? observed(from, move, false) : whole(from, move, compare);
        Outcome ours = made.paused() ? tested.resume(whole, move.open()) : made;
        Outcome theirs = base != null && (compare || ours.failure() != null)
                ? base.run(null, from.path(), whole, move.open())
                : null;
        Failure failure = ours.failure();
        Failure ofBase = theirs == null ? null : theirs.failure();
        if (failure != null || ofBase != null) {
            fail(ours, theirs);
        }
        if (failure != null && failure.sensitive() || ofBase != null && ofBase.sensitive()) {
            return ended(move, way, Result.FAILED_PRIVATELY);
        }
        if (failure != null) {
            return ended(move, way, Result.FAILED);
        }
        findRegression(from, whole, ours, theirs);
        int[] blocks = job.checks() == Checks.JUDGE ? made.trace().blocks(index) : NO_BLOCKS;
        return passed(from, move, way, blocks, ours, ofBase == null ? theirs : null);
    }

    /** The transition goes on in any case, since the judge has yet to confirm it. {@code known} is the base's run, or null. */
    private void findRegression(State from, Program program, Outcome ours, @Nullable Outcome known) {
        Subject unpatched = base;
        if (unpatched == null
                || !Regression.possible(
                        ours, from.depth() < 0 ? 1 : from.path().calls().size() + 1)) {
            return;
        }
        Outcome theirs = known == null && unpatched.pauseAfter(from.path()).paused()
                ? unpatched.resume(program, ours.program().uses(Arg.UNCHECKED))
                : known;
        addRegression(ours, theirs);
    }

    private void addRegression(Outcome ours, @Nullable Outcome theirs) {
        Failure regression = theirs == null ? null : Regression.between(theirs, ours);
        if (regression != null) {
            failures.add(new Failed(Slice.through(ours.program(), regression.call()), List.of(regression), null));
        }
    }

    /**
     * A patch that deletes a condition has no branch to tell the cases apart that it treats alike. The base still has it.
     * A call that ends differently there takes a way of its own too, which gets it compared first.
     */
    private Way way(State from, Move move, Outcome made) {
        int index = made.program().calls().size();
        int path = made.trace().path(index, kernels.marks());
        if (path != 0
                && base != null
                && !kernels.oldCode().isEmpty()
                && base.pauseAfter(from.path()).paused()) {
            Trace old =
                    base.resume(from.then(List.of(move.call())), move.open()).trace();
            boolean alike = result(old, index) == result(made.trace(), index);
            path = Objects.hash(path, old.path(index, kernels.oldCode()), alike) | 1;
        }
        return new Way(path, made.trace().path(index, kernels.around()));
    }

    private static long result(Trace trace, int index) {
        Trace.Completion done = trace.completion(index);
        return done == null ? Long.MIN_VALUE : done.seen().result();
    }

    /** Whether the kernels are in comparable states after a program. */
    static boolean comparable(Program program) {
        return program.calls().stream()
                .noneMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.NOT_COMPARED));
    }

    private void fail(Outcome ours, @Nullable Outcome theirs) {
        Failure ofBase = theirs == null ? null : theirs.failure();
        failures.add(new Failed(
                ours.program(),
                ours.failures(),
                theirs == null || ofBase == null ? null : new Finding(theirs.program(), ofBase)));
    }

    private static Step ended(Move move, Way way, Result result) {
        return new Step(move.call(), move.open(), way, result, List.of(), null, null, NO_BLOCKS);
    }

    /** The path, the call, and the observation of its effect. */
    private static Program observed(State from, Move move, boolean compared) {
        List<Call> calls = new ArrayList<>(List.of(move.call()));
        // While direct I/O waits for the disk, the scheduler decides how far the swap device gets.
        if (move.call().type() == CallType.DIRECT_READ || move.call().type() == CallType.DIRECT_WRITE) {
            calls.addAll(from.root().awaitIo(move.call().mm()));
        }
        calls.addAll(from.root().observation(move.after(), compared));
        return from.then(calls);
    }

    /** The same, and then a trip to swap and back. */
    static Program whole(State from, Move move, boolean compared) {
        List<Call> calls = new ArrayList<>(observed(from, move, compared).calls());
        calls.addAll(from.root().trip(move.after()));
        return new Program(from.path().setup(), calls);
    }

    private Step passed(State from, Move move, Way way, int[] blocks, Outcome ours, @Nullable Outcome theirs) {
        int index = from.path().calls().size() + 1;
        Behaviour now = tested.behaviour(from.root(), ours, index, theirs != null);
        List<Difference> differences = List.of();
        Transition.Costs costs = null;
        if (base != null && theirs != null) {
            Behaviour was = base.behaviour(from.root(), theirs, index, true);
            differences = now.differencesFrom(was);
            Trace.Cost one = ours.trace().cost(index);
            Trace.Cost other = theirs.trace().cost(index);
            CallRow row = CallTable.row(move.call().type());
            // A call with another result has done other work.
            boolean comparable = !row.has(CallRow.Flag.MACHINE_WIDE)
                    && !row.has(CallRow.Flag.NOT_COMPARED)
                    && differences.stream()
                            .map(difference -> difference.observable().category())
                            .noneMatch(Set.of(Observable.Category.RESULT, Observable.Category.DATA)::contains);
            if (one != null && other != null && way.path() != 0 && comparable) {
                costs = new Transition.Costs(
                        tested.counts(from, one, now),
                        base.counts(from, other, was),
                        one.interrupts() != other.interrupts());
            }
        }
        Result result = !ours.paused() ? Result.ABANDONED : theirs == null ? Result.PASSED : Result.COMPARED;
        Reached reached = move.open() || !ours.paused()
                ? null
                : new Reached(
                        now.pages(),
                        State.key(from.root(), from.then(List.of(move.call())), move.after(), now.pages()));
        return new Step(move.call(), move.open(), way, result, differences, costs, reached, blocks);
    }

    /** Those differences of a transition that do not depend on when its program runs, or on which frames it gets. */
    List<Difference> lasting(Transition transition) {
        List<Difference> lasting = new ArrayList<>(transition.differences());
        for (Disturbance disturbance : Subject.DISTURBANCES) {
            if (base != null && !lasting.isEmpty()) {
                Behaviour now = tested.repeat(transition.from(), transition.move(kernel), disturbance);
                Behaviour was = base.repeat(transition.from(), transition.move(kernel), disturbance);
                lasting.removeIf(difference -> now == null
                        || was == null
                        || !lasts(difference, now.value(difference.observable()), was.value(difference.observable())));
            }
        }
        return lasting;
    }

    /**
     * Whether at least half of the difference in a call's instructions is there after each disturbance. A refill of the
     * per-CPU page lists costs more than many calls, and the boot decides which call has to make it.
     */
    boolean costLasts(Transition transition) {
        Transition.Costs first = transition.cost();
        long difference = first == null ? 0 : first.difference(Transition.Metric.INSTRUCTIONS);
        for (Disturbance disturbance : Subject.DISTURBANCES) {
            Trace.Cost now = tested.cost(transition, disturbance);
            Trace.Cost was = base == null ? null : base.cost(transition, disturbance);
            if (now == null
                    || was == null
                    || now.interrupts() == was.interrupts()
                            && 2 * (now.instructions() - was.instructions()) * Long.signum(difference)
                                    < Math.abs(difference)) {
                return false;
            }
        }
        return true;
    }

    /**
     * A disturbance moves counters on both kernels, so only the direction of their difference must stay. Anything else
     * must not take the other kernel's value.
     */
    static boolean lasts(Difference first, String ours, String theirs) {
        if (first.observable().category() != Observable.Category.COUNTER) {
            return !ours.equals(theirs) && !ours.equals(first.was()) && !theirs.equals(first.now());
        }
        return !ours.equals(theirs) && direction(ours, theirs) == direction(first.now(), first.was());
    }

    /** 0 unless both start with a number. */
    private static int direction(String now, String was) {
        Matcher one = NUMBER.matcher(now);
        Matcher other = NUMBER.matcher(was);
        return one.lookingAt() && other.lookingAt()
                ? Long.compare(Long.parseLong(one.group()), Long.parseLong(other.group()))
                : 0;
    }

    @Override
    public void close() {
        tested.close();
        if (base != null) {
            base.close();
        }
    }
}
