package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.code.DesignProbe;
import dev.pagetwin.checker.model.code.DesignOrigin;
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
     * The CPUs on which the design is tested with contpte. One that has the reference's page tables needs only the
     * default.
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

    /** Whether the design's code has a trylock. Some steps then get a {@code LockRace}. */
    default boolean triesLocks() {
        return false;
    }

    /** Whether the design only stores the tags of swapped-out pages, and uses the reference's core mm code. */
    default boolean isStore() {
        return false;
    }

    /** Whether the design is only hooks under the reference's core mm code, which alone decides what is rejected. */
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
     * Whether the design's author declares that it treats ids alike. That allows symmetry reduction too, whatever state
     * it has.
     */
    default boolean declaresSymmetry() {
        return false;
    }

    /** Whether the design is known to treat the pages alike whose tags lie in one block of dynamic tag storage. */
    default boolean treatsPagesOfBlockAlike() {
        return false;
    }

    /** Throws {@code Unsupported} if the design is known to have infinitely many states. */
    default void checkFinite() {}

    /**
     * About how many of the reference's steps cost as much as one of this design. Shrinking tries fewer runs of a slow
     * one.
     */
    default int stepCost() {
        return 1;
    }

    // ---- what decides the verdict, besides the steps

    /** The names of the conditions that the design's author expects to be reached. */
    default List<String> sometimes() {
        return List.of();
    }

    /** Why a run without a failure is INCONCLUSIVE and no PASS; empty if it is a PASS. Ask after the run. */
    default List<String> untested() {
        return List.of();
    }

    /** Lines that show the author how to close a gap of {@link #untested}. */
    default List<String> remedy() {
        return List.of();
    }

    /** Bugs that the inspection of the design has seen. A search of all presets that finds none is INCONCLUSIVE. */
    default List<String> knownBugs() {
        return List.of();
    }

    /**
     * Whether the design is patched code that fails these steps without its patch too. Such a failure is not reported,
     * and no other shrinks into it. Any thread may ask.
     */
    default boolean failsWithoutPatch(Bounds bounds, Compare compare, Run failed) {
        return false;
    }

    /**
     * Called by the thread that has just ended a random run or a replay, so that coverage can leave out failed runs.
     */
    default void runEnded(boolean passed) {}

    /** The exception to throw if steps that have failed do not fail again. */
    default RuntimeException notRepeated() {
        return new NotRepeated(this);
    }

    // ---- what a report says about the design

    /** All that was and was not judged in this design, for --verbose, JSON and HTML. */
    default List<String> notes() {
        return List.of();
    }

    /** The gaps among the {@link #notes} that matter to a PASS, in short. A PASS lists them as not tested. */
    default List<String> reservations() {
        return List.of();
    }

    /** The notes that a FAIL of this design adds on the code that the failing steps ran. */
    default List<String> failureNotes(Bounds bounds, Compare compare, List<Op> ops) {
        return List.of();
    }

    /** The words after "pagetwin" of the command that replays a file on this design. */
    default String replayCommand() {
        return "replay";
    }

    /** Where the design's code comes from. */
    default DesignOrigin origin() {
        return DesignOrigin.BUILT_IN;
    }

    /** What can be seen of the design's code while it runs. */
    default DesignProbe probe() {
        return DesignProbe.NONE;
    }
}
