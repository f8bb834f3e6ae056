package dev.pagetwin.checker.jqwik;

import static dev.pagetwin.checker.jqwik.GoalTransformers.drawOrSkip;
import static dev.pagetwin.checker.jqwik.GoalTransformers.hasNextStep;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.state.Pfn;
import java.util.Optional;
import java.util.function.Function;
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
 * <p>When jqwik picks an action, it calls the action with the chain's state. That state is a {@link Twin}, whose
 * {@code machine()} is the state of the specification. The action returns an {@link Arbitrary}, a generator of random
 * values, from which jqwik draws a {@link Transformer}. The transformer is the code that takes the steps.
 *
 * <p>The steps come from a {@link Goal}, which gives the next step for each state, or null when it is done. A parameter
 * named {@code work} creates the goal for a folio, given the folio's first page frame.
 */
final class FolioActions {
    /** Builds the goals for kernel calls of several steps. */
    private final KernelGoals goals;

    private final GoalTransformers transformers;

    /** The address of a folio, and the number of steps to take on it. */
    private record PartialWork(Address at, int steps) {}

    /** The address of a folio to swap out, and the allocation that fails while its tags are saved. */
    private record FailingSave(Address at, Op.Alloc failure) {}

    FolioActions(KernelGoals goals, GoalTransformers transformers) {
        this.goals = goals;
        this.transformers = transformers;
    }

    /**
     * Does all steps of some work on a random mapped folio. Like all actions here, it is skipped if the state offers
     * nothing to work on.
     */
    Action.Dependent<Twin> onFolio(String name, Function<Pfn, Goal> work) {
        return twin -> drawOrSkip(addressesFor(work, twin.machine()), at -> workAt(name, at, work));
    }

    /** Does only the first 2 to 7 steps of some work on a folio, so that the next actions find the work unfinished. */
    Action.Dependent<Twin> partlyOnFolio(String name, Function<Pfn, Goal> work) {
        Arbitrary<Integer> stepCounts = Arbitraries.of(2, 3, 4, 5, 6, 7);
        return twin -> {
            // Pair a random address with a random number of steps.
            Optional<Arbitrary<PartialWork>> choices = addressesFor(work, twin.machine())
                    .map(addresses -> Combinators.combine(addresses, stepCounts).as(PartialWork::new));
            return drawOrSkip(choices, partial -> {
                Function<Pfn, Goal> firstSteps = page -> work.apply(page).firstSteps(partial.steps());
                return workAt(partial.steps() + " steps to " + name, partial.at(), firstSteps);
            });
        };
    }

    /**
     * Swaps out a folio, and injects an allocation failure. Saving the folio's tags may need several allocations. This
     * action can make a particular allocation fail, for example the second. The other actions can only make all of them
     * fail, or none.
     *
     * <p>The action is skipped in tests that require the implementation to allocate exactly as pagetwin's own
     * implementation does.
     */
    Action.Dependent<Twin> failingSwapOut() {
        return twin -> {
            boolean mayAllocateDifferently = twin.comparison().permitsDesignChoices();
            Optional<Arbitrary<Address>> candidates = addressesFor(goals::swapOut, twin.machine());
            Optional<Arbitrary<Address>> permitted = mayAllocateDifferently ? candidates : Optional.empty();
            // Pair a random address with a random allocation that fails.
            Optional<Arbitrary<FailingSave>> choices = permitted
                    .map(addresses -> Combinators.combine(addresses, MmArbitraries.failingAllocations())
                            .as(FailingSave::new));
            return drawOrSkip(choices, save -> {
                Function<Pfn, Goal> swapOut = page -> withFailure(goals.swapOut(page), save.failure());
                return workAt("swap out tagalloc=" + save.failure(), save.at(), swapOut);
            });
        };
    }

    /** Starts swapoff unless it is running, and brings one swapped-out page back, which Linux calls unuse. */
    Action.Dependent<Twin> swapoff() {
        return twin -> {
            Machine m = twin.machine();
            Optional<Arbitrary<Address>> addresses =
                    MmArbitraries.addresses(m, at -> hasNextStep(goals.bringBackBySwapoff(at.mm(), at.va()), m));
            return drawOrSkip(addresses, at -> {
                String text = "swapoff and unuse " + describe(at);
                return transformers.following(text, () -> goals.bringBackBySwapoff(at.mm(), at.va()));
            });
        };
    }

    /** A generator of the addresses whose folio needs at least one step of the work. Empty if there are none. */
    private static Optional<Arbitrary<Address>> addressesFor(Function<Pfn, Goal> work, Machine m) {
        return MmArbitraries.addresses(m, at -> hasNextStep(goalAt(m, at, work), m));
    }

    /**
     * A transformer that does the work on the folio at an address. While jqwik shrinks a chain, it removes earlier
     * actions, and the folio may then be in another page frame. So the transformer looks up the frame each time it
     * runs.
     */
    private Transformer<Twin> workAt(String name, Address at, Function<Pfn, Goal> work) {
        return Transformer.mutate(name + " " + describe(at), twin -> {
            LiveRun run = transformers.resume(twin);
            run.takeStepsOf(goalAt(twin.machine(), at, work));
        });
    }

    /** The goal of the work for the folio that is mapped at an address. If none is mapped, there is nothing to do. */
    private static Goal goalAt(Machine m, Address at, Function<Pfn, Goal> work) {
        Pfn page = m.alive(at.mm()) ? m.mm(at.mm()).page(at.va()) : null;
        return page == null ? Goal.REACHED : work.apply(m.head(page));
    }

    /**
     * Returns a goal with the same steps, except that each step that saves tags gets the allocation failure. A step
     * stays unchanged if the specification does not allow that failure in it.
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

    private static String describe(Address at) {
        return "mm=" + at.mm() + " va=" + at.va();
    }
}
