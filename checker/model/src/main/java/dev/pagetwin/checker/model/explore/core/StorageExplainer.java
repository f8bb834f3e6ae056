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
 * Checks that the core {@link DynamicTagStorage} allows an operation. The difference between the states before and
 * after says which steps the core must take. They run in a fixed order, and must reach the state after.
 */
public final class StorageExplainer {
    private final DynamicTagStorage current;
    private final DynamicTagStorage goal;

    private final Consumer<String> takenSteps;

    private StorageExplainer(DynamicTagStorage before, DynamicTagStorage goal, Consumer<String> takenSteps) {
        this.current = CoreRecords.copy(before);
        this.goal = goal;
        this.takenSteps = takenSteps;
    }

    /** Neither state is changed. */
    public static boolean explains(
            Op op, DynamicTagStorage before, DynamicTagStorage after, Consumer<String> takenSteps) {
        if (before.equals(after)) {
            return true;
        }
        StorageExplainer explainer = new StorageExplainer(before, after, takenSteps);
        try {
            explainer.freeSoftOfflinedPage(op);
            explainer.freeAndAllocate();
            explainer.reserve();
            explainer.giveTags();
        } catch (StepDisabled forbidden) {
            return false;
        }
        return explainer.current.equals(after);
    }

    /** Soft offline frees a page and at once allocates it again, so the difference of the states does not show it. */
    private void freeSoftOfflinedPage(Op op) {
        if (op instanceof SoftOffline offline && canHaveTags(offline.page())) {
            takeEach("free", current::free, Set.of(offline.page()));
        }
    }

    private boolean canHaveTags(Pfn page) {
        return current.tagsIn().containsKey(page);
    }

    private void freeAndAllocate() {
        Set<Pfn> noLongerReserving = minus(current.reserving(), goal.reserving());
        Set<Pfn> cancelled = minus(noLongerReserving, goal.reserved());
        takeEach("cancelReserve", current::cancelReserve, cancelled);
        takeEach("free", current::free, minus(current.allocated(), goal.allocated()));
        takeEach("allocate", current::allocate, minus(goal.allocated(), current.allocated()));
    }

    /** One operation may begin and finish a reservation. The core reserves per folio, so the pages go as one. */
    private void reserve() {
        Set<Pfn> finished = minus(goal.reserved(), current.reserved());
        // A page must begin its reservation if the goal has it waiting or finished, and it is not waiting yet.
        Set<Pfn> newlyReserving = new HashSet<>(goal.reserving());
        newlyReserving.addAll(finished);
        newlyReserving.removeAll(current.reserving());
        takeOnceForAll("beginReserve", current::beginReserve, newlyReserving);
        takeEach("takeBlock", current::takeBlock, minus(goal.tagBlocks(), current.tagBlocks()));
        takeOnceForAll("finishReserve", current::finishReserve, finished);
    }

    /**
     * With storage, {@code mapTagged} and {@code copyTags} have the same effect. Without, {@code copyTags} parks the
     * tags.
     */
    private void giveTags() {
        takeEach("mapTagged", current::mapTagged, minus(goal.tagged(), current.tagged()));
        takeEach("copyTags", current::copyTags, minus(goal.parked(), current.parked()));
    }

    private <T> void takeEach(String name, Consumer<T> step, Set<T> arguments) {
        for (T argument : arguments) {
            step.accept(argument);
            takenSteps.accept(name);
        }
    }

    private void takeOnceForAll(String name, Consumer<Set<Pfn>> step, Set<Pfn> pages) {
        if (!pages.isEmpty()) {
            step.accept(pages);
            takenSteps.accept(name);
        }
    }

    private static <T> Set<T> minus(Set<T> elements, Set<T> excluded) {
        Set<T> rest = new HashSet<>(elements);
        rest.removeAll(excluded);
        return rest;
    }
}
