package dev.pagetwin.checker.model.twin;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;

/** A memory tag management scheme under test: a factory for model kernels that implement it. */
public interface Design {
    /** The design's name, such as {@code mte}. */
    String name();

    /** The closest swap configuration that the design supports; the design decides when it saves tags. */
    default Profile profile(Profile profile) {
        return profile;
    }

    /**
     * Whether the design's only extra state is one set of saved tags per swap slot. Symmetry reduction requires this.
     */
    default boolean savesTagsBySlot() {
        return true;
    }

    /** Whether the design's code is exercised within these bounds. */
    default boolean isExercised(Bounds bounds) {
        return true;
    }

    /** Whether the design only stores the tags of swapped-out pages, and uses the reference's core mm code. */
    default boolean isStore() {
        return false;
    }

    /** Boots a model kernel with this size and swap configuration. */
    Kernel boot(Bounds bounds);
}
