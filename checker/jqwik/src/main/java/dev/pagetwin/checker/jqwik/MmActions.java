package dev.pagetwin.checker.jqwik;

import static dev.pagetwin.checker.jqwik.GoalTransformers.drawOrSkip;
import static dev.pagetwin.checker.jqwik.GoalTransformers.hasNextStep;

import dev.pagetwin.checker.jqwik.MmArbitraries.Access;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.random.generate.RejectionRanks;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.Race;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import java.util.function.Predicate;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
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

    private final GoalTransformers transformers;
    private final FolioActions folioActions;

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
        this.transformers = new GoalTransformers(allowed, maxSteps);
        this.folioActions = new FolioActions(goals, transformers);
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
                .withAction(6, rejectedStep(RejectionRanks.FORBIDDEN))
                .withAction(8, rejectedStep(RejectionRanks.CONTENDED))
                .withAction(10, storeTag())
                .withAction(3, storeData())
                .withAction(5, loadData())
                .withAction(10, folioActions.onFolio("swap out", goals::swapOut))
                .withAction(4, folioActions.partlyOnFolio("swap out", goals::swapOut))
                .withAction(3, folioActions.failingSwapOut())
                .withAction(3, folioActions.onFolio("migrate", goals::migrate))
                .withAction(5, folioActions.partlyOnFolio("migrate", goals::migrate))
                .withAction(3, folioActions.onFolio("unmap for migration", goals::unmapForMigration))
                .withAction(5, folioActions.swapoff())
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
        Cleanup.end(transformers.resume(twin));
    }

    // ---- Any operation

    /**
     * Takes one enabled step, that is, a step whose precondition holds. Its call stays unfinished, so the next actions
     * race with that call.
     */
    private Action.Dependent<Twin> singleStep() {
        return twin -> drawOrSkip(
                arbitraries.enabledOps(twin.machine()),
                op -> transformers.following("step " + OpText.brief(op), () -> justStep(op)));
    }

    /** Takes one enabled step, and then finishes all unfinished calls. */
    private Action.Dependent<Twin> wholeCall() {
        return twin -> drawOrSkip(
                arbitraries.enabledOps(twin.machine()),
                op -> transformers.following(OpText.brief(op), () -> wholeCallFrom(op)));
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
        return transformers.following(OpText.brief(raced), () -> {
            Op firstStep = raced.alone();
            return withRace(wholeCallFrom(firstStep), raced.race());
        });
    }

    /**
     * Tries a step that the specification rejects. The implementation must reject it too.
     *
     * @param minInterest leaves out steps that are rejected for a duller reason. {@link RejectionRanks#rank} ranks a
     *     missing object lowest, then an object that forbids the step, and contention with another task highest
     */
    private Action.Dependent<Twin> rejectedStep(int minInterest) {
        return twin -> drawOrSkip(
                arbitraries.rejectedOps(twin.machine(), minInterest),
                op -> transformers.following("try " + OpText.brief(op), () -> justStep(op)));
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
        return transformers.following(
                "fault and " + OpText.brief(access.op()),
                () -> goals.access(access.mm(), access.va(), write).then(justStep(access.op())));
    }

    /** Finishes all calls that earlier actions have left unfinished. */
    private Action.Dependent<Twin> finishAllWork() {
        return twin -> {
            if (!hasNextStep(goals.finishAllWork(), twin.machine())) {
                return Arbitraries.just(Transformer.noop());
            }
            return Arbitraries.just(transformers.following("finish all work", goals::finishAllWork));
        };
    }

    // ---- Actions that test the implementation's optimised loops and its snapshots

    /** Adds actions that make a whole call on a range of pages in one step, which runs an optimised loop. */
    ActionChainArbitrary<Twin> withCallsOnRanges(ActionChainArbitrary<Twin> chains) {
        return new RangeActions(bounds, call -> transformers.following(OpText.brief(call), () -> justStep(call)))
                .addTo(chains);
    }

    /** The implementation saves its state and restores it, as it does in an exhaustive search. */
    Action<Twin> snapshot() {
        return Action.just(transformers.following("save and restore the state", () -> justStep(new Bulk.Snapshot())));
    }

    // ---- Goals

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
