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
 * Creates the actions of a jqwik chain that work on one randomly chosen folio: they swap it out, migrate it, or bring
 * it back during swapoff. Such work takes several kernel steps, which random single steps would seldom complete.
 * {@link MmActions} adds these actions to its chains.
 *
 * <p>Each action works in two stages:
 *
 * <ol>
 *   <li>{@code drawOrSkip} lets jqwik draw an address from a random generator, an {@link Arbitrary}. The addresses come
 *       from the specification's state, {@code twin.machine()}. If no address fits, the action is skipped.
 *   <li>The action turns that address into a {@link Transformer}, which is the code that takes the steps.
 * </ol>
 */
final class FolioActions {
    private static final Arbitrary<Integer> STEP_COUNTS = Arbitraries.of(2, 3, 4, 5, 6, 7);

    /** Builds the goals for kernel calls of several steps. */
    private final KernelGoals goals;

    private final GoalTransformers transformers;

    /** Something that the kernel does to a folio in several steps, such as swapping it out. */
    @FunctionalInterface
    interface FolioWork {
        /** The steps for the folio with this head page. A goal gives the next step, or null when it is done. */
        Goal goalFor(Pfn head);
    }

    /** The address of a folio, and the number of steps to take on it. */
    private record PartialWork(Address at, int steps) {}

    /** The address of a folio to swap out, and the allocation that fails while its tags are saved. */
    private record FailingSave(Address at, Op.Alloc failure) {}

    FolioActions(KernelGoals goals, GoalTransformers transformers) {
        this.goals = goals;
        this.transformers = transformers;
    }

    // ---- All steps of some work

    /** Does all steps of some work on a random mapped folio. */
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
     * Swaps out a folio, and injects an allocation failure. Saving the folio's tags may need several allocations. This
     * action can make a particular allocation fail, for example the second. The other actions can only make all of them
     * fail, or none.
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

    /**
     * Returns a goal with the same steps, except that each step that saves tags gets the allocation failure. A step
     * stays unchanged if the specification does not allow that failure in it.
     */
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

    /** Starts swapoff unless it is running, and brings one swapped-out page back, which Linux calls unuse. */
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

    /** A generator of the addresses whose folio needs at least one step of the work. Empty if there are none. */
    private static Optional<Arbitrary<Address>> addressesFor(FolioWork work, Machine m) {
        return MmArbitraries.addresses(m, at -> hasNextStep(goalAt(m, at, work), m));
    }

    /**
     * A transformer that does the work on the folio at an address. While jqwik shrinks a chain, it removes earlier
     * actions, and the folio may then be in another page frame. So the transformer looks up the frame each time it
     * runs.
     */
    private Transformer<Twin> workAt(String name, Address at, FolioWork work) {
        return Transformer.mutate(name + " " + describe(at), twin -> {
            LiveRun run = transformers.resume(twin);
            run.takeStepsOf(goalAt(twin.machine(), at, work));
        });
    }

    /** The goal of the work for the folio that is mapped at an address. If none is mapped, there is nothing to do. */
    private static Goal goalAt(Machine m, Address at, FolioWork work) {
        Pfn page = m.alive(at.mm()) ? m.mm(at.mm()).page(at.va()) : null;
        return page == null ? Goal.REACHED : work.goalFor(m.head(page));
    }

    private static String describe(Address at) {
        return "mm=" + at.mm() + " va=" + at.va();
    }
}
