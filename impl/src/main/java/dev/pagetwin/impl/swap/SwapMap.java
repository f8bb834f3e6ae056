package dev.pagetwin.impl.swap;

import dev.pagetwin.impl.FreeListener;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.Threshold;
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
 * if that byte is 0. {@code SWAP_HAS_CACHE} is set for one of three reasons:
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

    private static final int HAS_CACHE = 0x40;
    private static final SwapDeviceState[] DEVICE_STATES = SwapDeviceState.values();

    private final byte[] map;

    /** 1 if the slot is in the swap slot cache, and 0 if not. Bytes, so that a snapshot can copy the array. */
    private final byte[] inSlotCache;

    /** The data on the device in each slot. The model reduces the content of a page to one number from 0 to 15. */
    private final byte[] data;

    private final @PfnNo int[] cache;

    private final Geometry geometry;

    private final byte[] deviceStates;

    private final int[] slotCacheCounts;

    private final int[] usedCounts;

    /** {@code COUNT_CONTINUED}: the count is at least this, and the rest is in {@link #continuations}. */
    private final int continued;

    private final IntIntHashMap continuations = new IntIntHashMap(0);

    private @Nullable FreeListener freeListener;

    public SwapMap(Geometry geometry) {
        this.geometry = geometry;
        continued = geometry.thresholds().of(Threshold.SWAP_COUNT);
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

    public SwapDeviceState deviceStateOf(@SlotNo int slot) {
        return deviceState(geometry.swapDeviceOf(slot));
    }

    public boolean anyDeviceIs(SwapDeviceState state) {
        for (byte deviceState : deviceStates) {
            if (deviceState == state.ordinal()) {
                return true;
            }
        }
        return false;
    }

    public boolean inUse(int device) {
        return usedCounts[device] > 0;
    }

    public boolean full(int device) {
        return usedCounts[device] == geometry.slotsPerDevice();
    }

    public boolean anyInSlotCache(int device) {
        return slotCacheCounts[device] > 0;
    }

    // ---- swap entries

    public long entry(@SlotNo int slot, boolean exclusive) {
        return PteCodec.swap(geometry.swapDeviceOf(slot), geometry.offsetOnDevice(slot), exclusive);
    }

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

    public int count(@SlotNo int slot) {
        int count = map[slot] & COUNT_MASK;
        return count == continued ? count + continuations.get(slot) : count;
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
        if ((map[slot] & COUNT_MASK) == continued) {
            geometry.thresholds().reach(Threshold.SWAP_COUNT, /* isAbove= */ true);
            continuations.addToValue(slot, 1);
        } else {
            setMapByte(slot, map[slot] + 1);
        }
    }

    /** Returns false, changing nothing, if the count is 0. */
    public boolean decrementCount(@SlotNo int slot) {
        int count = count(slot);
        if (count == 0) {
            return false;
        }
        if (count <= continued) {
            setMapByte(slot, map[slot] - 1);
        } else if (continuations.addToValue(slot, -1) == 0) {
            continuations.removeKey(slot);
            geometry.thresholds().reach(Threshold.SWAP_COUNT, /* isAbove= */ false);
        }
        return true;
    }

    /** Sets {@code SWAP_HAS_CACHE} ({@code swapcache_prepare}), which allocates the slot if it is free. */
    public void setHasCache(@SlotNo int slot) {
        setMapByte(slot, map[slot] | HAS_CACHE);
    }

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

    private void setMapByte(@SlotNo int slot, int value) {
        boolean wasFree = map[slot] == 0;
        boolean becomesFree = value == 0;
        map[slot] = (byte) value;
        if (wasFree != becomesFree) {
            usedCounts[geometry.swapDeviceOf(slot)] += becomesFree ? -1 : 1;
        }
    }

    private void setSlotCacheByte(@SlotNo int slot, int value) {
        slotCacheCounts[geometry.swapDeviceOf(slot)] += value - inSlotCache[slot];
        inSlotCache[slot] = (byte) value;
    }

    // ---- swap cache and device

    public @PfnNo int cachedAt(@SlotNo int slot) {
        return cache[slot];
    }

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

    public int data(@SlotNo int slot) {
        return data[slot];
    }

    public void setData(@SlotNo int slot, int value) {
        data[slot] = (byte) value;
    }

    // ---- snapshots

    public void save(Snapshot.Writer out) {
        out.put(map);
        out.put(inSlotCache);
        out.put(data);
        out.put(cache);
        out.put(deviceStates);
        for (int slot = 0; slot < map.length; slot++) {
            if ((map[slot] & COUNT_MASK) == continued) {
                out.putInt(continuations.get(slot));
            }
        }
    }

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
            if ((map[slot] & COUNT_MASK) == continued) {
                continuations.put(slot, in.getInt());
            }
        }
        countNonZero(map, usedCounts);
        countNonZero(inSlotCache, slotCacheCounts);
    }

    private void countNonZero(byte[] bytes, int[] counted) {
        Arrays.fill(counted, 0);
        for (int slot = 0; slot < bytes.length; slot++) {
            if (bytes[slot] != 0) {
                counted[geometry.swapDeviceOf(Ids.slot(slot))]++;
            }
        }
    }

    // ---- representation invariant

    public String miscounted() {
        String problem = miscounted(map, usedCounts, "are not free");
        return problem.isEmpty() ? miscounted(inSlotCache, slotCacheCounts, "are in the swap slot cache") : problem;
    }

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
