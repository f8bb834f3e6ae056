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
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.ActionChainArbitrary;
import net.jqwik.api.state.ChangeDetector;
import net.jqwik.api.state.Transformer;

/**
 * The actions from which jqwik builds a chain.
 *
 * <p>An action may stop before the last step of a call, so that later actions race with the unfinished call.
 *
 * <p>jqwik shrinks a failing chain by removing actions, so each action must be able to run in any state. If a step is
 * then no longer possible, the specification and the implementation just reject it.
 */
final class MmActions {
    static final int MAX_ACTIONS = 80;

    /** The name of the action that ends every chain. */
    static final String CLEANUP = "read back and free all pages";

    private final Bounds bounds;
    private final MmArbitraries arbitraries;
    private final KernelGoals goals;

    private final GoalTransformers transformers;
    private final FolioActions folioActions;

    /**
     * @param arbitraries draws single steps. It may use only a part of the preset's machine
     * @param allowed the steps that the user allows. No action takes any other step
     * @param maxSteps the limit on a chain's steps. Once it is reached, further actions do nothing
     */
    MmActions(Preset preset, MmArbitraries arbitraries, Predicate<Op> allowed, int maxSteps) {
        this.bounds = preset.bounds();
        this.arbitraries = arbitraries;
        this.goals = new KernelGoals(bounds, allowed.and(op -> preset.enables(Ops.kindOf(op))));
        this.transformers = new GoalTransformers(allowed, maxSteps);
        this.folioActions = new FolioActions(goals, transformers);
    }

    /** The numbers are the relative weights of the actions. */
    ActionChainArbitrary<Twin> chains(Supplier<Twin> boot) {
        return ActionChain.startWith(boot)
                .withAction(30, singleStep())
                .withAction(16, wholeCall())
                .withAction(24, racingCall())
                .withAction(6, anyRejectedStep())
                .withAction(8, stepThatMustWait())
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
                .improveShrinkingWith(KeepLaterActions::new);
    }

    /** Many lost tags show only when a page is mapped again, and many leaks only when all memory is free. */
    void cleanUp(Twin twin) {
        Cleanup.appendTo(transformers.resume(twin));
    }

    // ---- Any operation

    /** If the step begins a call, the call stays unfinished, and the next actions race with it. */
    private Action.Dependent<Twin> singleStep() {
        return twin -> drawOrSkip(arbitraries.enabledOps(twin.machine()), op -> takeStep("step ", op));
    }

    private Action.Dependent<Twin> wholeCall() {
        return twin -> drawOrSkip(arbitraries.enabledOps(twin.machine()), this::makeCall);
    }

    /** Makes a whole call, while another CPU uses a PTE in the middle of each step that permits this race. */
    private Action.Dependent<Twin> racingCall() {
        return twin -> drawOrSkip(arbitraries.racedOps(twin.machine()), this::makeCallWithRace);
    }

    /** Makes a whole call while another CPU holds a lock, so that a trylock in the implementation fails. */
    Action.Dependent<Twin> callWithBusyLock() {
        return twin -> drawOrSkip(arbitraries.opsWithBusyLock(twin.machine()), this::makeCallWithRace);
    }

    /** Tries a step whose objects exist, but which the specification rejects. The implementation must reject it too. */
    private Action.Dependent<Twin> anyRejectedStep() {
        return twin -> drawOrSkip(arbitraries.rejectedOps(twin.machine(), RejectionRanks.FORBIDDEN), this::tryStep);
    }

    /** Tries a step that the specification rejects, typically because other work, such as a split, must come first. */
    private Action.Dependent<Twin> stepThatMustWait() {
        return twin -> drawOrSkip(arbitraries.rejectedOps(twin.machine(), RejectionRanks.CONTENDED), this::tryStep);
    }

    // ---- Longer sequences, which random single steps would seldom complete

    private Action.Dependent<Twin> storeTag() {
        return twin -> drawOrSkip(arbitraries.tagStores(twin.machine()), this::faultAndStore);
    }

    private Action.Dependent<Twin> storeData() {
        return twin -> drawOrSkip(arbitraries.dataStores(twin.machine()), this::faultAndStore);
    }

    private Action.Dependent<Twin> loadData() {
        return twin -> drawOrSkip(arbitraries.faultingLoads(twin.machine()), this::faultAndLoad);
    }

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
        return new RangeActions(bounds, call -> takeStep(/* prefix= */ "", call)).addTo(chains);
    }

    /** The implementation saves its state and restores it, as it does in an exhaustive search. */
    Action<Twin> snapshot() {
        return Action.just(transformers.following("save and restore the state", () -> justStep(new Bulk.Snapshot())));
    }

    /** Tries each operation once for each reason that forbids it now. Single tries seldom meet a guard's last tests. */
    Action.Dependent<Twin> eachRejection() {
        return _ -> drawOrSkip(
                Optional.of(MmArbitraries.uniformBetween(0, Integer.MAX_VALUE)),
                index -> Transformer.mutate(
                        "try each rejected step", twin -> tryEachRejection(twin, RejectionRanks.FORBIDDEN, index)));
    }

    void tryEachRejection(Twin twin, int minRank, int index) {
        arbitraries.oneOpPerRejection(twin.machine(), minRank, index).forEach(transformers.resume(twin)::take);
    }

    // ---- Transformers. transformers.following(text, goal) takes the goal's steps, and shows as "text" in reports.

    private Transformer<Twin> takeStep(String prefix, Op op) {
        return transformers.following(prefix + OpText.brief(op), () -> justStep(op));
    }

    private Transformer<Twin> tryStep(Op op) {
        return takeStep("try ", op);
    }

    private Transformer<Twin> makeCall(Op firstStep) {
        return transformers.following(OpText.brief(firstStep), () -> wholeCallFrom(firstStep));
    }

    /**
     * {@code raced} holds the call's first step, and what the other CPU does during that step. The other CPU does the
     * same during each later step in which that is possible.
     */
    private Transformer<Twin> makeCallWithRace(Raced raced) {
        return transformers.following(OpText.brief(raced), () -> {
            Op firstStep = raced.alone();
            return withRace(wholeCallFrom(firstStep), raced.race());
        });
    }

    private Transformer<Twin> faultAndStore(Access store) {
        return faultAndAccess(store, /* write= */ true);
    }

    private Transformer<Twin> faultAndLoad(Access load) {
        return faultAndAccess(load, /* write= */ false);
    }

    private Transformer<Twin> faultAndAccess(Access access, boolean write) {
        return transformers.following("fault and " + OpText.brief(access.op()), () -> {
            Goal pageFaults = goals.access(access.mm(), access.va(), write);
            return pageFaults.then(justStep(access.op()));
        });
    }

    // ---- Goals. A goal gives the next step for a state m, or null when it is done.

    private Goal wholeCallFrom(Op first) {
        return justStep(first).then(goals.finishAllWork());
    }

    private static Goal justStep(Op op) {
        Goal repeatForever = _ -> op;
        return repeatForever.once();
    }

    private static Goal withRace(Goal goal, Race race) {
        return m -> {
            Op op = goal.next(m);
            return op != null && race.isPossible(m) ? new Raced(op, race) : op;
        };
    }

    /**
     * Makes jqwik keep the later actions when it removes an action from a failing chain. If the removed action has
     * changed the state, jqwik normally draws all later actions anew, and the failure is usually lost. So this detector
     * always reports that nothing has changed. That is safe, because our actions can run in any state.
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
