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
 * The thing under test: a scheme for managing memory tags. A design boots model kernels that implement its scheme. It
 * may be pagetwin's own implementation (the <em>reference</em>), a built-in variant of it, a user's Java class, or C
 * files of Linux.
 *
 * <p>Only {@link #name} and {@link #boot} are required. The other methods describe the design to the searches and the
 * reports, and their defaults fit a small variant of the reference.
 *
 * <p>In the parameters, {@code Bounds} is the size and configuration of a machine, and {@code Compare} says how
 * strictly the design is compared with the specification.
 */
public interface Design {
    /** The design's name, such as {@code mte}. */
    String name();

    /** Boots a model kernel on a machine with this size and configuration. */
    Kernel boot(Bounds bounds);

    // ---- which machines and steps the design is tested with

    /**
     * Returns the closest configuration of swap and tag handling that the design supports. For example, SPARC's design
     * changes every profile so that tags are saved when a page is unmapped.
     */
    default Profile adaptProfile(Profile profile) {
        return profile;
    }

    /**
     * The CPU models on which the design is tested with contpte. A design that uses the reference's page table code
     * needs only the default.
     */
    default List<Cpu> cpus() {
        return List.of(Cpu.DEFAULT);
    }

    /** Why the design cannot be tested on such a machine; null if it can. */
    default @Nullable String skipReason(Bounds bounds) {
        return null;
    }

    /**
     * Whether the design has its own code for dynamic tag storage, which is RAM that holds either tags or data. If so,
     * a litmus test (a short script of system calls) runs on a machine with such RAM.
     */
    default boolean managesTagStorage() {
        return false;
    }

    /** Whether the design's code has a trylock. Some steps are then also run with the lock held by another task. */
    default boolean triesLocks() {
        return false;
    }

    /**
     * Whether the design replaces only arch hooks, and uses the reference's core mm code. Such a design rejects exactly
     * the steps that the reference rejects.
     */
    default boolean hasOnlyArchHooks() {
        return false;
    }

    /**
     * Narrower than {@link #hasOnlyArchHooks}: whether the design has no hooks for page tables or for dynamic tag
     * storage. Its main job is then to store the tags of swapped-out pages.
     */
    default boolean onlyStoresSwapTags() {
        return false;
    }

    // ---- what a search may assume

    /**
     * Whether the only state that the design adds to the kernel is one set of saved tags per swap slot. If so, a search
     * may use <em>symmetry reduction</em>: it treats states as one if they differ only in the numbering of processes,
     * pages or slots.
     */
    default boolean addsOnlyTagsPerSlot() {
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
     * With dynamic tag storage, one block of RAM holds the tags of several pages, say p0 and p1. Returns whether the
     * design is known to behave the same if those pages change places. Symmetry reduction may then exchange them.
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

    /** What the runs so far have tested of the design, and what they have not. */
    default DesignScope scope() {
        return DesignScope.NO_REMARKS;
    }

    /**
     * For a design that is patched code: whether the unpatched code fails this run too. If so, the patch is not to
     * blame, and the failure is neither reported nor accepted as a result of shrinking. Must be thread-safe.
     */
    default boolean failsWithoutPatch(Bounds bounds, Compare compare, Run failed) {
        return false;
    }

    /**
     * Tells the design that a random run or a replay has ended, so that it can leave failed runs out of its code
     * coverage. Called on the thread of that run.
     */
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

    /** Where the design's code comes from. */
    default DesignOrigin origin() {
        return DesignOrigin.BUILT_IN;
    }

    /**
     * Gives access to what the design's code does while it runs: its calls, its output and the lines that it covers.
     */
    default DesignProbe probe() {
        return DesignProbe.NONE;
    }
}
