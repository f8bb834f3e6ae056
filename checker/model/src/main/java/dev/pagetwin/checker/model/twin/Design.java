package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.code.DesignOrigin;
import dev.pagetwin.checker.model.code.DesignProbe;
import dev.pagetwin.checker.model.code.DesignScope;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The thing under test, which boots model kernels: the reference, a built-in variant, a user's Java class, or C files
 * of Linux. Only {@link #name} and {@link #boot} are required. The defaults fit a small variant of the reference.
 */
public interface Design {
    String name();

    Kernel boot(Bounds bounds);

    // ---- which machines and steps the design is tested with

    /** The closest profile that the design supports. For example, SPARC always saves tags at unmap. */
    default Profile adaptProfile(Profile profile) {
        return profile;
    }

    /** The CPU models for tests with contpte. The reference's page table code needs only the default. */
    default List<Cpu> cpus() {
        return List.of(Cpu.DEFAULT);
    }

    /** Why the design cannot be tested on such a machine; null if it can. */
    default @Nullable String skipReason(Bounds bounds) {
        return null;
    }

    /** Whether the design has its own code for dynamic tag storage. Litmus tests then run on such a machine. */
    default boolean managesTagStorage() {
        return false;
    }

    /** Whether the design has a trylock. Some steps are then also run with the lock held by another task. */
    default boolean triesLocks() {
        return false;
    }

    /** Whether the design keeps the reference's core mm, and so rejects exactly the same steps. */
    default boolean hasOnlyArchHooks() {
        return false;
    }

    /** Narrower than {@link #hasOnlyArchHooks}: there are no hooks for page tables or dynamic tag storage. */
    default boolean onlyStoresSwapTags() {
        return false;
    }

    // ---- what a search may assume

    /** Whether the design's only state is the saved tags of each swap slot, which allows symmetry reduction. */
    default boolean addsOnlyTagsPerSlot() {
        return true;
    }

    /** Whether the author declares that numbering does not matter, which allows symmetry reduction with any state. */
    default boolean declaresSymmetry() {
        return false;
    }

    /** Whether symmetry reduction may exchange the pages that share a block of tag storage. */
    default boolean treatsPagesOfBlockAlike() {
        return false;
    }

    /** Throws {@code Unsupported} if the design is known to have infinitely many states. */
    default void checkFinite() {}

    /** Roughly how many times slower a step is than the reference's. Shrinking then tries fewer candidates. */
    default int stepCost() {
        return 1;
    }

    // ---- what decides the verdict, besides the steps

    default DesignScope scope() {
        return DesignScope.NO_REMARKS;
    }

    /** Whether the unpatched code fails this run too, so that the patch is not to blame. Must be thread-safe. */
    default boolean failsWithoutPatch(Bounds bounds, Compare compare, Run failed) {
        return false;
    }

    /** Lets the design leave failed runs out of its code coverage. Called on the thread of the run. */
    default void runEnded(boolean passed) {}

    /** The exception to throw if the same steps pass in one run and fail in another. */
    default RuntimeException exceptionForUnrepeatedFailure() {
        return new NotRepeated(this);
    }

    // ---- what a report says about the design

    /** Extra notes for a FAIL report, about the design's code that the failing steps have run. */
    default List<String> failureNotes(Bounds bounds, Compare compare, List<Op> ops) {
        return List.of();
    }

    /** The pagetwin subcommand, with its options, that replays a file on this design. */
    default String replayCommand() {
        return "replay";
    }

    default DesignOrigin origin() {
        return DesignOrigin.BUILT_IN;
    }

    default DesignProbe probe() {
        return DesignProbe.NONE;
    }
}
