package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.calls.CallRow;
import dev.pagetwin.checker.linux.observe.Behaviour;
import dev.pagetwin.checker.linux.observe.Costs;
import dev.pagetwin.checker.linux.observe.Observable;
import dev.pagetwin.checker.linux.observe.PageState;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.state.AddressSpace;
import dev.pagetwin.checker.linux.state.Move;
import dev.pagetwin.checker.linux.state.State;
import dev.pagetwin.checker.linux.vm.Code;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Makes calls in one state, each from the same snapshot. */
public final class Visit {
    /** What follows a call. The rules and invariants judge the call itself in any case. */
    public enum Checks {
        /** The pages are swapped out and read back, if the call ran the patch. */
        DIRECTED,
        /** The same after any call: an earlier one may have done the harm. */
        READ_BACK,
        /** As {@link #COMPARE}, if the call ran the patch. */
        COMPARE_DIRECTED,
        /** The base, if there is one, does the same. VMAs and counters are read too, and all is compared. */
        COMPARE
    }

    /** Moves to make in a state. */
    public record Plan(State state, List<Move> moves, Checks checks) {}

    /** The job of some visits. Each makes its first move, and the others until it has had its part of so many steps. */
    public record Batch(List<Plan> plans, long steps) implements Job {
        @Override
        public void run(Worker worker) {
            // One stall costs many jobs, so a failure ends the batch once it is over its steps.
            List<JobResult.Failed> failures = worker.result().failures();
            for (int i = 0; i < plans.size() && !worker.spent(failures.isEmpty() ? Long.MAX_VALUE : steps); i++) {
                Plan plan = plans.get(i);
                Visit visit = enter(worker, plan.state);
                for (Move move : plan.moves) {
                    if (visit == null
                            || visit.make(move, plan.checks) != null && worker.spent(steps / plans.size() * (i + 1))) {
                        break;
                    }
                }
            }
        }
    }

    private final Worker worker;
    private final State state;
    private final AddressSpace space;
    private final Program path;
    private final Set<Call> made = new HashSet<>();

    private Visit(Worker worker, State state, AddressSpace space) {
        this.worker = worker;
        this.state = state;
        this.space = space;
        this.path = space.program();
    }

    /** Null if the state cannot be reached. A failure on the way is reported. */
    public static @Nullable Visit enter(Worker worker, State state) {
        AddressSpace space = AddressSpace.of(worker.kernels().features(), state);
        if (space == null) {
            return null;
        }
        Visit visit = new Visit(worker, state, space);
        Outcome ours = worker.tested().enter(visit.path);
        if (ours.paused()) {
            return visit;
        }
        Subject base = worker.base();
        Result result = visit.judge(ours, base == null ? null : base.enter(visit.path));
        Program program = space.program(List.of(Move.IDLE.call()));
        Transition ended = new Transition(state, Move.IDLE, program, Reach.NONE, 0, result, List.of(), List.of(), null);
        visit.add(ended, Code.NONE, "");
        return null;
    }

    public AddressSpace space() {
        return space;
    }

    /** Adds a transition to the job's result, and returns its last outcome. Null if the call is impossible or a repeat, or has nothing left to inject. */
    public @Nullable Outcome make(Move move, Checks checks) {
        Call call = space.place(move);
        AddressSpace after = made.add(call) ? space.then(List.of(call)) : null;
        if (after == null) {
            return null;
        }
        boolean idle = move.equals(Move.IDLE);
        int index = path.calls().size() + 1;
        Program observed = after.program(after.observation(false));
        Outcome ours = worker.tested().run(path, idle ? observed.then(after.readBack()) : after.program());
        Trace trace = ours.trace();
        Trace.Completion done = trace.completion(index);
        if (call.has(Arg.FAIL_NTH) && ours.failure() == null && done != null && !done.injected()) {
            return null;
        }
        Code code = idle ? trace.code() : trace.code(index, index);
        Reach reach = Reach.of(worker.kernels().patch(), code, trace.branches());
        int steps = (int) (trace.instructions() / SearchBudget.STEP_INSTRUCTIONS);
        boolean missed = reach.path() == 0 && !idle && (checks == Checks.DIRECTED || checks == Checks.COMPARE_DIRECTED);
        boolean comparing = checks.compareTo(Checks.COMPARE_DIRECTED) >= 0 && !missed;
        Subject base = Transition.comparable(state.moves()) && !move.injected() ? worker.base() : null;
        Transition bare = new Transition(
                state, move, after.program(), reach, steps, Result.MISSED_PATCH, List.of(), List.of(), null);
        if (base != null && comparing && ours.failure() == null) {
            return compare(bare, code, after, base);
        }
        boolean paired = base != null
                && reach.path() != 0
                && !idle
                && !worker.kernels().patch().old().isEmpty();
        if (!missed && !idle && ours.paused()) {
            ours = worker.tested()
                    .resume(path, (paired || comparing ? observed : after.program()).then(after.readBack()));
        }
        List<PageState> pages = List.of();
        boolean baseFails = false;
        if (idle || paired || comparing) {
            Behaviour now = Behaviour.of(observed, ours.trace(), index, Map.of());
            pages = now.pages();
            if (paired && base != null) {
                Outcome theirs = base.run(path, observed);
                Trace old = theirs.trace();
                baseFails = theirs.failure() != null;
                Behaviour was = Behaviour.of(observed, old, index, Map.of());
                reach = onBase(reach, old, !now.differencesFrom(was).isEmpty());
            }
        }
        Code changed = worker.kernels().patch().changed();
        boolean doubted = Regression.possible(ours, idle ? 1 : index)
                && worker.base() != null
                && (!missed || !trace.code().within(changed).isEmpty());
        Subject asked = ours.failure() != null || baseFails || doubted ? worker.base() : null;
        Result result = judge(ours, asked == null ? null : asked.run(path, ours.program()));
        result = missed && result == Result.PASSED ? Result.MISSED_PATCH : result;
        String key = comparing ? after.key(pages) : "";
        add(new Transition(state, move, after.program(), reach, steps, result, pages, List.of(), null), code, key);
        return ours;
    }

    private Reach onBase(Reach reach, Trace old, boolean differs) {
        int index = path.calls().size() + 1;
        return reach.withBase(
                old.code(index, index).within(worker.kernels().patch().old()), old.branches(index, index), differs);
    }

    /** Reports failures and regressions. A transition goes on after a regression, since the judge has yet to confirm it. */
    private Result judge(Outcome ours, @Nullable Outcome theirs) {
        worker.report(List.of(), ours, theirs);
        if (Stream.concat(Stream.of(ours), Stream.ofNullable(theirs))
                .anyMatch(outcome -> outcome.failures().stream().anyMatch(Failure::sensitive))) {
            return Result.FAILED_PRIVATELY;
        }
        if (ours.failure() == null && theirs != null) {
            worker.compare(ours, theirs);
        }
        return ours.failure() != null ? Result.FAILED : ours.paused() ? Result.PASSED : Result.ABANDONED;
    }

    /** The program on which two kernels are compared. */
    public static Program compared(AddressSpace after) {
        return after.program(after.observation(true)).then(after.readBack());
    }

    private Outcome compare(Transition bare, Code code, AddressSpace after, Subject base) {
        Subject.Observed now = worker.tested().observe(null, path, compared(after));
        Subject.Observed was = base.observe(null, path, compared(after));
        Transition transition = bare.with(judge(now.outcome(), was.outcome()));
        if (!transition.failed() && was.outcome().failure() == null) {
            List<Behaviour.Difference> differences = now.behaviour().differencesFrom(was.behaviour());
            transition = new Transition(
                    state,
                    bare.move(),
                    bare.program(),
                    bare.ranPatch() && !bare.idle()
                            ? onBase(bare.reach(), was.outcome().trace(), false)
                            : bare.reach(),
                    bare.steps(),
                    now.outcome().paused() ? Result.COMPARED : Result.ABANDONED,
                    now.behaviour().pages(),
                    differences,
                    costs(bare, now, was, differences));
        }
        add(transition, code, after.key(now.behaviour().pages()));
        return now.outcome();
    }

    private @Nullable Costs costs(
            Transition bare, Subject.Observed now, Subject.Observed was, List<Behaviour.Difference> differences) {
        Trace.Cost ours = now.outcome().trace().cost(path.calls().size() + 1);
        Trace.Cost theirs = was.outcome().trace().cost(path.calls().size() + 1);
        // A call with another result has done other work.
        boolean comparable = !bare.move().has(CallRow.Flag.MACHINE_WIDE)
                && !bare.move().has(CallRow.Flag.NOT_COMPARED)
                && differences.stream()
                        .allMatch(one -> one.observable().category().compareTo(Observable.Category.DATA) > 0);
        return ours == null || theirs == null || !bare.ranPatch() || bare.idle() || !comparable
                ? null
                : Costs.of(
                        new Costs.Reading(
                                ours,
                                now.behaviour(),
                                now.before(),
                                now.outcome().monitoring().rules()),
                        new Costs.Reading(
                                theirs,
                                was.behaviour(),
                                was.before(),
                                was.outcome().monitoring().rules()));
    }

    private void add(Transition transition, Code code, String key) {
        worker.result().transitions().add(new JobResult.Made(transition, code, key));
        worker.count(Counter.TRANSITIONS, transition.move().injected() ? 0 : 1);
    }
}
