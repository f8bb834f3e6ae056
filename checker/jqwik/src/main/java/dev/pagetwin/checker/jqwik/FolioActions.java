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
 * The actions of a jqwik chain that work on one randomly chosen folio: they swap it out, migrate it, or bring it back
 * during swapoff. Such work takes several kernel steps, which random single steps would seldom complete.
 * {@link MmActions} adds these actions to its chains, and explains actions and transformers.
 *
 * <p>A piece of <em>work</em> is a function from a folio's first page frame to a {@link Goal}, which gives the next
 * step in each state. A {@code Machine m} is the specification's current state, and an {@link Arbitrary} is jqwik's
 * generator of random values.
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

    /** Does all steps of some work on a random mapped folio. */
    Action.Dependent<Twin> onFolio(String name, Function<Pfn, Goal> work) {
        return twin -> drawOrSkip(foliosFor(work, twin.machine()), at -> workAt(name, at, work));
    }

    /** Does only the first few steps of some work on a folio, so that the next actions race with its later steps. */
    Action.Dependent<Twin> partlyOnFolio(String name, Function<Pfn, Goal> work) {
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
    Action.Dependent<Twin> failingSwapOut() {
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

    /** Starts swapoff unless it is running, and brings one swapped-out page back, which Linux calls unuse. */
    Action.Dependent<Twin> swapoff() {
        return twin -> {
            Machine m = twin.machine();
            return drawOrSkip(
                    MmArbitraries.addresses(m, at -> hasNextStep(goals.swapoff(at.mm(), at.va()), m)),
                    at -> transformers.following(
                            "swapoff and unuse " + describe(at), () -> goals.swapoff(at.mm(), at.va())));
        };
    }

    /** Draws an address whose folio needs at least one step of the work. Empty if there is no such address. */
    private static Optional<Arbitrary<Address>> foliosFor(Function<Pfn, Goal> work, Machine m) {
        return MmArbitraries.addresses(m, at -> hasNextStep(atFolio(m, at, work), m));
    }

    /**
     * Does the work on the folio at an address. The action names an address and not a page frame, so that it keeps its
     * meaning when jqwik removes earlier actions.
     */
    private Transformer<Twin> workAt(String name, Address at, Function<Pfn, Goal> work) {
        return Transformer.mutate(name + " " + describe(at), twin -> {
            LiveRun run = transformers.resume(twin);
            run.takeStepsOf(atFolio(twin.machine(), at, work));
        });
    }

    /** The goal of the work for the folio that is mapped at an address. If none is mapped, there is nothing to do. */
    private static Goal atFolio(Machine m, Address at, Function<Pfn, Goal> work) {
        Pfn page = m.alive(at.mm()) ? m.mm(at.mm()).page(at.va()) : null;
        return page == null ? Goal.REACHED : work.apply(m.head(page));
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

    private static String describe(Address at) {
        return "mm=" + at.mm() + " va=" + at.va();
    }
}
