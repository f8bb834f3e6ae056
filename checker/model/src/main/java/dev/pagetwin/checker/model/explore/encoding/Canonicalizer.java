package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.checker.model.twin.state.HiddenState;
import dev.pagetwin.spec.Bounds;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Symmetry reduction. Two states that differ only in how their address spaces, page frames and swap slots are numbered
 * behave alike, so the search needs to visit only one of them. This class renumbers a state in a canonical way, so that
 * such states get the same encoding. The result still encodes a whole state, so states that really differ never share
 * it.
 *
 * <ol>
 *   <li>The address spaces are sorted by a hash of their contents. If some hashes are equal, each sorted permutation is
 *       tried.
 *   <li>{@link FrameAndSlotNumbering} numbers the frames and slots.
 *   <li>The state is encoded with the new ids, and the lexicographically smallest encoding wins.
 * </ol>
 *
 * <p>With large folios, several swap devices or dynamic tag storage, a frame or slot cannot take just any number. For
 * example, the frames of a folio must stay adjacent. Step 2 then tries each valid permutation instead, as listed by
 * {@link FolioPermutations}. Addresses and file offsets are never renumbered, because ranges are walked in order.
 */
public final class Canonicalizer {
    private final StateSections sections;
    private final Renumbering renumbering;
    private final FrameAndSlotNumbering frameAndSlotNumbering;
    private final int[][] mmPermutations;

    /** Whether frames and slots take their ids from the two lists below, which are empty otherwise. */
    private final boolean triesAllPermutations;

    private final List<int[]> framePermutations;
    private final List<int[]> slotPermutations;

    /** For each address space of the current state, the hash of its contents. */
    private final long[] mmHashes;

    /** The {@link IdKinds} whose old ids are appended to the encoding; see {@link #canonicalEncodingKeepingIds}. */
    private BitSet kindsStoredByDesign = new BitSet();

    private Bits smallestEncoding = new Bits();
    private Bits currentEncoding = new Bits();

    /** @param state the buffer that {@link MachineEncoder} writes to */
    public Canonicalizer(Bounds bounds, AnnotatedBits state) {
        this.sections = new StateSections(bounds, state);
        this.renumbering = new Renumbering(bounds);
        this.frameAndSlotNumbering = new FrameAndSlotNumbering(bounds, state, sections, renumbering);
        this.mmPermutations = Permutations.all(bounds.mms()).toArray(int[][]::new);
        boolean hasLargeFolios = bounds.order() > 0;
        boolean hasTagStorageRegions = !bounds.regions().isEmpty();
        this.triesAllPermutations = hasLargeFolios || bounds.devices() > 1 || hasTagStorageRegions;
        this.framePermutations = triesAllPermutations ? FolioPermutations.frames(bounds) : List.of();
        this.slotPermutations = triesAllPermutations ? FolioPermutations.slots(bounds) : List.of();
        this.mmHashes = new long[bounds.mms()];
    }

    /**
     * The canonical encoding of the state that was encoded last, valid until the next call.
     *
     * @param hidden implementation state that the specification lacks, or null for the specification alone
     */
    public Bits canonicalEncoding(@Nullable HiddenState hidden) {
        sections.setHiddenState(hidden);
        frameAndSlotNumbering.findSlotsAndMigrationPartners();
        for (int mm = 0; mm < mmHashes.length; mm++) {
            mmHashes[mm] = sections.hashOfMmWithoutIds(mm);
        }
        smallestEncoding.clear();
        for (int[] mmPermutation : mmPermutations) {
            if (!isSortedByHash(mmPermutation)) {
                continue;
            }
            renumbering.setPermutation(IdKinds.MM, mmPermutation);
            if (triesAllPermutations) {
                tryEachFrameAndSlotPermutation();
            } else {
                frameAndSlotNumbering.assignAll();
                encodeAndKeepIfSmallest();
            }
        }
        return smallestEncoding;
    }

    /**
     * Like {@link #canonicalEncoding}, for a design that stores some kinds of id in its own state, where they cannot be
     * renumbered. The old ids of those kinds become part of the result, so that states that differ in them stay apart.
     *
     * @param storedKinds the {@link IdKinds} that the design stores
     */
    public Bits canonicalEncodingKeepingIds(BitSet storedKinds, HiddenState hidden) {
        kindsStoredByDesign = storedKinds;
        return canonicalEncoding(hidden);
    }

    private boolean isSortedByHash(int[] mms) {
        for (int i = 1; i < mms.length; i++) {
            if (mmHashes[mms[i]] < mmHashes[mms[i - 1]]) {
                return false;
            }
        }
        return true;
    }

    private void tryEachFrameAndSlotPermutation() {
        for (int[] frames : framePermutations) {
            renumbering.setPermutation(IdKinds.PAGE, frames);
            for (int[] slots : slotPermutations) {
                renumbering.setPermutation(IdKinds.SLOT, slots);
                encodeAndKeepIfSmallest();
            }
        }
    }

    private void encodeAndKeepIfSmallest() {
        currentEncoding.clear();
        sections.copyRenumbered(renumbering, currentEncoding);
        appendOldIdsStoredByDesign();
        boolean isFirstEncoding = smallestEncoding.words() == 0;
        if (isFirstEncoding || currentEncoding.sortsBefore(smallestEncoding)) {
            // Swapping the two buffers saves a copy.
            Bits freeBuffer = smallestEncoding;
            smallestEncoding = currentEncoding;
            currentEncoding = freeBuffer;
        }
    }

    private void appendOldIdsStoredByDesign() {
        for (int kind = kindsStoredByDesign.nextSetBit(0); kind >= 0; kind = kindsStoredByDesign.nextSetBit(kind + 1)) {
            for (int oldId : renumbering.oldIds(kind)) {
                currentEncoding.put(oldId, Short.SIZE);
            }
        }
    }
}
