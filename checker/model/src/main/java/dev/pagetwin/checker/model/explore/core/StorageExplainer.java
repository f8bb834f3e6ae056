package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.core.DynamicTagStorage;
import dev.pagetwin.spec.core.StepDisabled;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.migrate.SoftOffline;
import dev.pagetwin.spec.state.Pfn;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Checks that a transition of the full specification follows {@link DynamicTagStorage}, the small specification (core)
 * of dynamic tag storage. It gets the core's view of the states before and after. Their difference says which core
 * steps are needed: a page that is allocated only afterwards needs {@code allocate}, and so on. The steps are taken in
 * a fixed order, on a copy of the state before. The result must equal the state after.
 *
 * <p>To <em>reserve</em> tag storage for a page is to obtain the block of memory that will hold the page's tags.
 */
public final class StorageExplainer {
    /** The state on which the steps are taken. */
    private final DynamicTagStorage core;
    /** The state after the transition, which the steps must reach. */
    private final DynamicTagStorage goal;

    private final Consumer<String> takenSteps;

    private StorageExplainer(DynamicTagStorage before, DynamicTagStorage goal, Consumer<String> takenSteps) {
        this.core = CoreRecords.copy(before);
        this.goal = goal;
        this.takenSteps = takenSteps;
    }

    /**
     * Whether the core allows steps that lead from one state to the other. Neither state changes.
     *
     * @param takenSteps is given the name of each step
     */
    public static boolean explains(
            Op op, DynamicTagStorage before, DynamicTagStorage after, Consumer<String> takenSteps) {
        if (before.equals(after)) {
            return true;
        }
        StorageExplainer explainer = new StorageExplainer(before, after, takenSteps);
        try {
            explainer.freeAndAllocate(op);
            explainer.reserve();
            explainer.giveTags();
        } catch (StepDisabled forbidden) {
            return false;
        }
        return explainer.core.equals(after);
    }

    private void freeAndAllocate(Op op) {
        // Soft offline frees a page and retires it at once, so the page is allocated in both states.
        if (op instanceof SoftOffline offline && core.tagsIn().containsKey(offline.page())) {
            takeEach("free", core::free, Set.of(offline.page()));
        }
        Set<Pfn> noLongerReserving = minus(core.reserving(), goal.reserving());
        Set<Pfn> cancelled = minus(noLongerReserving, goal.reserved());
        takeEach("cancelReserve", core::cancelReserve, cancelled);
        takeEach("free", core::free, minus(core.allocated(), goal.allocated()));
        takeEach("allocate", core::allocate, minus(goal.allocated(), core.allocated()));
    }

    /** Takes the steps that reserve tag storage. A reservation that need not wait begins and ends in one transition. */
    private void reserve() {
        Set<Pfn> finished = minus(goal.reserved(), core.reserved());
        Set<Pfn> newlyReserving = new HashSet<>(goal.reserving());
        newlyReserving.addAll(finished);
        newlyReserving.removeAll(core.reserving());
        takeForFolio("beginReserve", core::beginReserve, newlyReserving);
        takeEach("takeBlock", core::takeBlock, minus(goal.tagBlocks(), core.tagBlocks()));
        takeForFolio("finishReserve", core::finishReserve, finished);
    }

    /**
     * Takes the steps that give pages tags. A page that has tag storage gets tags by being mapped or by being copied
     * into. Both lead to the same state, so both count as {@code mapTagged}. A page is <em>parked</em> if it has tags
     * but no storage yet.
     */
    private void giveTags() {
        takeEach("mapTagged", core::mapTagged, minus(goal.tagged(), core.tagged()));
        takeEach("copyTags", core::copyTags, minus(goal.parked(), core.parked()));
    }

    private <T> void takeEach(String name, Consumer<T> step, Set<T> arguments) {
        for (T argument : arguments) {
            step.accept(argument);
            takenSteps.accept(name);
        }
    }

    private void takeForFolio(String name, Consumer<Set<Pfn>> step, Set<Pfn> folio) {
        if (!folio.isEmpty()) {
            step.accept(folio);
            takenSteps.accept(name);
        }
    }

    private static <T> Set<T> minus(Set<T> elements, Set<T> excluded) {
        Set<T> rest = new HashSet<>(elements);
        rest.removeAll(excluded);
        return rest;
    }
}
