package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.twin.state.HiddenState;
import dev.pagetwin.spec.Bounds;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Symmetry reduction: computes one canonical encoding for all states that differ only in the numbering of address
 * spaces, page frames and swap slots. The result encodes a renumbered state, so inequivalent states never share it.
 *
 * <p>Address spaces are sorted by their contents, ignoring ids; on a tie, all orders are tried and the smallest
 * encoding wins. Frames and slots are numbered by first reference from PTEs, in-progress calls and the page cache. Next
 * come those linked to them through the swap cache or a migration, then unreferenced ones sorted by contents. A tie
 * there means equal contents and an equal encoding. Addresses and file offsets are not renumbered, because ranges are
 * walked in order.
 *
 * <p>With large folios, several swap devices or dynamic tag storage, all {@link FolioPermutations} are tried instead.
 */
final class Canonicalizer {
    private static final int NONE = -1;

    private final Bounds bounds;

    private final int[][] orders;
    private final boolean inGroups;
    private final List<int[]> frameOrders;
    private final List<int[]> slotOrders;

    /** The map from old to new numbers for each kind of id, and its inverse. */
    private final int[][] names;

    private final int[][] named;
    private final int[] next = new int[IdKinds.SLOT + 1];

    /** Maps every id to 0, for comparisons that ignore ids. */
    private final int[][] zeroIds;

    /**
     * Section indices in the encoding: one section per address space, frame and swap slot, then one for the file and
     * the devices.
     */
    private final int file;

    private final int folios;

    private final int slots;

    private final long[] signatures;
    private final int[] slotOf;
    private final int[] pairOf;
    private final long[] contents;
    private final Bits scratch = new Bits();
    private final AnnotatedBits state;
    private @Nullable HiddenState hiddenState;
    private BitSet kept = new BitSet();
    private Bits best = new Bits();
    private Bits trial = new Bits();

    /** @param state the buffer that {@link MachineEncoder} writes to */
    Canonicalizer(Bounds b, AnnotatedBits state) {
        this.bounds = b;
        this.state = state;
        this.orders = Permutations.all(b.mms()).toArray(int[][]::new);
        this.inGroups = b.order() > 0 || b.devices() > 1 || !b.regions().isEmpty();
        this.frameOrders = inGroups ? FolioPermutations.frames(b) : List.of();
        this.slotOrders = inGroups ? FolioPermutations.slots(b) : List.of();
        this.names = new int[][] {{}, new int[b.pages()], new int[b.slots()]};
        this.named = new int[][] {{}, new int[b.pages()], new int[b.slots()]};
        this.zeroIds = new int[][] {new int[b.mms()], new int[b.pages()], new int[b.slots()]};
        this.folios = b.mms();
        this.slots = folios + b.pages();
        this.file = slots + b.slots();
        this.signatures = new long[b.mms()];
        this.slotOf = new int[b.pages()];
        this.pairOf = new int[b.pages()];
        this.contents = new long[Math.max(b.pages(), b.slots())];
    }

    /**
     * The canonical encoding of the state that was encoded last, valid until the next call.
     *
     * @param beyond implementation state that the specification lacks, or null for the specification alone
     */
    Bits code(@Nullable HiddenState beyond) {

        hiddenState = beyond;
        lead();
        signature();
        best.clear();
        for (int[] order : orders) {
            if (isAscending(order)) {
                named[IdKinds.MM] = order;
                names[IdKinds.MM] = Permutations.inverse(order);
                if (inGroups) {
                    groups();
                } else {
                    name(order);
                    put();
                }
            }
        }
        return best;
    }

    /**
     * Like {@link #code}, but states share a code only if their ids of some kinds need no renumbering.
     *
     * @param kinds the {@link IdKinds} that keep their numbers
     */
    Bits codeKeeping(BitSet kinds, HiddenState beyond) {
        kept = kinds;
        return code(beyond);
    }

    /** Finds each folio's swap slot and migration partner. */
    private void lead() {
        Arrays.fill(slotOf, NONE);
        Arrays.fill(pairOf, NONE);
        for (int f = 0; f < slotOf.length; f++) {
            for (int i = state.first(folios + f); i < state.first(folios + f + 1); i++) {
                if (state.kind(i) == IdKinds.SLOT) {
                    slotOf[f] = state.id(i);
                } else if (state.kind(i) == IdKinds.PAGE) {
                    pairOf[f] = state.id(i);
                    pairOf[state.id(i)] = f;
                }
            }
        }
    }

    private void signature() {
        for (int mm = 0; mm < signatures.length; mm++) {
            scratch.clear();
            state.copy(mm, zeroIds, scratch);
            signatures[mm] = scratch.hash();
        }
    }

    /** Whether this order sorts the address spaces by content hash. */
    private boolean isAscending(int[] order) {
        for (int i = 1; i < order.length; i++) {
            if (signatures[order[i]] < signatures[order[i - 1]]) {
                return false;
            }
        }
        return true;
    }

    private void groups() {
        for (int[] frames : frameOrders) {
            named[IdKinds.PAGE] = frames;
            names[IdKinds.PAGE] = Permutations.inverse(frames);
            for (int[] places : slotOrders) {
                named[IdKinds.SLOT] = places;
                names[IdKinds.SLOT] = Permutations.inverse(places);
                put();
            }
        }
    }

    // ---- encoding under the current numbering

    private void put() {
        trial.clear();
        put(IdKinds.MM, 0);
        put(IdKinds.PAGE, folios);
        put(IdKinds.SLOT, slots);
        state.copy(file, names, trial);
        if (hiddenState != null) {
            put(hiddenState);
        }
        for (int kind = kept.nextSetBit(0); kind >= 0; kind = kept.nextSetBit(kind + 1)) {
            for (int id : named[kind]) {
                trial.put(id, Short.SIZE);
            }
        }
        if (best.words() == 0 || trial.before(best)) {
            Bits done = trial;
            trial = best;
            best = done;
        }
    }

    /** Appends the sections of one kind in their new order. */
    private void put(int kind, int first) {
        for (int id : named[kind]) {
            state.copy(first + id, names, trial);
        }
    }

    private void put(HiddenState beyond) {
        for (int frame : named[IdKinds.PAGE]) {
            putTags(beyond, frame, trial);
        }
        for (int slot : named[IdKinds.SLOT]) {
            putSlot(beyond, slot, trial);
        }
    }

    private void putTags(HiddenState beyond, int frame, Bits out) {
        for (int granule = 0; granule < bounds.granules(); granule++) {
            out.put(beyond.tag(frame, granule), 4);
        }
        out.put(beyond.dirtyLines(frame), 2);
    }

    private void putSlot(HiddenState beyond, int slot, Bits out) {
        out.put(beyond.data(slot), 4);
        out.put(beyond.kept(slot) ? 1 : 0, 1);
        for (int granule = 0; beyond.kept(slot) && granule < bounds.granules(); granule++) {
            out.put(beyond.savedTag(slot, granule), 4);
        }
    }

    // ---- numbering

    private void name(int[] order) {
        for (int kind = IdKinds.PAGE; kind <= IdKinds.SLOT; kind++) {
            Arrays.fill(names[kind], NONE);
            next[kind] = 0;
        }
        for (int mm : order) {
            numberIdsIn(mm);
        }
        numberIdsIn(file);
        follow();
        while (next[IdKinds.PAGE] < names[IdKinds.PAGE].length) {
            name(IdKinds.PAGE, least(IdKinds.PAGE));
            follow();
        }
        while (next[IdKinds.SLOT] < names[IdKinds.SLOT].length) {
            name(IdKinds.SLOT, least(IdKinds.SLOT));
        }
    }

    private void numberIdsIn(int part) {
        for (int i = state.first(part); i < state.first(part + 1); i++) {
            if (state.kind(i) != IdKinds.MM) {
                name(state.kind(i), state.id(i));
            }
        }
    }

    private void name(int kind, int id) {
        if (names[kind][id] == NONE) {
            int name = next[kind]++;
            names[kind][id] = name;
            named[kind][name] = id;
        }
    }

    /** Numbers the frames and slots reachable from those already numbered. */
    private void follow() {
        int frame = 0;
        int slot = 0;
        while (frame < next[IdKinds.PAGE] || slot < next[IdKinds.SLOT]) {
            if (frame < next[IdKinds.PAGE]) {
                numberNeighboursOf(named[IdKinds.PAGE][frame++]);
            } else {
                int oldSlot = named[IdKinds.SLOT][slot++];
                for (int f = 0; f < slotOf.length; f++) {
                    if (slotOf[f] == oldSlot) {
                        name(IdKinds.PAGE, f);
                    }
                }
            }
        }
    }

    private void numberNeighboursOf(int frame) {
        if (slotOf[frame] != NONE) {
            name(IdKinds.SLOT, slotOf[frame]);
        }
        if (pairOf[frame] != NONE) {
            name(IdKinds.PAGE, pairOf[frame]);
        }
    }

    /** The unnumbered id with the smallest content hash. */
    private int least(int kind) {
        int[] given = names[kind];
        boolean alone = next[kind] == given.length - 1;
        int min = NONE;
        for (int i = 0; i < given.length; i++) {
            if (given[i] == NONE) {
                if (alone) {
                    contents[i] = 0;
                } else if (kind == IdKinds.PAGE) {
                    contents[i] = frame(i);
                } else {
                    contents[i] = slot(i);
                }
                if (min == NONE || contents[i] < contents[min]) {
                    min = i;
                }
            }
        }
        return min;
    }

    private long frame(int index) {
        long hash = alone(index);
        return pairOf[index] == NONE ? hash : 31 * hash + alone(pairOf[index]);
    }

    private long alone(int index) {
        scratch.clear();
        state.copy(folios + index, zeroIds, scratch);

        if (hiddenState != null) {
            putTags(hiddenState, index, scratch);
        }
        long hash = scratch.hash();
        return slotOf[index] == NONE ? hash : 31 * hash + slot(slotOf[index]);
    }

    private long slot(int index) {
        scratch.clear();
        state.copy(slots + index, zeroIds, scratch);
        if (hiddenState != null) {
            putSlot(hiddenState, index, scratch);
        }
        return scratch.hash();
    }
}
