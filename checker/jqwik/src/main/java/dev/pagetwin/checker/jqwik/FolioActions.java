package dev.pagetwin.checker.jqwik;

import static dev.pagetwin.checker.jqwik.GoalTransformers.drawOrSkip;
import static dev.pagetwin.checker.jqwik.GoalTransformers.hasNextStep;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.state.Pfn;
import java.util.Optional;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.Transformer;

/**
 * The actions that swap out one random folio, migrate it, or bring it back during swapoff. Such work takes several
 * steps, which random single steps would seldom complete.
 */
final class FolioActions {
    private static final Arbitrary<Integer> STEP_COUNTS = Arbitraries.of(2, 3, 4, 5, 6, 7);

    private final KernelGoals goals;

    private final GoalTransformers transformers;

    /** Something that the kernel does to a folio in several steps, such as swapping it out. */
    @FunctionalInterface
    interface FolioWork {
        Goal goalFor(Pfn head);
    }

    private record PartialWork(Address at, int steps) {}

    private record FailingSave(Address at, Op.Alloc failure) {}

    FolioActions(KernelGoals goals, GoalTransformers transformers) {
        this.goals = goals;
        this.transformers = transformers;
    }

    // ---- All steps of some work

    Action.Dependent<Twin> onFolio(String name, FolioWork work) {
        return twin -> drawOrSkip(addressesFor(work, twin.machine()), at -> workAt(name, at, work));
    }

    // ---- Only the first steps

    /** Does only the first 2 to 7 steps of some work on a folio, so that the next actions find the work unfinished. */
    Action.Dependent<Twin> partlyOnFolio(String name, FolioWork work) {
        return twin -> drawOrSkip(partsOf(work, twin.machine()), part -> startWork(name, part, work));
    }

    private static Optional<Arbitrary<PartialWork>> partsOf(FolioWork work, Machine m) {
        return addressesFor(work, m)
                .map(addresses -> Combinators.combine(addresses, STEP_COUNTS).as(PartialWork::new));
    }

    private Transformer<Twin> startWork(String name, PartialWork part, FolioWork work) {
        FolioWork firstSteps = head -> work.goalFor(head).firstSteps(part.steps());
        return workAt(part.steps() + " steps to " + name, part.at(), firstSteps);
    }

    // ---- A swap-out in which an allocation fails

    /**
     * Makes one allocation fail while the folio's tags are saved, for example the second. The other actions can only
     * make all of them fail, or none.
     */
    Action.Dependent<Twin> failingSwapOut() {
        return twin -> drawOrSkip(failingSaves(twin), this::swapOutWithFailure);
    }

    /** Empty in a test that requires the implementation to allocate exactly as pagetwin's own implementation does. */
    private Optional<Arbitrary<FailingSave>> failingSaves(Twin twin) {
        boolean mayAllocateDifferently = twin.comparison().permitsDesignChoices();
        Optional<Arbitrary<Address>> addresses = addressesFor(goals::swapOut, twin.machine());
        if (!mayAllocateDifferently || addresses.isEmpty()) {
            return Optional.empty();
        }
        Arbitrary<Op.Alloc> failures = MmArbitraries.failingAllocations();
        return Optional.of(Combinators.combine(addresses.get(), failures).as(FailingSave::new));
    }

    private Transformer<Twin> swapOutWithFailure(FailingSave save) {
        FolioWork swapOut = head -> withFailure(goals.swapOut(head), save.failure());
        return workAt("swap out tagalloc=" + save.failure(), save.at(), swapOut);
    }

    /** A step stays unchanged if the specification does not allow the failure in it. */
    private static Goal withFailure(Goal goal, Op.Alloc failure) {
        return m -> {
            Op step = goal.next(m);
            if (!(step instanceof SavesTags save)) {
                return step;
            }
            Op failingStep = save.withTagalloc(failure);
            Rejection rejection = failingStep.guard(m);
            return rejection == null ? failingStep : step;
        };
    }

    // ---- swapoff

    /** Starts swapoff unless it is running, and unuses one page. */
    Action.Dependent<Twin> swapoff() {
        return twin -> drawOrSkip(addressesToUnuse(twin.machine()), this::unuse);
    }

    private Optional<Arbitrary<Address>> addressesToUnuse(Machine m) {
        return MmArbitraries.addresses(m, at -> hasNextStep(goals.bringBackBySwapoff(at.mm(), at.va()), m));
    }

    private Transformer<Twin> unuse(Address at) {
        String text = "swapoff and unuse " + describe(at);
        return transformers.following(text, () -> goals.bringBackBySwapoff(at.mm(), at.va()));
    }

    // ---- From an address to its folio

    private static Optional<Arbitrary<Address>> addressesFor(FolioWork work, Machine m) {
        return MmArbitraries.addresses(m, at -> hasNextStep(goalAt(m, at, work), m));
    }

    /**
     * Looks up the frame each time it runs, because shrinking removes earlier actions, and the folio may then be in
     * another frame.
     */
    private Transformer<Twin> workAt(String name, Address at, FolioWork work) {
        return Transformer.mutate(name + " " + describe(at), twin -> {
            LiveRun run = transformers.resume(twin);
            run.takeStepsOf(goalAt(twin.machine(), at, work));
        });
    }

    private static Goal goalAt(Machine m, Address at, FolioWork work) {
        Pfn page = m.alive(at.mm()) ? m.mm(at.mm()).page(at.va()) : null;
        return page == null ? Goal.REACHED : work.goalFor(m.head(page));
    }

    private static String describe(Address at) {
        return "mm=" + at.mm() + " va=" + at.va();
    }
}
