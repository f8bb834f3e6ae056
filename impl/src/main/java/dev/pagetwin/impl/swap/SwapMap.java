package dev.pagetwin.impl.swap;

import dev.pagetwin.impl.FreeListener;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.map.mutable.primitive.IntIntHashMap;

/**
 * The swap devices and their slots. Slots are numbered across all devices.
 *
 * <p>As in Linux, each slot has a {@code swap_map} byte with a 6-bit swap count and {@code SWAP_HAS_CACHE}, and is free
 * if that byte is 0. The swap count is the number of swap entries that refer to the slot. {@code SWAP_HAS_CACHE} is set
 * for one of three reasons:
 *
 * <ul>
 *   <li>The <em>swap cache</em> has a page for the slot.
 *   <li>A fault is reading the slot without using the swap cache. The fault has then <em>claimed</em> the slot.
 *   <li>The slot is in the <em>swap slot cache</em>. Despite the similar name, that holds no pages: it is a list of
 *       slots that are no longer used, and that wait to be freed.
 * </ul>
 *
 * <p>For example, these are the {@code swap_map} bytes of a slot while its page is swapped out and the process forks:
 *
 * <pre>
 * 0x00   free
 * 0x40   the page is in the swap cache, and still mapped
 * 0x41   a swap entry has replaced the PTE
 * 0x01   the page has left the swap cache
 * 0x02   fork has copied the swap entry
 * </pre>
 */
public final class SwapMap {
    private static final int COUNT_MASK = 0x3f;

    /** {@code COUNT_CONTINUED}: the count is at least this, and the rest is in {@link #continuations}. */
    private static final int CONTINUED = COUNT_MASK;

    private static final int HAS_CACHE = 0x40;
    private static final SwapDeviceState[] DEVICE_STATES = SwapDeviceState.values();

    /** The {@code swap_map} byte of each slot. */
    private final byte[] map;

    /** For each slot, 1 if it is in the swap slot cache and 0 if not. Bytes, so that a snapshot can copy the array. */
    private final byte[] inSlotCache;

    /** The data on the device in each slot. The model reduces the content of a page to one number from 0 to 15. */
    private final byte[] data;

    /** The swap cache: the page of each slot, or {@link Ids#NO_PFN}. */
    private final @PfnNo int[] cache;

    /** The numbers of devices and slots, and the device to which each slot belongs. */
    private final Geometry geometry;

    /** The ordinal of each device's {@link SwapDeviceState}. */
    private final byte[] deviceStates;

    /** How many slots of each swap device are in the swap slot cache. */
    private final int[] slotCacheCounts;

    /** How many slots of each swap device are not free. */
    private final int[] usedCounts;

    private final IntIntHashMap continuations = new IntIntHashMap(0);

    private @Nullable FreeListener freeListener;

    public SwapMap(Geometry geometry) {
        this.geometry = geometry;
        deviceStates = new byte[geometry.devices()];
        slotCacheCounts = new int[geometry.devices()];
        Arrays.fill(deviceStates, (byte) SwapDeviceState.ON.ordinal());
        usedCounts = new int[geometry.devices()];
        int slots = geometry.slots();
        map = new byte[slots];
        inSlotCache = new byte[slots];
        data = new byte[slots];
        cache = new @PfnNo int[slots];
        Arrays.fill(cache, Ids.NO_PFN);
    }

    public void setFreeListener(FreeListener value) {
        freeListener = value;
    }

    // ---- the swap devices

    public SwapDeviceState deviceState(int device) {
        return DEVICE_STATES[deviceStates[device]];
    }

    public void setDeviceState(int device, SwapDeviceState value) {
        deviceStates[device] = (byte) value.ordinal();
    }

    /** The state of the slot's swap device. */
    public SwapDeviceState deviceStateOf(@SlotNo int slot) {
        return deviceState(geometry.swapDeviceOf(slot));
    }

    /** Whether any swap device is in this state. */
    public boolean anyDeviceIs(SwapDeviceState state) {
        for (byte deviceState : deviceStates) {
            if (deviceState == state.ordinal()) {
                return true;
            }
        }
        return false;
    }

    /** Whether some slot of a swap device is not free. */
    public boolean inUse(int device) {
        return usedCounts[device] > 0;
    }

    /** Whether no slot of a swap device is free. */
    public boolean full(int device) {
        return usedCounts[device] == geometry.slotsPerDevice();
    }

    /** Whether some slot of a swap device is in the swap slot cache. */
    public boolean anyInSlotCache(int device) {
        return slotCacheCounts[device] > 0;
    }

    // ---- swap entries

    /** Builds the swap entry, as a PTE value, for a slot. {@code exclusive} records {@code PageAnonExclusive}. */
    public long entry(@SlotNo int slot, boolean exclusive) {
        return PteCodec.swap(geometry.swapDeviceOf(slot), geometry.offsetOnDevice(slot), exclusive);
    }

    /** The slot of a swap entry. */
    public @SlotNo int slot(long pte) {
        return geometry.slot(PteCodec.swapType(pte), PteCodec.swapOffset(pte));
    }

    // ---- one slot

    public SlotState state(@SlotNo int slot) {
        if (inSlotCache(slot)) {
            return SlotState.IN_SLOT_CACHE;
        }
        return isFree(slot) ? SlotState.FREE : SlotState.IN_USE;
    }

    public boolean isFree(@SlotNo int slot) {
        return map[slot] == 0;
    }

    public boolean inSlotCache(@SlotNo int slot) {
        return inSlotCache[slot] != 0;
    }

    /** The slot's swap count. */
    public int count(@SlotNo int slot) {
        int count = map[slot] & COUNT_MASK;
        return count == CONTINUED ? count + continuations.get(slot) : count;
    }

    public boolean hasCache(@SlotNo int slot) {
        return (map[slot] & HAS_CACHE) != 0;
    }

    /** Whether a fault that bypasses the swap cache holds {@code SWAP_HAS_CACHE} on the slot. */
    public boolean claimed(@SlotNo int slot) {
        return hasCache(slot) && cache[slot] == Ids.NO_PFN && !inSlotCache(slot);
    }

    /** {@code swap_duplicate}: increments the swap count. */
    public void duplicate(@SlotNo int slot) {
        if ((map[slot] & COUNT_MASK) == CONTINUED) {
            continuations.addToValue(slot, 1);
        } else {
            setMapByte(slot, map[slot] + 1);
        }
    }

    /** Decrements the swap count. Returns false, changing nothing, at 0. */
    public boolean decrementCount(@SlotNo int slot) {
        int count = count(slot);
        if (count == 0) {
            return false;
        }
        if (count <= CONTINUED) {
            setMapByte(slot, map[slot] - 1);
        } else if (continuations.addToValue(slot, -1) == 0) {
            continuations.removeKey(slot);
        }
        return true;
    }

    /** Sets {@code SWAP_HAS_CACHE} ({@code swapcache_prepare}), which allocates the slot if it is free. */
    public void setHasCache(@SlotNo int slot) {
        setMapByte(slot, map[slot] | HAS_CACHE);
    }

    /** Clears {@code SWAP_HAS_CACHE}. */
    public void clearHasCache(@SlotNo int slot) {
        setMapByte(slot, map[slot] & ~HAS_CACHE);
    }

    /**
     * Puts an unused slot in the swap slot cache. Nobody can read the slot's data any more, so it is zeroed. Otherwise
     * pagetwin's search would visit many states that differ only in that dead data.
     */
    public void setInSlotCache(@SlotNo int slot) {
        setMapByte(slot, HAS_CACHE);
        setSlotCacheByte(slot, 1);
        data[slot] = 0;
    }

    /** Frees the slot and discards its data ({@code swap_slot_free_notify}). */
    public void setFree(@SlotNo int slot) {
        setMapByte(slot, 0);
        setSlotCacheByte(slot, 0);
        data[slot] = 0;
        if (freeListener != null) {
            freeListener.slotFreed(slot);
        }
    }

    /**
     * Writes the slot's {@code swap_map} byte, and adjusts {@link #usedCounts} if the slot becomes free or stops being
     * free.
     */
    private void setMapByte(@SlotNo int slot, int value) {
        boolean wasFree = map[slot] == 0;
        boolean becomesFree = value == 0;
        map[slot] = (byte) value;
        if (wasFree != becomesFree) {
            usedCounts[geometry.swapDeviceOf(slot)] += becomesFree ? -1 : 1;
        }
    }

    /** Sets a slot's byte in {@link #inSlotCache} to 0 or 1, and updates its device's counter. */
    private void setSlotCacheByte(@SlotNo int slot, int value) {
        slotCacheCounts[geometry.swapDeviceOf(slot)] += value - inSlotCache[slot];
        inSlotCache[slot] = (byte) value;
    }

    // ---- swap cache and device

    /** The page that the swap cache has for the slot, or {@link Ids#NO_PFN}. */
    public @PfnNo int cachedAt(@SlotNo int slot) {
        return cache[slot];
    }

    /** Makes {@code pfn} the slot's page in the swap cache, and sets {@code SWAP_HAS_CACHE}. */
    public void insertCache(@SlotNo int slot, @PfnNo int pfn) {
        cache[slot] = pfn;
        setHasCache(slot);
    }

    /**
     * Takes the page out of the swap cache, and clears {@code SWAP_HAS_CACHE}. If the swap cache has a different page
     * for the slot, that page stays.
     */
    public void deleteCache(@SlotNo int slot, @PfnNo int pfn) {
        if (cache[slot] == pfn) {
            cache[slot] = Ids.NO_PFN;
        }
        clearHasCache(slot);
    }

    /** The slot's data on the swap device, 0 to 15. */
    public int data(@SlotNo int slot) {
        return data[slot];
    }

    public void setData(@SlotNo int slot, int value) {
        data[slot] = (byte) value;
    }

    // ---- bulk operations
    // For speed, a caller changes many slots with an "Uncounted" method, which leaves the per-device counters alone.
    // The caller then updates the counters once for all those slots.

    /**
     * Whether a single swap entry is the slot's only user: the swap count is 1, and {@code SWAP_HAS_CACHE} is clear.
     */
    public boolean hasOnlyOneSwapEntry(@SlotNo int slot) {
        return map[slot] == 1;
    }

    /** Gives a free slot data and swap count 1. The caller must account for it with {@link #accountForAllocated}. */
    public void allocateUncounted(@SlotNo int slot, int value) {
        map[slot] = 1;
        data[slot] = (byte) value;
    }

    /** Accounts for {@code count} calls of {@link #allocateUncounted} on a swap device. */
    public void accountForAllocated(int device, int count) {
        usedCounts[device] += count;
    }

    /**
     * Frees a slot for which {@link #hasOnlyOneSwapEntry} is true. If {@code toSlotCache}, the slot goes to the swap
     * slot cache instead of becoming free. The caller must account for it with {@link #accountForFreed}.
     */
    public void freeUncounted(@SlotNo int slot, boolean toSlotCache) {
        map[slot] = (byte) (toSlotCache ? HAS_CACHE : 0);
        data[slot] = 0;
        if (toSlotCache) {
            inSlotCache[slot] = 1;
        }
    }

    /** Accounts for {@code count} calls of {@link #freeUncounted} on a swap device. */
    public void accountForFreed(int device, int count, boolean toSlotCache) {
        if (toSlotCache) {
            // A slot in the swap slot cache is not free yet, so it still counts as used.
            slotCacheCounts[device] += count;
        } else {
            usedCounts[device] -= count;
        }
    }

    // ---- snapshots

    /** Writes the state to a snapshot, from which {@link #load} restores it. The per-device counters are left out. */
    public void save(Snapshot.Writer out) {
        out.put(map);
        out.put(inSlotCache);
        out.put(data);
        out.put(cache);
        out.put(deviceStates);
        for (int slot = 0; slot < map.length; slot++) {
            if ((map[slot] & COUNT_MASK) == CONTINUED) {
                out.putInt(continuations.get(slot));
            }
        }
    }

    /** Restores what {@link #save} has written, and recomputes the per-device counters. */
    public void load(Snapshot.Reader in) {
        in.get(map);
        in.get(inSlotCache);
        in.get(data);
        in.get(cache);
        in.get(deviceStates);
        if (continuations.notEmpty()) {
            continuations.clear();
        }
        for (int slot = 0; slot < map.length; slot++) {
            if ((map[slot] & COUNT_MASK) == CONTINUED) {
                continuations.put(slot, in.getInt());
            }
        }
        countNonZero(map, usedCounts);
        countNonZero(inSlotCache, slotCacheCounts);
    }

    /** Sets {@code counted}, for each swap device, to the number of its slots whose byte is not 0. */
    private void countNonZero(byte[] bytes, int[] counted) {
        Arrays.fill(counted, 0);
        for (int slot = 0; slot < bytes.length; slot++) {
            if (bytes[slot] != 0) {
                counted[geometry.swapDeviceOf(Ids.slot(slot))]++;
            }
        }
    }

    // ---- representation invariant

    /**
     * Recounts the slots. Describes a per-device counter that is wrong, or returns an empty string if all are right.
     */
    public String miscounted() {
        String problem = miscounted(map, usedCounts, "are not free");
        return problem.isEmpty() ? miscounted(inSlotCache, slotCacheCounts, "are in the swap slot cache") : problem;
    }

    /**
     * Compares each device's entry of {@code counts} with the number of its slots whose entry in {@code bytes} is not
     * 0. {@code label} says in the message what is being counted.
     */
    private String miscounted(byte[] bytes, int[] counts, String label) {
        int[] counted = new int[counts.length];
        countNonZero(bytes, counted);
        for (int device = 0; device < counts.length; device++) {
            if (counts[device] != counted[device]) {
                return "swap device " + device + ": counts " + counts[device] + " slots that " + label + ", has "
                        + counted[device];
            }
        }
        return "";
    }
}
