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
 * Checks that an operation of the full specification is allowed by {@link DynamicTagStorage}, the small specification
 * of dynamic tag storage, here called the <em>core</em>. The states before and after the operation are given as states
 * of the core. Their difference says which steps the core must take. For example, a page that is free before and
 * allocated after needs the step {@code allocate}. This class takes those steps in a fixed order, on a copy of the
 * state before. The result must equal the state after.
 *
 * <p>With dynamic tag storage, a page must <em>reserve</em> the block of memory that will hold its tags. A page is in
 * the set {@code reserving} while it waits for the block, and then in {@code reserved}. The blocks that have been taken
 * for tags are in {@code tagBlocks}.
 */
public final class StorageExplainer {
    /** The current state of the core. It starts as the state before the operation, and each step changes it. */
    private final DynamicTagStorage core;
    /** The state after the operation, which the steps must reach. */
    private final DynamicTagStorage goal;

    /** Receives the name of each step that the core takes, for statistics. */
    private final Consumer<String> takenSteps;

    private StorageExplainer(DynamicTagStorage before, DynamicTagStorage goal, Consumer<String> takenSteps) {
        this.core = CoreRecords.copy(before);
        this.goal = goal;
        this.takenSteps = takenSteps;
    }

    /**
     * Whether the core allows steps that lead from {@code before} to {@code after}. Neither argument is changed.
     *
     * @param takenSteps receives the name of each step that the core takes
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

    /** Takes the steps that cancel reservations, free pages and allocate pages. */
    private void freeAndAllocate(Op op) {
        // Soft offline frees a page and at once allocates it again, to keep it out of use. The difference between the
        // states does not show this, so free the page here. The last line of this method allocates it again.
        // Only a page that can have tags (a key of tagsIn) needs this.
        if (op instanceof SoftOffline offline && core.tagsIn().containsKey(offline.page())) {
            takeEach("free", core::free, Set.of(offline.page()));
        }
        Set<Pfn> noLongerReserving = minus(core.reserving(), goal.reserving());
        Set<Pfn> cancelled = minus(noLongerReserving, goal.reserved());
        takeEach("cancelReserve", core::cancelReserve, cancelled);
        takeEach("free", core::free, minus(core.allocated(), goal.allocated()));
        takeEach("allocate", core::allocate, minus(goal.allocated(), core.allocated()));
    }

    /** Takes the steps that reserve tag storage. One operation may both begin and finish a reservation. */
    private void reserve() {
        Set<Pfn> finished = minus(goal.reserved(), core.reserved());
        // A page must begin its reservation if the goal has it waiting or finished, and it is not waiting yet.
        Set<Pfn> newlyReserving = new HashSet<>(goal.reserving());
        newlyReserving.addAll(finished);
        newlyReserving.removeAll(core.reserving());
        takeForFolio("beginReserve", core::beginReserve, newlyReserving);
        takeEach("takeBlock", core::takeBlock, minus(goal.tagBlocks(), core.tagBlocks()));
        takeForFolio("finishReserve", core::finishReserve, finished);
    }

    /**
     * Takes the steps that give tags to pages. If a page has tag storage, {@code mapTagged} and {@code copyTags} have
     * the same effect, so this method always uses {@code mapTagged}. If a page has no storage yet, {@code copyTags}
     * <em>parks</em> its tags in a kernel buffer.
     */
    private void giveTags() {
        takeEach("mapTagged", core::mapTagged, minus(goal.tagged(), core.tagged()));
        takeEach("copyTags", core::copyTags, minus(goal.parked(), core.parked()));
    }

    /** Takes a step once for each of the arguments. */
    private <T> void takeEach(String name, Consumer<T> step, Set<T> arguments) {
        for (T argument : arguments) {
            step.accept(argument);
            takenSteps.accept(name);
        }
    }

    /** Takes a step once for all pages of a folio together. Does nothing if the set is empty. */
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
