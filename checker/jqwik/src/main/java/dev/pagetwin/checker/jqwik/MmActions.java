package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.jqwik.MmArbitraries.Access;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.random.generate.Weights;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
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
import net.jqwik.api.Tuple;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.ActionChainArbitrary;
import net.jqwik.api.state.ChangeDetector;
import net.jqwik.api.state.Transformer;

/**
 * The state machine that jqwik runs on a {@link Twin}. An action looks at the specification's state, lets jqwik draw
 * what to do there, and takes one or more steps on both the specification and the implementation. A {@link Goal} gives
 * those steps, one for each state.
 *
 * <p>jqwik shrinks a chain by removing actions. So each action can run in any state: a step that is no longer possible
 * is rejected by both sides. Arguments are not shrunk, since jqwik would then draw all later actions anew.
 */
final class MmActions {
    private static final int MAX_ACTIONS = 80;

    /** The name of the action with which every chain also ends. */
    static final String CLEANUP = "read back and free all pages";

    private final Bounds bounds;
    private final MmArbitraries draw;
    private final KernelGoals kernel;
    private final Predicate<Op> allowed;
    private final int maxSteps;

    /**
     * @param draw the arguments of single steps, which may come from a smaller machine than the preset's
     * @param allowed the user's restriction, which holds for each step of an action
     * @param maxSteps the steps after which actions do nothing
     */
    MmActions(Preset preset, MmArbitraries draw, Predicate<Op> allowed, int maxSteps) {
        this.bounds = preset.bounds();
        this.draw = draw;
        this.kernel = new KernelGoals(bounds, allowed.and(op -> preset.enables(Ops.kindOf(op))));
        this.allowed = allowed;
        this.maxSteps = maxSteps;
    }

    /** The chains that start from a twin of the preset. */
    ActionChainArbitrary<Twin> chains(Supplier<Twin> boot) {
        return ActionChain.startWith(boot)
                .withAction(30, singleStep())
                .withAction(16, wholeCall())
                .withAction(24, racingCall())
                .withAction(6, rejectedStep(Weights.FORBIDDEN))
                .withAction(8, rejectedStep(Weights.CONTENDED))
                .withAction(10, tag())
                .withAction(3, write())
                .withAction(5, read())
                .withAction(10, onFolio("swap out", kernel::swapOut))
                .withAction(4, partly("swap out", kernel::swapOut))
                .withAction(3, failingSwapOut())
                .withAction(3, onFolio("migrate", kernel::migrate))
                .withAction(5, partly("migrate", kernel::migrate))
                .withAction(3, onFolio("unmap for migration", kernel::freeze))
                .withAction(5, swapoff())
                .withAction(5, finishAllWork())
                .withAction(3, Action.just(Transformer.mutate(CLEANUP, this::end)))
                .withMaxTransformations(MAX_ACTIONS)
                .improveShrinkingWith(KeepLaterActions::new);
    }

    /** Many losses show only when a page is mapped again, and many leaks only when all memory is free. */
    void end(Twin twin) {
        Cleanup.end(resume(twin));
    }

    // ---- Any operation

    /** A step leaves its call unfinished, so the next actions race with that call. */
    private Action.Dependent<Twin> singleStep() {
        return twin -> orNothing(
                draw.enabledOps(twin.machine()), op -> transformer("step " + OpText.brief(op), () -> only(op)));
    }

    private Action.Dependent<Twin> wholeCall() {
        return twin -> orNothing(draw.enabledOps(twin.machine()), op -> transformer(OpText.brief(op), () -> whole(op)));
    }

    /** Another CPU uses a PTE in the middle of each step of a call. */
    private Action.Dependent<Twin> racingCall() {
        return twin -> orNothing(
                draw.racedOps(twin.machine()),
                raced -> transformer(OpText.brief(raced), () -> withRace(whole(raced.alone()), raced.race())));
    }

    /** For a design with a trylock: another CPU holds that lock in each step of a call. */
    Action.Dependent<Twin> callWithBusyLock() {
        return twin -> orNothing(
                draw.opsWithBusyLock(twin.machine()),
                raced -> transformer(OpText.brief(raced), () -> withRace(whole(raced.alone()), raced.race())));
    }

    /** The implementation must reject what the specification rejects. */
    private Action.Dependent<Twin> rejectedStep(int minInterest) {
        return twin -> orNothing(
                draw.rejectedOps(twin.machine(), minInterest),
                op -> transformer("try " + OpText.brief(op), () -> only(op)));
    }

    // ---- What single steps seldom get done

    private Action.Dependent<Twin> tag() {
        return twin -> orNothing(draw.tagStores(twin.machine()), store -> afterFaults(store, /* write= */ true));
    }

    private Action.Dependent<Twin> write() {
        return twin -> orNothing(draw.dataStores(twin.machine()), store -> afterFaults(store, /* write= */ true));
    }

    private Action.Dependent<Twin> read() {
        return twin -> orNothing(draw.faultingLoads(twin.machine()), load -> afterFaults(load, /* write= */ false));
    }

    private Transformer<Twin> afterFaults(Access access, boolean write) {
        return transformer(
                "fault and " + OpText.brief(access.op()),
                () -> kernel.access(access.mm(), access.va(), write).then(only(access.op())));
    }

    private Action.Dependent<Twin> onFolio(String name, Function<Pfn, Goal> work) {
        return twin -> orNothing(foliosFor(work, twin.machine()), at -> workAt(name, at, work));
    }

    /** The work stops half-way, so the next actions race with its later steps. */
    private Action.Dependent<Twin> partly(String name, Function<Pfn, Goal> work) {
        Arbitrary<Integer> steps = Arbitraries.of(2, 3, 4, 5, 6, 7);
        return twin -> orNothing(
                foliosFor(work, twin.machine())
                        .map(addresses -> Combinators.combine(addresses, steps).as(Tuple::of)),
                drawn -> workAt(
                        drawn.get2() + " steps to " + name,
                        drawn.get1(),
                        page -> work.apply(page).firstSteps(drawn.get2())));
    }

    /**
     * A single step fails all allocations or none. This action fails the nth, unless the design must allocate just as
     * the reference does.
     */
    private Action.Dependent<Twin> failingSwapOut() {
        return twin -> orNothing(
                foliosFor(kernel::swapOut, twin.machine())
                        .filter(addresses -> twin.comparison().refines())
                        .map(addresses -> Combinators.combine(addresses, MmArbitraries.failingAllocations())
                                .as(Tuple::of)),
                drawn -> workAt(
                        "swap out tagalloc=" + drawn.get2(),
                        drawn.get1(),
                        page -> withFailure(kernel.swapOut(page), drawn.get2())));
    }

    private static Optional<Arbitrary<Address>> foliosFor(Function<Pfn, Goal> work, Machine m) {
        return MmArbitraries.addresses(m, at -> atFolio(m, at, work).next(m) != null);
    }

    /** The action names an address and not a frame, so that it keeps its meaning when jqwik removes earlier actions. */
    private Transformer<Twin> workAt(String name, Address at, Function<Pfn, Goal> work) {
        return Transformer.mutate(name + " " + text(at), twin -> resume(twin).reach(atFolio(twin.machine(), at, work)));
    }

    private static Goal atFolio(Machine m, Address at, Function<Pfn, Goal> work) {
        Pfn page = m.alive(at.mm()) ? m.mm(at.mm()).page(at.va()) : null;
        return page == null ? Goal.REACHED : work.apply(m.head(page));
    }

    private Action.Dependent<Twin> swapoff() {
        return twin -> {
            Machine m = twin.machine();
            return orNothing(
                    MmArbitraries.addresses(
                            m, at -> kernel.swapoff(at.mm(), at.va()).next(m) != null),
                    at -> transformer("swapoff and unuse " + text(at), () -> kernel.swapoff(at.mm(), at.va())));
        };
    }

    private Action.Dependent<Twin> finishAllWork() {
        return twin -> Arbitraries.just(
                kernel.finish().next(twin.machine()) == null
                        ? Transformer.noop()
                        : transformer("finish all work", kernel::finish));
    }

    // ---- The implementation's own entry points

    /** Adds the {@link RangeActions}, which run the fast loops. */
    ActionChainArbitrary<Twin> withCallsOnRanges(ActionChainArbitrary<Twin> chains) {
        return new RangeActions(bounds, call -> transformer(OpText.brief(call), () -> only(call))).addTo(chains);
    }

    /** The implementation saves its state and restores it, as it does in an exhaustive search. */
    Action<Twin> snapshot() {
        return Action.just(transformer("save and restore the state", () -> only(new Bulk.Snapshot())));
    }

    // ---- From goals to jqwik's transformers

    private Goal whole(Op first) {
        return only(first).then(kernel.finish());
    }

    private static Goal only(Op op) {
        Goal always = m -> op;
        return always.once();
    }

    private static Goal withRace(Goal goal, Race race) {
        return m -> {
            Op op = goal.next(m);
            return op != null && race.isPossible(m) ? new Raced(op, race) : op;
        };
    }

    private static Goal withFailure(Goal goal, Op.Alloc failing) {
        return m -> {
            Op op = goal.next(m);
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

    /** If there is no choice in this state, jqwik draws another action. */
    private static <T> Arbitrary<Transformer<Twin>> orNothing(
            Optional<Arbitrary<T>> choices, Function<T, Transformer<Twin>> action) {
        return choices.map(choice -> choice.map(action).dontShrink()).orElse(Arbitraries.just(Transformer.noop()));
    }

    private static String text(Address at) {
        return "mm=" + at.mm() + " va=" + at.va();
    }

    /**
     * When jqwik removes an action that has changed the state, it draws all later actions anew, which seldom keeps the
     * failure. Ours can run in any state, so this detector reports no change. jqwik still runs each shorter chain
     * before it accepts it.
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
