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
 * <ol>
 *   <li>The address spaces are sorted by a hash of their contents. If some hashes are equal, several orders are sorted,
 *       and steps 2 and 3 run for each of them.
 *   <li>{@link FrameAndSlotNumbering} numbers the frames and slots.
 *   <li>The state is encoded with the new ids. The lexicographically smallest of these encodings is the canonical one.
 * </ol>
 *
 * <p>With large folios, several swap devices or dynamic tag storage, a frame or slot cannot take just any number. For
 * example, the frames of a folio must stay adjacent. Step 2 then tries each valid permutation instead, as listed by
 * {@link FolioPermutations}. Virtual addresses and file offsets are never renumbered, because the kernel walks a range
 * in ascending order.
 */
public final class Canonicalizer {
    private final StateSections sections;
    private final Renumbering renumbering;
    private final FrameAndSlotNumbering frameAndSlotNumbering;
    private final int[][] mmPermutations;

    /** Whether step 2 tries all permutations in the two lists below. If false, the lists are empty. */
    private final boolean triesAllPermutations;

    private final List<int[]> framePermutations;
    private final List<int[]> slotPermutations;

    /** For each address space of the current state, the hash of its contents. */
    private final long[] mmHashes;

    /** The kinds of id that were passed to {@link #canonicalEncodingKeepingIds}. Empty by default. */
    private BitSet kindsStoredByDesign = new BitSet();

    private Bits smallestEncoding = new Bits();
    private Bits currentEncoding = new Bits();

    /** @param state the buffer into which {@link MachineEncoder} writes each state that is to be renumbered */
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
     * The canonical encoding of the state that is now in the constructor's buffer. The next call overwrites the result.
     *
     * @param hidden state that only the implementation has, such as the tags in free frames. It is included in the
     *     encoding. Null in a search of the specification alone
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
     * Like {@link #canonicalEncoding}, but states that differ in certain kinds of id get different encodings. A
     * <em>design</em>, the user's own code for saving tags, may need this. If it stores PFNs, say, in its own data
     * structures, this class cannot renumber them there. So the original ids of that kind are appended to the encoding.
     *
     * @param storedKinds the {@link IdKinds} that the design stores
     */
    public Bits canonicalEncodingKeepingIds(BitSet storedKinds, HiddenState hidden) {
        kindsStoredByDesign = storedKinds;
        return canonicalEncoding(hidden);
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
