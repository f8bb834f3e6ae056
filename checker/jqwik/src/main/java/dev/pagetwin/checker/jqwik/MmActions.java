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
 * The actions from which jqwik builds a chain, which is a random sequence of actions for one test. They run on a
 * {@link Twin}: the specification and the implementation, stepped together.
 *
 * <p>An action looks at the specification's state, lets jqwik draw what to do in that state, and returns a transformer,
 * which is jqwik's name for the code that does it. The transformer follows a {@link Goal}: a function that gives the
 * next step for a state, or null when it is done. A kernel call such as "swap out" takes several steps. An action may
 * stop before the last step, so that later actions race with the unfinished call.
 *
 * <p>jqwik shrinks a chain by removing actions. So each action must be able to run in any state: a step that is no
 * longer possible is rejected by the specification and by the implementation. The arguments of an action are not
 * shrunk, since jqwik would then draw all later actions anew.
 */
final class MmActions {
    private static final int MAX_ACTIONS = 80;

    /**
     * The name of the action that runs {@link #cleanUp}. It may be drawn like other actions, and also ends every chain.
     */
    static final String CLEANUP = "read back and free all pages";

    private final Bounds bounds;
    /** Draws the steps that fit a state. An arbitrary is jqwik's name for a generator of random values. */
    private final MmArbitraries arbitraries;
    /** Builds the goals for kernel calls of several steps, such as a swap-out or a migration. */
    private final KernelGoals goals;

    private final Predicate<Op> allowed;
    private final int maxSteps;

    /** The address of a folio, and the number of steps to take on it. */
    private record PartialWork(Address at, int steps) {}

    /** The address of a folio to swap out, and the allocation that fails while its tags are saved. */
    private record FailingSave(Address at, Op.Alloc failure) {}

    /**
     * @param preset the size of the machine, and the operations that are enabled
     * @param arbitraries draws single steps. It may use only a part of the preset's machine
     * @param allowed the user's restriction, which holds for each step of an action
     * @param maxSteps the limit on a chain's steps. Once it is reached, further actions do nothing
     */
    MmActions(Preset preset, MmArbitraries arbitraries, Predicate<Op> allowed, int maxSteps) {
        this.bounds = preset.bounds();
        this.arbitraries = arbitraries;
        this.goals = new KernelGoals(bounds, allowed.and(op -> preset.enables(Ops.kindOf(op))));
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
                // Try steps that the state forbids or that must wait, and then only steps that must wait for a task.
                .withAction(6, rejectedStep(Weights.FORBIDDEN))
                .withAction(8, rejectedStep(Weights.CONTENDED))
                .withAction(10, storeTag())
                .withAction(3, storeData())
                .withAction(5, loadData())
                .withAction(10, onFolio("swap out", goals::swapOut))
                .withAction(4, partlyOnFolio("swap out", goals::swapOut))
                .withAction(3, failingSwapOut())
                .withAction(3, onFolio("migrate", goals::migrate))
                .withAction(5, partlyOnFolio("migrate", goals::migrate))
                // To freeze a folio is to replace its PTEs with migration entries.
                .withAction(3, onFolio("unmap for migration", goals::unmapForMigration))
                .withAction(5, swapoff())
                .withAction(5, finishAllWork())
                .withAction(3, Action.just(Transformer.mutate(CLEANUP, this::cleanUp)))
                .withMaxTransformations(MAX_ACTIONS)
                .improveShrinkingWith(KeepLaterActions::new);
    }

    /**
     * Reads back and frees all pages. Many lost memory tags show only when a page is mapped again, and many leaks only
     * when all memory is free.
     */
    void cleanUp(Twin twin) {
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

    /**
     * Takes a whole call while another CPU uses a PTE in the middle of each step. The drawn value pairs the call's
     * first step with that race.
     */
    private Action.Dependent<Twin> racingCall() {
        return twin -> drawOrSkip(arbitraries.racedOps(twin.machine()), this::wholeCallWithRace);
    }

    /** Takes a whole call while another CPU holds a lock of the design, so that the design's trylock fails. */
    Action.Dependent<Twin> callWithBusyLock() {
        return twin -> drawOrSkip(arbitraries.opsWithBusyLock(twin.machine()), this::wholeCallWithRace);
    }

    /** Takes the whole call that begins with the step in {@code raced}, and repeats its race in the later steps. */
    private Transformer<Twin> wholeCallWithRace(Raced raced) {
        return transformer(OpText.brief(raced), () -> {
            Op firstStep = raced.alone();
            return withRace(wholeCallFrom(firstStep), raced.race());
        });
    }

    /**
     * Tries a step that the specification rejects. The implementation must reject it too.
     *
     * @param minInterest leaves out steps that are rejected for a duller reason. {@link Weights#interest} ranks a
     *     missing object lowest, then an object that forbids the step, and contention with another task highest
     */
    private Action.Dependent<Twin> rejectedStep(int minInterest) {
        return twin -> drawOrSkip(
                arbitraries.rejectedOps(twin.machine(), minInterest),
                op -> transformer("try " + OpText.brief(op), () -> justStep(op)));
    }

    // ---- Longer sequences, which random single steps would seldom complete

    /** Faults a page in if necessary, and stores a memory tag in it. */
    private Action.Dependent<Twin> storeTag() {
        return twin ->
                drawOrSkip(arbitraries.tagStores(twin.machine()), store -> afterFaults(store, /* write= */ true));
    }

    /** Faults a page in if necessary, and stores data in it. */
    private Action.Dependent<Twin> storeData() {
        return twin ->
                drawOrSkip(arbitraries.dataStores(twin.machine()), store -> afterFaults(store, /* write= */ true));
    }

    /** Faults in a page that has no present PTE, and reads it. */
    private Action.Dependent<Twin> loadData() {
        return twin ->
                drawOrSkip(arbitraries.faultingLoads(twin.machine()), load -> afterFaults(load, /* write= */ false));
    }

    /** Takes the page faults that an access needs, and then makes the access. */
    private Transformer<Twin> afterFaults(Access access, boolean write) {
        return transformer(
                "fault and " + OpText.brief(access.op()),
                () -> goals.access(access.mm(), access.va(), write).then(justStep(access.op())));
    }

    /**
     * Does all steps of some work on a random mapped folio. The work, such as a swap-out, is a function from the
     * folio's first page frame to a goal.
     */
    private Action.Dependent<Twin> onFolio(String name, Function<Pfn, Goal> work) {
        return twin -> drawOrSkip(foliosFor(work, twin.machine()), at -> workAt(name, at, work));
    }

    /** Does only the first few steps of some work on a folio, so that the next actions race with its later steps. */
    private Action.Dependent<Twin> partlyOnFolio(String name, Function<Pfn, Goal> work) {
        Arbitrary<Integer> stepCounts = Arbitraries.of(2, 3, 4, 5, 6, 7);
        return twin -> {
            // Pair a random address with a random number of steps.
            Optional<Arbitrary<PartialWork>> choices = foliosFor(work, twin.machine())
                    .map(addresses -> Combinators.combine(addresses, stepCounts).as(PartialWork::new));
            return drawOrSkip(choices, partial -> {
                Function<Pfn, Goal> firstSteps = page -> work.apply(page).firstSteps(partial.steps());
                return workAt(partial.steps() + " steps to " + name, partial.at(), firstSteps);
            });
        };
    }

    /**
     * Swaps out a folio while one of the allocations for its saved tags fails, for example the second. The other
     * actions can only make all of these allocations fail, or none. This action does nothing if the implementation must
     * allocate exactly as pagetwin's reference implementation does.
     */
    private Action.Dependent<Twin> failingSwapOut() {
        return twin -> {
            boolean mayAllocateDifferently = twin.comparison().permitsDesignChoices();
            // Pair a random address with a random allocation that fails.
            Optional<Arbitrary<FailingSave>> choices = foliosFor(goals::swapOut, twin.machine())
                    .filter(addresses -> mayAllocateDifferently)
                    .map(addresses -> Combinators.combine(addresses, MmArbitraries.failingAllocations())
                            .as(FailingSave::new));
            return drawOrSkip(choices, save -> {
                Function<Pfn, Goal> swapOut = page -> withFailure(goals.swapOut(page), save.failure());
                return workAt("swap out tagalloc=" + save.failure(), save.at(), swapOut);
            });
        };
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
        return Transformer.mutate(name + " " + text(at), twin -> resume(twin).takeStepsOf(atFolio(twin.machine(), at, work)));
    }

    /** The goal of the work for the folio that is mapped at an address. If none is mapped, there is nothing to do. */
    private static Goal atFolio(Machine m, Address at, Function<Pfn, Goal> work) {
        Pfn page = m.alive(at.mm()) ? m.mm(at.mm()).page(at.va()) : null;
        return page == null ? Goal.REACHED : work.apply(m.head(page));
    }

    /** Starts swapoff unless it is running, and brings one swapped-out page back, which Linux calls unuse. */
    private Action.Dependent<Twin> swapoff() {
        return twin -> {
            Machine m = twin.machine();
            return drawOrSkip(
                    MmArbitraries.addresses(m, at -> hasNextStep(goals.swapoff(at.mm(), at.va()), m)),
                    at -> transformer("swapoff and unuse " + text(at), () -> goals.swapoff(at.mm(), at.va())));
        };
    }

    /** Finishes all calls that earlier actions have left unfinished. */
    private Action.Dependent<Twin> finishAllWork() {
        return twin -> Arbitraries.just(
                hasNextStep(goals.finishAllWork(), twin.machine())
                        ? transformer("finish all work", goals::finishAllWork)
                        : Transformer.noop());
    }

    // ---- Actions that test the implementation's optimised loops and its snapshots

    /** Adds actions that make a whole call on a range of pages in one step, which runs an optimised loop. */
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
        return justStep(first).then(goals.finishAllWork());
    }

    /** A goal that takes just this step. */
    private static Goal justStep(Op op) {
        Goal repeatForever = m -> op;
        return repeatForever.once();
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
            if (!(op instanceof SavesTags save)) {
                return op;
            }
            Op failingSave = save.withTagalloc(failing);
            // The guard returns the reason why a step is rejected, or null.
            boolean isPossible = failingSave.guard(m) == null;
            return isPossible ? failingSave : op;
        };
    }

    /**
     * A transformer that takes steps until the goal is reached. A goal remembers its progress, and jqwik runs a
     * transformer again for each shrunk chain. So the supplier creates a new goal for each run.
     */
    private Transformer<Twin> transformer(String text, Supplier<Goal> goal) {
        return Transformer.mutate(text, twin -> resume(twin).takeStepsOf(goal.get()));
    }

    /** Returns a runner that takes further steps on the twin, within the user's restrictions and the limit on steps. */
    private LiveRun resume(Twin twin) {
        return new LiveRun(twin).restrictedTo(allowed).limitedTo(maxSteps);
    }

    /**
     * Lets jqwik draw one of the choices, and turns that choice into a transformer. If the state offers no choice,
     * {@code choices} is empty. The result is then a no-op, and jqwik draws another action.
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
