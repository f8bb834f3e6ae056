package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.code.DesignOrigin;
import dev.pagetwin.checker.model.code.DesignProbe;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A scheme for managing memory tags, as the thing under test: a factory for model kernels that implement it. A design
 * may be the reference implementation, a built-in variant of it, a user's Java class, or C files of Linux.
 *
 * <p>Only {@link #name} and {@link #boot} are required. The other methods describe the design to the searches and the
 * reports, and their defaults fit a small variant of the reference.
 *
 * <p>The <em>reference</em> is pagetwin's own implementation. A design that consists of <em>hooks</em> replaces only
 * the arch callbacks, such as saving and restoring tags, and uses the reference's core mm code. <em>Symmetry
 * reduction</em> lets a search treat states as one if they differ only in the numbering of processes, pages or slots.
 */
public interface Design {
    /** The design's name, such as {@code mte}. */
    String name();

    /** Boots a model kernel with this size and swap configuration. */
    Kernel boot(Bounds bounds);

    // ---- which machines and steps the design is tested with

    /** The closest swap configuration that the design supports; the design decides when it saves tags. */
    default Profile profile(Profile profile) {
        return profile;
    }

    /**
     * The CPU models on which the design is tested with contpte. A design that uses the reference's page table code
     * needs only the default.
     */
    default List<Cpu> cpus() {
        return List.of(Cpu.DEFAULT);
    }

    /** Why these bounds do not apply to the design; null if they do. */
    default @Nullable String skipReason(Bounds bounds) {
        return null;
    }

    /**
     * Whether the design has code of its own for dynamic tag storage. A litmus test then gets a machine with such
     * storage.
     */
    default boolean managesTagStorage() {
        return false;
    }

    /** Whether the design's code has a trylock. Some steps are then also run with the lock held by another task. */
    default boolean triesLocks() {
        return false;
    }

    /** Whether the design only stores the tags of swapped-out pages, and uses the reference's core mm code. */
    default boolean onlyStoresSwapTags() {
        return false;
    }

    /**
     * Whether the design consists only of hooks. The reference's core mm code then decides alone which steps are
     * rejected.
     */
    default boolean hasOnlyHooks() {
        return false;
    }

    // ---- what a search may assume

    /**
     * Whether the design's only extra state is one set of saved tags per swap slot. Symmetry reduction requires this.
     */
    default boolean savesTagsBySlot() {
        return true;
    }

    /**
     * Whether the design's author declares that the design behaves the same for every numbering of processes, pages and
     * slots. That allows symmetry reduction too, whatever extra state the design has.
     */
    default boolean declaresSymmetry() {
        return false;
    }

    /**
     * Whether the design is known to make no difference between pages whose tags lie in the same block of dynamic tag
     * storage. Symmetry reduction may then swap such pages.
     */
    default boolean treatsPagesOfBlockAlike() {
        return false;
    }

    /** Throws {@code Unsupported} if the design is known to have infinitely many states. */
    default void checkFinite() {}

    /**
     * Roughly how many times slower a step of this design is than a step of the reference. For a slow design, the
     * shrinking of a failed run tries fewer candidates.
     */
    default int stepCost() {
        return 1;
    }

    // ---- what decides the verdict, besides the steps

    /** The names of the conditions that the design's author expects to be reached. */
    default List<String> conditionsToReach() {
        return List.of();
    }

    /**
     * The important parts of the design that the run has not tested. If there are any, a run without a failure is
     * INCONCLUSIVE instead of a PASS. Call this after the run.
     */
    default List<String> untestedParts() {
        return List.of();
    }

    /** Lines of advice that show the author how to test the parts listed by {@link #untestedParts}. */
    default List<String> adviceForUntestedParts() {
        return List.of();
    }

    /**
     * Bugs that are already known from inspecting the design's class. If a search of all presets then finds no failure,
     * the verdict is INCONCLUSIVE.
     */
    default List<String> knownBugs() {
        return List.of();
    }

    /**
     * Whether the design is patched code that fails these steps without its patch too. The patch is then not to blame,
     * so the failure is not reported. Shrinking also rejects a shorter run that fails in this way. Must be thread-safe.
     */
    default boolean failsWithoutPatch(Bounds bounds, Compare compare, Run failed) {
        return false;
    }

    /**
     * Called by the thread that has just ended a random run or a replay, so that coverage can leave out failed runs.
     */
    default void runEnded(boolean passed) {}

    /** The exception to throw if steps that have failed do not fail again. */
    default RuntimeException exceptionForUnrepeatedFailure() {
        return new NotRepeated(this);
    }

    // ---- what a report says about the design

    /** Sentences on what was and was not checked in this design, for --verbose and the JSON and HTML reports. */
    default List<String> notes() {
        return List.of();
    }

    /** Short phrases for the parts of the design that were not checked. A PASS lists them as "not tested". */
    default List<String> notTestedRemarks() {
        return List.of();
    }

    /** Extra notes for a FAIL report, about the design's code that the failing steps have run. */
    default List<String> failureNotes(Bounds bounds, Compare compare, List<Op> ops) {
        return List.of();
    }

    /** The pagetwin subcommand, with its options, that replays a file on this design. */
    default String replayCommand() {
        return "replay";
    }

    /** Where the design's code comes from. */
    default DesignOrigin origin() {
        return DesignOrigin.BUILT_IN;
    }

    /** The probe, through which the checker observes the design's code while it runs. */
    default DesignProbe probe() {
        return DesignProbe.NONE;
    }
}
