package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.encoding.Bits;
import dev.pagetwin.checker.model.explore.encoding.Canonicalizer;
import dev.pagetwin.checker.model.explore.encoding.IdKinds;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.state.HiddenState;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import java.util.BitSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Symmetry reduction for the states of a {@link PairExpander}. The {@link Canonicalizer} renumbers the specification's
 * state. This class adds what only the implementation holds, so that states which differ there stay apart.
 */
final class PairSymmetry {
    private static final int TAGS_PER_WORD = 16;

    private final Kernel kernel;
    private final Implementation impl;

    /** The {@link IdKinds} that a design with declared symmetry stores, or null if it declares none. */
    private final @Nullable BitSet storedIds;

    /** The length of the design's saved state at boot, when it holds no saved tags. */
    private final int bootDesignWords;

    /** The words that one slot's saved tags add to the design's saved state. */
    private final int wordsPerSavedTags;

    /** @param kernel the kernel that {@code impl} wraps, which must be in its boot state */
    PairSymmetry(Bounds bounds, Kernel kernel, Implementation impl, @Nullable BitSet storedIds) {
        this.kernel = kernel;
        this.impl = impl;
        this.storedIds = storedIds;
        this.bootDesignWords = kernel.designState().save().length;
        this.wordsPerSavedTags = 1 + (bounds.granules() + TAGS_PER_WORD - 1) / TAGS_PER_WORD;
    }

    /** The canonical encoding of the specification state that was encoded last, with the kernel's current state. */
    Bits canonicalEncoding(Canonicalizer canonicalizer) {
        BitSet stored = storedIds;
        if (stored == null) {
            return canonicalizer.canonicalEncoding(hiddenState());
        }
        // The design's own state cannot be renumbered, so it is appended as it is.
        Bits code = canonicalizer.canonicalEncodingKeepingIds(stored, impl.hiddenState());
        for (long word : kernel.designState().save()) {
            code.put(word, Bits.BITS_PER_WORD);
        }
        return code;
    }

    /**
     * The implementation state that the specification lacks. Fails if the design holds more than {@link HiddenState}
     * covers.
     */
    private HiddenState hiddenState() {
        HiddenState hiddenState = impl.hiddenState();
        int designWords = kernel.designState().save().length - bootDesignWords;
        if (designWords != wordsPerSavedTags * hiddenState.savedTagsCount()) {
            throw new IllegalStateException(
                    "the design keeps more than one set of saved tags per swap slot: switch symmetry off");
        }
        return hiddenState;
    }
}
