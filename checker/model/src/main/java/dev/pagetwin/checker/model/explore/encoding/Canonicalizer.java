package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.checker.model.twin.state.HiddenState;
import dev.pagetwin.spec.Bounds;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Symmetry reduction: gives the same canonical encoding to states that differ only in their ids of address spaces,
 * frames and slots. It tries several numberings, and picks the encoding that sorts first. To keep them few, it orders
 * the address spaces by a hash. Virtual addresses and file offsets are never renumbered, because the kernel walks a
 * range in ascending order. Let a {@link MachineEncoder} fill the shared buffer before each call.
 */
public final class Canonicalizer {
    private static final BitSet KEEP_NO_IDS = new BitSet();

    private final StateSections sections;

    private final Renumbering renumbering;

    /** In {@code [2, 0, 1]}, the address space with the old id 2 gets id 0. */
    private final int[][] mmPermutations;

    private final long[] mmHashes;

    private final boolean areIdsUnrestricted;

    private final FrameAndSlotNumbering frameAndSlotNumbering;

    // The allowed orders of the frames and slots, in the same form. These lists are empty if the ids are unrestricted.
    private final List<int[]> framePermutations;
    private final List<int[]> slotPermutations;

    private Bits smallestEncoding = new Bits();
    private Bits currentEncoding = new Bits();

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

    /** The next call overwrites the result. {@code hidden} is null in a search of the specification alone. */
    public Bits canonicalEncoding(@Nullable HiddenState hidden) {
        return canonicalEncodingKeepingIds(KEEP_NO_IDS, hidden);
    }

    /**
     * For a design that stores ids where they cannot be renumbered. States that differ only in those ids may behave
     * differently, so the old ids of the given {@link IdKinds} are appended.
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

    private void prepareForNewState(@Nullable HiddenState hidden) {
        sections.setHiddenState(hidden);
        frameAndSlotNumbering.findSlotsAndPartners();
        for (int mm = 0; mm < mmHashes.length; mm++) {
            mmHashes[mm] = sections.hashOfMmWithoutIds(mm);
        }
        smallestEncoding.clear();
    }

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
