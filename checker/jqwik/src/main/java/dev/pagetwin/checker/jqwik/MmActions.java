package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.jqwik.MmArbitraries.Access;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.random.generate.Weights;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.Race;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.Pfn;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.ActionChainArbitrary;
import net.jqwik.api.state.ChangeDetector;
import net.jqwik.api.state.Transformer;

/**
 * The actions from which jqwik builds a chain. They run on a {@link Twin}: the specification and the implementation,
 * stepped together.
 *
 * <p>An action looks at the specification's state, lets jqwik draw what to do in that state, and returns a transformer,
 * which is jqwik's name for the code that does it. The transformer follows a {@link Goal}: a function that gives the
 * next step for a state, or null when it is done. A kernel call such as "swap out" takes several steps. An action may
 * stop before the last step, so that later actions race with the unfinished call.
 *
 * <p>jqwik shrinks a chain by removing actions. So each action must be able to run in any state: a step that is no
 * longer possible is rejected by both sides. Arguments are not shrunk, since jqwik would then draw all later actions
 * anew.
 */
final class MmActions {
    private static final int MAX_ACTIONS = 80;

    /** The name of the action with which every chain also ends. */
    static final String CLEANUP = "read back and free all pages";

    private final Bounds bounds;
    private final MmArbitraries arbitraries;
    private final KernelGoals kernel;
    private final Predicate<Op> allowed;
    private final int maxSteps;

    /** The address of a folio, and the number of steps to take on it. */
    private record PartialWork(Address at, int steps) {}

    /** The address of a folio to swap out, and the allocation that fails while its tags are saved. */
    private record FailingSave(Address at, Op.Alloc failure) {}

    /**
     * @param arbitraries the arguments of single steps, which may come from a smaller machine than the preset's
     * @param allowed the user's restriction, which holds for each step of an action
     * @param maxSteps the steps after which actions do nothing
     */
    MmActions(Preset preset, MmArbitraries arbitraries, Predicate<Op> allowed, int maxSteps) {
        this.bounds = preset.bounds();
        this.arbitraries = arbitraries;
        this.kernel = new KernelGoals(bounds, allowed.and(op -> preset.enables(Ops.kindOf(op))));
        this.allowed = allowed;
        this.maxSteps = maxSteps;
    }

    /**
     * The chains that start from the twin that {@code boot} creates. The numbers are the relative weights of the
     * actions.
     */
    ActionChainArbitrary<Twin> chains(Supplier<Twin> boot) {
        return ActionChain.startWith(boot)
                .withAction(30, singleStep())
                .withAction(16, wholeCall())
                .withAction(24, racingCall())
                // FORBIDDEN and CONTENDED are thresholds for how interesting the reason of a rejection must be.
                .withAction(6, rejectedStep(Weights.FORBIDDEN))
                .withAction(8, rejectedStep(Weights.CONTENDED))
                .withAction(10, tag())
                .withAction(3, write())
                .withAction(5, read())
                .withAction(10, onFolio("swap out", kernel::swapOut))
                .withAction(4, partlyOnFolio("swap out", kernel::swapOut))
                .withAction(3, failingSwapOut())
                .withAction(3, onFolio("migrate", kernel::migrate))
                .withAction(5, partlyOnFolio("migrate", kernel::migrate))
                .withAction(3, onFolio("unmap for migration", kernel::freeze))
                .withAction(5, swapoff())
                .withAction(5, finishAllWork())
                .withAction(3, Action.just(Transformer.mutate(CLEANUP, this::end)))
                .withMaxTransformations(MAX_ACTIONS)
                .improveShrinkingWith(KeepLaterActions::new);
    }

    /**
     * Reads back and frees all pages. Many lost tags show only when a page is mapped again, and many leaks only when
     * all memory is free.
     */
    void end(Twin twin) {
        Cleanup.end(resume(twin));
    }

    // ---- Any operation

    /**
     * Takes one enabled step, that is, a step whose precondition holds. Its call stays unfinished, so the next actions
     * race with that call.
     */
    private Action.Dependent<Twin> singleStep() {
        return twin -> drawOrSkip(
                arbitraries.enabledOps(twin.machine()),
                op -> transformer("step " + OpText.brief(op), () -> justStep(op)));
    }

    /** Takes one enabled step, and then finishes all unfinished calls. */
    private Action.Dependent<Twin> wholeCall() {
        return twin -> drawOrSkip(
                arbitraries.enabledOps(twin.machine()), op -> transformer(OpText.brief(op), () -> wholeCallFrom(op)));
    }

    /** Another CPU uses a PTE in the middle of each step of a call. */
    private Action.Dependent<Twin> racingCall() {
        return twin -> drawOrSkip(
                arbitraries.racedOps(twin.machine()),
                raced -> transformer(OpText.brief(raced), () -> withRace(wholeCallFrom(raced.alone()), raced.race())));
    }

    /** For a design with a trylock: another CPU holds that lock in each step of a call. */
    Action.Dependent<Twin> callWithBusyLock() {
        return twin -> drawOrSkip(
                arbitraries.opsWithBusyLock(twin.machine()),
                raced -> transformer(OpText.brief(raced), () -> withRace(wholeCallFrom(raced.alone()), raced.race())));
    }

    /**
     * Tries a step that the specification rejects. The implementation must reject it too.
     *
     * @param minInterest the lowest {@link Weights#interest} that the reason for the rejection may have
     */
    private Action.Dependent<Twin> rejectedStep(int minInterest) {
        return twin -> drawOrSkip(
                arbitraries.rejectedOps(twin.machine(), minInterest),
                op -> transformer("try " + OpText.brief(op), () -> justStep(op)));
    }

    // ---- Longer sequences, which random single steps would seldom complete

    private Action.Dependent<Twin> tag() {
        return twin ->
                drawOrSkip(arbitraries.tagStores(twin.machine()), store -> afterFaults(store, /* write= */ true));
    }

    private Action.Dependent<Twin> write() {
        return twin ->
                drawOrSkip(arbitraries.dataStores(twin.machine()), store -> afterFaults(store, /* write= */ true));
    }

    private Action.Dependent<Twin> read() {
        return twin ->
                drawOrSkip(arbitraries.faultingLoads(twin.machine()), load -> afterFaults(load, /* write= */ false));
    }

    /** Takes the page faults that an access needs, and then makes the access. */
    private Transformer<Twin> afterFaults(Access access, boolean write) {
        return transformer(
                "fault and " + OpText.brief(access.op()),
                () -> kernel.access(access.mm(), access.va(), write).then(justStep(access.op())));
    }

    /** Does all of some work, such as a swap-out, on a random mapped folio. */
    private Action.Dependent<Twin> onFolio(String name, Function<Pfn, Goal> work) {
        return twin -> drawOrSkip(foliosFor(work, twin.machine()), at -> workAt(name, at, work));
    }

    /** Does only the first few steps of some work on a folio, so that the next actions race with its later steps. */
    private Action.Dependent<Twin> partlyOnFolio(String name, Function<Pfn, Goal> work) {
        Arbitrary<Integer> stepCounts = Arbitraries.of(2, 3, 4, 5, 6, 7);
        return twin -> drawOrSkip(
                foliosFor(work, twin.machine())
                        .map(addresses ->
                                Combinators.combine(addresses, stepCounts).as(PartialWork::new)),
                partial -> workAt(
                        partial.steps() + " steps to " + name,
                        partial.at(),
                        page -> work.apply(page).firstSteps(partial.steps())));
    }

    /**
     * Swaps out a folio while the nth allocation for its saved tags fails. A single step can only fail all allocations
     * or none. The action is left out if the design must allocate exactly as the reference does. {@code refines()} is
     * false then.
     */
    private Action.Dependent<Twin> failingSwapOut() {
        return twin -> drawOrSkip(
                foliosFor(kernel::swapOut, twin.machine())
                        .filter(addresses -> twin.comparison().refines())
                        .map(addresses -> Combinators.combine(addresses, MmArbitraries.failingAllocations())
                                .as(FailingSave::new)),
                save -> workAt(
                        "swap out tagalloc=" + save.failure(),
                        save.at(),
                        page -> withFailure(kernel.swapOut(page), save.failure())));
    }

    /** Draws an address whose folio needs at least one step of the work. Empty if there is no such address. */
    private static Optional<Arbitrary<Address>> foliosFor(Function<Pfn, Goal> work, Machine m) {
        return MmArbitraries.addresses(m, at -> hasNextStep(atFolio(m, at, work), m));
    }

    /** Whether a goal is not reached yet in this state. */
    private static boolean hasNextStep(Goal goal, Machine m) {
        return goal.next(m) != null;
    }

    /**
     * Does the work on the folio at an address. The action names an address and not a page frame, so that it keeps its
     * meaning when jqwik removes earlier actions.
     */
    private Transformer<Twin> workAt(String name, Address at, Function<Pfn, Goal> work) {
        return Transformer.mutate(name + " " + text(at), twin -> resume(twin).reach(atFolio(twin.machine(), at, work)));
    }

    /** The goal of the work for the folio that is mapped at an address. If none is mapped, there is nothing to do. */
    private static Goal atFolio(Machine m, Address at, Function<Pfn, Goal> work) {
        Pfn page = m.alive(at.mm()) ? m.mm(at.mm()).page(at.va()) : null;
        return page == null ? Goal.REACHED : work.apply(m.head(page));
    }

    private Action.Dependent<Twin> swapoff() {
        return twin -> {
            Machine m = twin.machine();
            return drawOrSkip(
                    MmArbitraries.addresses(
                            m, at -> hasNextStep(kernel.swapoff(at.mm(), at.va()), m)),
                    at -> transformer("swapoff and unuse " + text(at), () -> kernel.swapoff(at.mm(), at.va())));
        };
    }

    private Action.Dependent<Twin> finishAllWork() {
        return twin -> Arbitraries.just(
                hasNextStep(kernel.finish(), twin.machine())
                        ? transformer("finish all work", kernel::finish)
                        : Transformer.noop());
    }

    // ---- The implementation's own entry points

    /** Adds the {@link RangeActions}, which run the fast loops. */
    ActionChainArbitrary<Twin> withCallsOnRanges(ActionChainArbitrary<Twin> chains) {
        return new RangeActions(bounds, call -> transformer(OpText.brief(call), () -> justStep(call))).addTo(chains);
    }

    /** The implementation saves its state and restores it, as it does in an exhaustive search. */
    Action<Twin> snapshot() {
        return Action.just(transformer("save and restore the state", () -> justStep(new Bulk.Snapshot())));
    }

    // ---- From goals to jqwik's transformers

    /** A goal that takes the given step, and then finishes all unfinished calls. */
    private Goal wholeCallFrom(Op first) {
        return justStep(first).then(kernel.finish());
    }

    /** A goal that takes just this step. */
    private static Goal justStep(Op op) {
        Goal always = m -> op;
        return always.once();
    }

    /** Adds the race to each step of the goal in which it is possible. */
    private static Goal withRace(Goal goal, Race race) {
        return m -> {
            Op op = goal.next(m);
            return op != null && race.isPossible(m) ? new Raced(op, race) : op;
        };
    }

    /**
     * Injects the allocation failure into each step of the goal that saves tags, if the specification allows it there.
     */
    private static Goal withFailure(Goal goal, Op.Alloc failing) {
        return m -> {
            Op op = goal.next(m);
            // The guard is the precondition of a step. It returns null if the step is possible.
            return op instanceof SavesTags save && save.withTagalloc(failing).guard(m) == null
                    ? save.withTagalloc(failing)
                    : op;
        };
    }

    /** jqwik runs a transformer again for each shrunk chain, so each run needs a new goal. */
    private Transformer<Twin> transformer(String text, Supplier<Goal> goal) {
        return Transformer.mutate(text, twin -> resume(twin).reach(goal.get()));
    }

    /** Takes further steps on a twin, within the user's restrictions. */
    private LiveRun resume(Twin twin) {
        return new LiveRun(twin).restrictedTo(allowed).limitedTo(maxSteps);
    }

    /**
     * Turns each choice into a transformer. Without any choice, the result is a no-op, and jqwik draws another action.
     */
    private static <T> Arbitrary<Transformer<Twin>> drawOrSkip(
            Optional<Arbitrary<T>> choices, Function<T, Transformer<Twin>> action) {
        return choices.map(choice -> choice.map(action).dontShrink()).orElse(Arbitraries.just(Transformer.noop()));
    }

    private static String text(Address at) {
        return "mm=" + at.mm() + " va=" + at.va();
    }

    /**
     * When jqwik removes an action that has changed the state, it draws all later actions anew, which seldom keeps the
     * failure. Our actions can run in any state, so this detector reports no change. jqwik still runs each shorter
     * chain before it accepts it.
     */
    private static final class KeepLaterActions implements ChangeDetector<Twin> {
        @Override
        public void before(Twin twin) {}

        @Override
        public boolean hasChanged(Twin twin) {
            return false;
        }
    }
}
