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
    /** Starts as the state before the operation, and each step changes it. */
    private final DynamicTagStorage current;
    /** The state after the operation, which the steps must reach. */
    private final DynamicTagStorage goal;

    /** Receives the name of each step that the core takes, for statistics. */
    private final Consumer<String> takenSteps;

    private StorageExplainer(DynamicTagStorage before, DynamicTagStorage goal, Consumer<String> takenSteps) {
        this.current = CoreRecords.copy(before);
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
            explainer.freeSoftOfflinedPage(op);
            explainer.freeAndAllocate();
            explainer.reserve();
            explainer.giveTags();
        } catch (StepDisabled forbidden) {
            return false;
        }
        return explainer.current.equals(after);
    }

    /**
     * Soft offline frees a page and at once allocates it again, to keep it out of use. The page is allocated both
     * before and after, so the difference between the states does not show this. Once the page is freed here,
     * {@link #freeAndAllocate} sees a difference, and allocates it.
     */
    private void freeSoftOfflinedPage(Op op) {
        if (op instanceof SoftOffline offline && canHaveTags(offline.page())) {
            takeEach("free", current::free, Set.of(offline.page()));
        }
    }

    private boolean canHaveTags(Pfn page) {
        return current.tagsIn().containsKey(page);
    }

    /** Takes the steps that cancel reservations, free pages and allocate pages. */
    private void freeAndAllocate() {
        Set<Pfn> noLongerReserving = minus(current.reserving(), goal.reserving());
        Set<Pfn> cancelled = minus(noLongerReserving, goal.reserved());
        takeEach("cancelReserve", current::cancelReserve, cancelled);
        takeEach("free", current::free, minus(current.allocated(), goal.allocated()));
        takeEach("allocate", current::allocate, minus(goal.allocated(), current.allocated()));
    }

    /**
     * Takes the steps that reserve tag storage. One operation may both begin and finish a reservation. The core
     * reserves for a whole folio at once, so all pages that begin, or finish, are passed to it as one folio.
     */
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
     * Takes the steps that give tags to pages. If a page has tag storage, {@code mapTagged} and {@code copyTags} have
     * the same effect, so this method always uses {@code mapTagged}. If a page has no storage yet, {@code copyTags}
     * <em>parks</em> its tags in a kernel buffer.
     */
    private void giveTags() {
        takeEach("mapTagged", current::mapTagged, minus(goal.tagged(), current.tagged()));
        takeEach("copyTags", current::copyTags, minus(goal.parked(), current.parked()));
    }

    /** Takes a step once for each of the arguments. */
    private <T> void takeEach(String name, Consumer<T> step, Set<T> arguments) {
        for (T argument : arguments) {
            step.accept(argument);
            takenSteps.accept(name);
        }
    }

    /** Takes a step once, with all pages as its argument. Does nothing if there are no pages. */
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
