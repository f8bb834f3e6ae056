package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.checker.model.twin.state.HiddenState;
import dev.pagetwin.spec.Bounds;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Renumbers a state so that the exhaustive search has fewer states to visit (symmetry reduction). Two states behave
 * alike if they differ only in their <em>ids</em>: the numbers of their address spaces, page frames and swap slots.
 * This class gives such states the same <em>canonical</em> encoding, so the search visits only one of them. The
 * encoding still describes the whole state, so states that really differ keep different encodings.
 *
 * <p>It encodes the state with several choices of new ids, and picks the encoding that sorts first. To keep the choices
 * few, it orders the address spaces by a hash of their contents. So several orders are tried only if hashes are equal.
 * For each such order, the frames and slots are renumbered in one of two ways:
 *
 * <ul>
 *   <li>If any frame or slot may take any id, {@link FrameAndSlotNumbering} computes a single numbering.
 *   <li>Otherwise every numbering that {@link FolioPermutations} allows is tried. For example, the frames of a large
 *       folio must stay adjacent.
 * </ul>
 *
 * <p>Virtual addresses and file offsets are never renumbered, because the kernel walks a range in ascending order.
 *
 * <p>To use this class, give it and a {@link MachineEncoder} the same buffer. For each state, let the encoder fill the
 * buffer, and then call {@link #canonicalEncoding}.
 */
public final class Canonicalizer {
    private static final BitSet KEEP_NO_IDS = new BitSet();

    /** The state, still with its old ids. */
    private final StateSections sections;

    /** The choice of new ids that is being tried. */
    private final Renumbering renumbering;

    /** All orders of the address spaces. In {@code {2, 0, 1}}, the one with the old id 2 comes first, and gets id 0. */
    private final int[][] mmPermutations;

    /** For each address space of the current state, the hash of its contents. */
    private final long[] mmHashes;

    /** Whether any frame or slot may take any id. */
    private final boolean areIdsUnrestricted;

    private final FrameAndSlotNumbering frameAndSlotNumbering;

    // The allowed orders of the frames and slots, in the same form. These lists are empty if the ids are unrestricted.
    private final List<int[]> framePermutations;
    private final List<int[]> slotPermutations;

    private Bits smallestEncoding = new Bits();
    private Bits currentEncoding = new Bits();

    /** @param buffer the buffer that is shared with the {@link MachineEncoder} */
    public Canonicalizer(Bounds bounds, AnnotatedBits buffer) {
        this.sections = new StateSections(bounds, buffer);
        this.renumbering = new Renumbering(bounds);
        this.frameAndSlotNumbering = new FrameAndSlotNumbering(bounds, buffer, sections, renumbering);
        this.mmPermutations = Permutations.all(bounds.mms()).toArray(int[][]::new);
        boolean hasLargeFolios = bounds.order() > 0;
        boolean hasTagStorageRegions = !bounds.regions().isEmpty();
        this.areIdsUnrestricted = !hasLargeFolios && bounds.devices() <= 1 && !hasTagStorageRegions;
        this.framePermutations = areIdsUnrestricted ? List.of() : FolioPermutations.frames(bounds);
        this.slotPermutations = areIdsUnrestricted ? List.of() : FolioPermutations.slots(bounds);
        this.mmHashes = new long[bounds.mms()];
    }

    /**
     * The canonical encoding of the state that is now in the shared buffer. The next call overwrites the result.
     *
     * @param hidden state that only the implementation has, such as the tags in free frames. It is included in the
     *     encoding. Null in a search of the specification alone
     */
    public Bits canonicalEncoding(@Nullable HiddenState hidden) {
        return canonicalEncodingKeepingIds(KEEP_NO_IDS, hidden);
    }

    /**
     * Like {@link #canonicalEncoding}, for code under test that stores ids in its own data structures, where this class
     * cannot renumber them. If it stores PFNs, say, then two states that differ only in their PFNs may behave
     * differently. To keep such states apart, the old PFNs are appended to the encoding.
     *
     * @param idKindsToKeep which ids to append: a subset of {@link IdKinds#MM}, {@link IdKinds#FRAME} and
     *     {@link IdKinds#SLOT}
     */
    public Bits canonicalEncodingKeepingIds(BitSet idKindsToKeep, @Nullable HiddenState hidden) {
        prepareForNewState(hidden);
        for (int[] mmPermutation : mmPermutations) {
            if (!isSortedByHash(mmPermutation)) {
                continue;
            }
            renumbering.setPermutation(IdKinds.MM, mmPermutation);
            if (areIdsUnrestricted) {
                frameAndSlotNumbering.assignAll();
                encodeAndKeepIfSmallest(idKindsToKeep);
            } else {
                tryEachFrameAndSlotPermutation(idKindsToKeep);
            }
        }
        return smallestEncoding;
    }

    /** Computes what does not depend on the choice of new ids. */
    private void prepareForNewState(@Nullable HiddenState hidden) {
        sections.setHiddenState(hidden);
        frameAndSlotNumbering.findSlotsAndPartners();
        for (int mm = 0; mm < mmHashes.length; mm++) {
            mmHashes[mm] = sections.hashOfMmWithoutIds(mm);
        }
        smallestEncoding.clear();
    }

    /** Whether the hashes of the address spaces are ascending when they are taken in this order. */
    private boolean isSortedByHash(int[] mms) {
        for (int i = 1; i < mms.length; i++) {
            if (mmHashes[mms[i]] < mmHashes[mms[i - 1]]) {
                return false;
            }
        }
        return true;
    }

    private void tryEachFrameAndSlotPermutation(BitSet idKindsToKeep) {
        for (int[] frames : framePermutations) {
            renumbering.setPermutation(IdKinds.FRAME, frames);
            for (int[] slots : slotPermutations) {
                renumbering.setPermutation(IdKinds.SLOT, slots);
                encodeAndKeepIfSmallest(idKindsToKeep);
            }
        }
    }

    private void encodeAndKeepIfSmallest(BitSet idKindsToKeep) {
        currentEncoding.clear();
        sections.copyRenumbered(renumbering, currentEncoding);
        appendOldIds(idKindsToKeep);
        boolean isFirstEncoding = smallestEncoding.wordCount() == 0;
        if (isFirstEncoding || currentEncoding.sortsBefore(smallestEncoding)) {
            // Swapping the two buffers saves a copy.
            Bits freeBuffer = smallestEncoding;
            smallestEncoding = currentEncoding;
            currentEncoding = freeBuffer;
        }
    }

    private void appendOldIds(BitSet idKindsToKeep) {
        for (int kind = idKindsToKeep.nextSetBit(0); kind >= 0; kind = idKindsToKeep.nextSetBit(kind + 1)) {
            for (int oldId : renumbering.oldIdsInNewOrder(kind)) {
                currentEncoding.put(oldId, Short.SIZE);
            }
        }
    }
}
