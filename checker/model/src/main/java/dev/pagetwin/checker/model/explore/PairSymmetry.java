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
 * Symmetry reduction for a pair of states. It adds what only the implementation holds, so that states which differ
 * there stay apart. The {@link HiddenState} can be renumbered, but the design's private data cannot. That is appended
 * unchanged if the design is {@code @Symmetric}. Any other design may hold only the saved tags.
 */
final class PairSymmetry {
    private static final int TAGS_PER_WORD = 16;

    private final Kernel kernel;
    private final Implementation impl;

    /**
     * The {@link IdKinds} that the design stores in its data; null unless the design is declared {@code @Symmetric}.
     */
    private final @Nullable BitSet storedIds;

    /** The length of the design's data at boot, when it holds no saved tags. */
    private final int bootDesignWords;

    /** The words that one slot's saved tags add to the design's data: one for the slot's number, and then the tags. */
    private final int wordsPerSavedTags;

    /** @param kernel the kernel that {@code impl} wraps, which must be in its boot state */
    PairSymmetry(Bounds bounds, Kernel kernel, Implementation impl, @Nullable BitSet storedIds) {
        this.kernel = kernel;
        this.impl = impl;
        this.storedIds = storedIds;
        this.bootDesignWords = kernel.designState().save().length;
        this.wordsPerSavedTags = 1 + Math.ceilDiv(bounds.granules(), TAGS_PER_WORD);
    }

    Bits canonicalEncoding(Canonicalizer canonicalizer) {
        BitSet stored = storedIds;
        if (stored == null) {
            return canonicalizer.canonicalEncoding(hiddenState());
        }
        // The design's data cannot be renumbered, so it is appended as it is.
        Bits code = canonicalizer.canonicalEncodingKeepingIds(stored, impl.hiddenState());
        for (long word : kernel.designState().save()) {
            code.put(word, Bits.BITS_PER_WORD);
        }
        return code;
    }

    /** @throws IllegalStateException if the design holds other data than the saved tags in that state */
    private HiddenState hiddenState() {
        HiddenState hiddenState = impl.hiddenState();
        int wordsAddedSinceBoot = kernel.designState().save().length - bootDesignWords;
        if (wordsAddedSinceBoot != wordsPerSavedTags * hiddenState.savedTagsCount()) {
            throw new IllegalStateException(
                    "the design keeps more than one set of saved tags per swap slot: switch symmetry off");
        }
        return hiddenState;
    }
}
