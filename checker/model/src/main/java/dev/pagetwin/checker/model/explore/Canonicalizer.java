package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.twin.state.HiddenState;
import dev.pagetwin.spec.Bounds;
import java.util.Arrays;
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
 *   <li>Address spaces are sorted by a hash of their contents, with all ids taken as 0. Address spaces with equal
 *       hashes are tried in every sequence, and the smallest encoding wins.
 *   <li>Frames and slots are numbered in the order in which PTEs, calls in progress and the page cache first refer to
 *       them.
 *   <li>Next come the frames and slots that are linked to an already numbered frame or slot through the swap cache or a
 *       migration.
 *   <li>The rest are numbered by a hash of their contents. Equal hashes mean equal contents, so either order gives the
 *       same encoding.
 * </ol>
 *
 * <p>With large folios, several swap devices or dynamic tag storage, a frame or slot cannot take just any number. For
 * example, the frames of a folio must stay adjacent. Steps 2 to 4 are then replaced by trying each valid renumbering,
 * as listed by {@link FolioPermutations}. Addresses and file offsets are never renumbered, because ranges are walked in
 * order.
 *
 * <p>The state is not decoded. Its encoding has one <em>section</em> for each address space, frame and slot, and one
 * for the shmem file. {@link AnnotatedBits} copies a section, and replaces the ids in it. It also keeps a list of all
 * places in the encoding that hold an id. Entry {@code i} of that list refers to the id {@code state.id(i)}, whose
 * <em>kind</em> is {@code state.kind(i)}. The kinds are the array indexes {@code IdKinds.MM} (address space),
 * {@code IdKinds.PAGE} (frame) and {@code IdKinds.SLOT}.
 *
 * <p>An <em>order</em> is here a permutation, not the size of a folio. It is an array that gives the old id for each
 * new id. For example, {@code {1, 0}} swaps two address spaces.
 */
final class Canonicalizer {
    private static final int NONE = -1;

    /** The width of a tag or a data value in the encoding. */
    private static final int VALUE_BITS = 4;

    /** The width of {@link HiddenState#dirtyLines}, which records the dirty CPU cache lines of a tag storage frame. */
    private static final int DIRTY_LINES_BITS = 2;

    private final Bounds bounds;

    /** All permutations of the address spaces. */
    private final int[][] mmOrders;

    /** Whether frames and slots take their numbers from {@link #frameOrders} and {@link #slotOrders}. */
    private final boolean triesAllPermutations;

    /** The valid orders of the frames. Empty unless {@link #triesAllPermutations}. */
    private final List<int[]> frameOrders;

    /** The valid orders of the slots. Empty unless {@link #triesAllPermutations}. */
    private final List<int[]> slotOrders;

    /** The current numbering: {@code newIds[kind][oldId]}, for each of the {@link IdKinds}. */
    private final int[][] newIds;

    /** The inverse of {@link #newIds}: {@code oldIds[kind][newId]}. */
    private final int[][] oldIds;

    /** For each kind of id, the lowest new number that is not yet assigned. */
    private final int[] nextNewId = new int[IdKinds.SLOT + 1];

    /** Maps every id to 0, for comparisons that ignore ids. */
    private final int[][] zeroIds;

    // The sections are numbered in this sequence: address spaces, frames, slots, and the file. So the id of an address
    // space is also the number of its section.
    private final int firstFrameSection;
    private final int firstSlotSection;
    private final int fileSection;

    /** For each address space, the hash of its section with all ids taken as 0. */
    private final long[] mmHashes;

    /** For each frame, its slot in the swap cache, or {@link #NONE}. */
    private final int[] slotOfFrame;

    /** For each frame, the frame that it migrates to or from, or {@link #NONE}. */
    private final int[] migrationPartnerOf;

    /** The buffer in which a section is copied to be hashed. */
    private final Bits scratch = new Bits();

    /** The encoding of the state to be renumbered. */
    private final AnnotatedBits state;

    /**
     * Data that the implementation has and the specification lacks, such as the tags in free frames; null in a search
     * of the specification alone.
     */
    private @Nullable HiddenState hiddenState;

    /** The {@link IdKinds} whose original numbers are appended to the encoding; see {@link #codeKeeping}. */
    private BitSet keptKinds = new BitSet();

    /** The smallest encoding so far. */
    private Bits best = new Bits();

    /** The encoding under the current numbering. Swaps places with {@link #best} if it is smaller. */
    private Bits candidate = new Bits();

    /** @param state the buffer that {@link MachineEncoder} writes to */
    Canonicalizer(Bounds bounds, AnnotatedBits state) {
        this.bounds = bounds;
        this.state = state;
        this.mmOrders = Permutations.all(bounds.mms()).toArray(int[][]::new);
        boolean hasLargeFolios = bounds.order() > 0;
        boolean hasTagStorageRegions = !bounds.regions().isEmpty();
        this.triesAllPermutations = hasLargeFolios || bounds.devices() > 1 || hasTagStorageRegions;
        this.frameOrders = triesAllPermutations ? FolioPermutations.frames(bounds) : List.of();
        this.slotOrders = triesAllPermutations ? FolioPermutations.slots(bounds) : List.of();
        // The rows are indexed by IdKinds. The row for address spaces is set for each order that is tried.
        this.newIds = new int[][] {{}, new int[bounds.pages()], new int[bounds.slots()]};
        this.oldIds = new int[][] {{}, new int[bounds.pages()], new int[bounds.slots()]};
        this.zeroIds = new int[][] {new int[bounds.mms()], new int[bounds.pages()], new int[bounds.slots()]};
        this.firstFrameSection = bounds.mms();
        this.firstSlotSection = firstFrameSection + bounds.pages();
        this.fileSection = firstSlotSection + bounds.slots();
        this.mmHashes = new long[bounds.mms()];
        this.slotOfFrame = new int[bounds.pages()];
        this.migrationPartnerOf = new int[bounds.pages()];
    }

    /**
     * The canonical encoding of the state that was encoded last, valid until the next call.
     *
     * @param hidden implementation state that the specification lacks, or null for the specification alone
     */
    Bits code(@Nullable HiddenState hidden) {
        hiddenState = hidden;
        findSlotsAndPartners();
        hashAddressSpaces();
        best.clear();
        for (int[] order : mmOrders) {
            if (isSortedByHash(order)) {
                oldIds[IdKinds.MM] = order;
                newIds[IdKinds.MM] = Permutations.inverse(order);
                if (triesAllPermutations) {
                    tryEachPermutation();
                } else {
                    numberFramesAndSlots(order);
                    tryNumbering();
                }
            }
        }
        return best;
    }

    /**
     * Like {@link #code}, for a design that stores some kinds of id in its own state, where they cannot be renumbered.
     * The original numbers of those kinds become part of the result, so that states that differ in them stay apart.
     *
     * @param kinds the {@link IdKinds} that the design stores
     */
    Bits codeKeeping(BitSet kinds, HiddenState hidden) {
        keptKinds = kinds;
        return code(hidden);
    }

    /**
     * Finds each frame's swap slot and migration partner. A slot id in the frame's section is its swap slot, and a
     * frame id there is its partner.
     */
    private void findSlotsAndPartners() {
        Arrays.fill(slotOfFrame, NONE);
        Arrays.fill(migrationPartnerOf, NONE);
        for (int pfn = 0; pfn < slotOfFrame.length; pfn++) {
            int section = firstFrameSection + pfn;
            for (int i = firstEntryOf(section); i < endOfEntriesOf(section); i++) {
                if (state.kind(i) == IdKinds.SLOT) {
                    slotOfFrame[pfn] = state.id(i);
                } else if (state.kind(i) == IdKinds.PAGE) {
                    migrationPartnerOf[pfn] = state.id(i);
                    migrationPartnerOf[state.id(i)] = pfn;
                }
            }
        }
    }

    /** The index of a section's first entry in the list of ids. */
    private int firstEntryOf(int section) {
        return state.first(section);
    }

    /** The index just after a section's last entry in the list of ids. */
    private int endOfEntriesOf(int section) {
        return state.first(section + 1);
    }

    /** Fills in {@link #mmHashes}. */
    private void hashAddressSpaces() {
        for (int mm = 0; mm < mmHashes.length; mm++) {
            scratch.clear();
            state.copy(mm, zeroIds, scratch);
            mmHashes[mm] = scratch.hash();
        }
    }

    /** Whether this order sorts the address spaces by content hash. */
    private boolean isSortedByHash(int[] order) {
        for (int i = 1; i < order.length; i++) {
            if (mmHashes[order[i]] < mmHashes[order[i - 1]]) {
                return false;
            }
        }
        return true;
    }

    /** Tries every valid order of the frames with every valid order of the slots. */
    private void tryEachPermutation() {
        for (int[] frames : frameOrders) {
            oldIds[IdKinds.PAGE] = frames;
            newIds[IdKinds.PAGE] = Permutations.inverse(frames);
            for (int[] slotOrder : slotOrders) {
                oldIds[IdKinds.SLOT] = slotOrder;
                newIds[IdKinds.SLOT] = Permutations.inverse(slotOrder);
                tryNumbering();
            }
        }
    }

    // ---- encoding under the current numbering

    /** Encodes the state under the current numbering, and keeps the result if it is the smallest so far. */
    private void tryNumbering() {
        candidate.clear();
        putSections(IdKinds.MM, /* firstSection= */ 0);
        putSections(IdKinds.PAGE, firstFrameSection);
        putSections(IdKinds.SLOT, firstSlotSection);
        state.copy(fileSection, newIds, candidate);
        if (hiddenState != null) {
            putHiddenState(hiddenState);
        }
        // Append the original numbers of the ids that the design stores; see codeKeeping().
        for (int kind = keptKinds.nextSetBit(0); kind >= 0; kind = keptKinds.nextSetBit(kind + 1)) {
            for (int id : oldIds[kind]) {
                candidate.put(id, Short.SIZE);
            }
        }
        boolean isFirstCandidate = best.words() == 0;
        // before() compares lexicographically. The two buffers are swapped, which saves a copy.
        if (isFirstCandidate || candidate.before(best)) {
            Bits smaller = candidate;
            candidate = best;
            best = smaller;
        }
    }

    /** Appends the sections of one kind to the candidate, in their new order and with the new ids in them. */
    private void putSections(int kind, int firstSection) {
        for (int id : oldIds[kind]) {
            state.copy(firstSection + id, newIds, candidate);
        }
    }

    /** Appends what only the implementation has, such as the tags in free frames, in the new order. */
    private void putHiddenState(HiddenState hidden) {
        for (int frame : oldIds[IdKinds.PAGE]) {
            putHiddenStateOfFrame(hidden, frame, candidate);
        }
        for (int slot : oldIds[IdKinds.SLOT]) {
            putHiddenStateOfSlot(hidden, slot, candidate);
        }
    }

    private void putHiddenStateOfFrame(HiddenState hidden, int frame, Bits out) {
        for (int granule = 0; granule < bounds.granules(); granule++) {
            out.put(hidden.tag(frame, granule), VALUE_BITS);
        }
        out.put(hidden.dirtyLines(frame), DIRTY_LINES_BITS);
    }

    private void putHiddenStateOfSlot(HiddenState hidden, int slot, Bits out) {
        out.put(hidden.data(slot), VALUE_BITS);
        boolean hasSavedTags = hidden.kept(slot);
        out.put(hasSavedTags ? 1 : 0, 1);
        for (int granule = 0; hasSavedTags && granule < bounds.granules(); granule++) {
            out.put(hidden.savedTag(slot, granule), VALUE_BITS);
        }
    }

    // ---- numbering

    /** Gives every frame and slot its new number, for this order of the address spaces. */
    private void numberFramesAndSlots(int[] order) {
        for (int kind = IdKinds.PAGE; kind <= IdKinds.SLOT; kind++) {
            Arrays.fill(newIds[kind], NONE);
            nextNewId[kind] = 0;
        }
        // Step 2 of the class comment: number what the address spaces and the page cache refer to.
        for (int mm : order) {
            numberIdsIn(mm);
        }
        numberIdsIn(fileSection);
        // Step 3: follow the links of the swap cache and of migrations.
        numberLinkedIds();
        // Step 4: number the remaining frames, and then the remaining slots, by their contents.
        while (hasUnnumbered(IdKinds.PAGE)) {
            assignNumber(IdKinds.PAGE, unnumberedWithSmallestHash(IdKinds.PAGE));
            numberLinkedIds();
        }
        while (hasUnnumbered(IdKinds.SLOT)) {
            assignNumber(IdKinds.SLOT, unnumberedWithSmallestHash(IdKinds.SLOT));
        }
    }

    private boolean hasUnnumbered(int kind) {
        return nextNewId[kind] < newIds[kind].length;
    }

    /** Numbers the frames and slots that a section refers to, in their order there. */
    private void numberIdsIn(int section) {
        for (int i = firstEntryOf(section); i < endOfEntriesOf(section); i++) {
            if (state.kind(i) != IdKinds.MM) {
                assignNumber(state.kind(i), state.id(i));
            }
        }
    }

    /** Gives an id the next new number of its kind, unless it has one. */
    private void assignNumber(int kind, int id) {
        if (newIds[kind][id] == NONE) {
            int newId = nextNewId[kind]++;
            newIds[kind][id] = newId;
            oldIds[kind][newId] = id;
        }
    }

    /** Numbers the frames and slots reachable from those already numbered. */
    private void numberLinkedIds() {
        // A breadth-first search with two queues, oldIds[PAGE] and oldIds[SLOT]. assignNumber() appends to a queue, and
        // these counters are the read positions.
        int visitedFrames = 0;
        int visitedSlots = 0;
        while (visitedFrames < nextNewId[IdKinds.PAGE] || visitedSlots < nextNewId[IdKinds.SLOT]) {
            if (visitedFrames < nextNewId[IdKinds.PAGE]) {
                numberSlotAndPartnerOf(oldIds[IdKinds.PAGE][visitedFrames++]);
            } else {
                numberFramesCachedAt(oldIds[IdKinds.SLOT][visitedSlots++]);
            }
        }
    }

    /** Numbers the frames that the swap cache holds for this slot. */
    private void numberFramesCachedAt(int slot) {
        for (int pfn = 0; pfn < slotOfFrame.length; pfn++) {
            if (slotOfFrame[pfn] == slot) {
                assignNumber(IdKinds.PAGE, pfn);
            }
        }
    }

    private void numberSlotAndPartnerOf(int frame) {
        if (slotOfFrame[frame] != NONE) {
            assignNumber(IdKinds.SLOT, slotOfFrame[frame]);
        }
        if (migrationPartnerOf[frame] != NONE) {
            assignNumber(IdKinds.PAGE, migrationPartnerOf[frame]);
        }
    }

    /** The unnumbered id with the smallest content hash. */
    private int unnumberedWithSmallestHash(int kind) {
        int[] assigned = newIds[kind];
        boolean isOnlyOneLeft = nextNewId[kind] == assigned.length - 1;
        int smallest = NONE;
        long smallestHash = 0;
        for (int id = 0; id < assigned.length; id++) {
            if (assigned[id] != NONE) {
                continue;
            }
            if (isOnlyOneLeft) {
                // There is no choice, so save the hashing.
                return id;
            }
            long hash = kind == IdKinds.PAGE ? hashOfFrameAndPartner(id) : hashOfSlot(id);
            if (smallest == NONE || hash < smallestHash) {
                smallest = id;
                smallestHash = hash;
            }
        }
        return smallest;
    }

    /** Hashes a frame together with its migration partner. All these hashes ignore ids. */
    private long hashOfFrameAndPartner(int id) {
        long hash = hashOfFrame(id);
        return migrationPartnerOf[id] == NONE ? hash : 31 * hash + hashOfFrame(migrationPartnerOf[id]);
    }

    /** Hashes the contents of a frame together with those of its swap slot. */
    private long hashOfFrame(int id) {
        scratch.clear();
        state.copy(firstFrameSection + id, zeroIds, scratch);

        if (hiddenState != null) {
            putHiddenStateOfFrame(hiddenState, id, scratch);
        }
        long hash = scratch.hash();
        return slotOfFrame[id] == NONE ? hash : 31 * hash + hashOfSlot(slotOfFrame[id]);
    }

    private long hashOfSlot(int id) {
        scratch.clear();
        state.copy(firstSlotSection + id, zeroIds, scratch);
        if (hiddenState != null) {
            putHiddenStateOfSlot(hiddenState, id, scratch);
        }
        return scratch.hash();
    }
}
