package example;

import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.Sometimes;
import dev.pagetwin.impl.arch.Symmetric;
import dev.pagetwin.impl.arch.mte.Mte;
import dev.pagetwin.impl.page.NibbleTags;
import java.util.HashMap;
import java.util.Map;

/** A correct design: saves a page's tags by swap slot at writeback, and frees them with the slot. */
@Symmetric
public class BySlot extends Mte {
    private final Map<Integer, byte[]> saved = new HashMap<>();

    @Override
    public boolean prepareToSwap(int pfn, int slot) {
        if (!env().tagged(pfn)) return true;
        if (!env().allocTagBuffer()) return false;
        byte[] tags = new byte[env().geometry().tagBytes()];
        env().readTags(pfn, tags);
        saved.put(slot, tags);
        return true;
    }

    @Override
    public void swapRestore(int slot, int pfn) {
        // A page that never left the swap cache has newer tags, and the lock refuses it.
        if (saved.containsKey(slot) && env().tryTagLock(pfn)) {
            env().writeTags(pfn, saved.get(slot));
            env().setTagged(pfn);
        }
    }

    @Override
    public void swapInvalidatePage(int slot) {
        saved.remove(slot);
    }

    @Override
    public void swapInvalidateArea(int type) {}

    @Override
    public boolean expectedTags(int mm, int va, int slot, byte[] out) {
        if (saved.containsKey(slot)) NibbleTags.unpack(saved.get(slot), out);
        return saved.containsKey(slot);
    }

    @Always
    boolean freeSlotsHaveNoTags() {
        return saved.keySet().stream().noneMatch(env()::slotFree);
    }

    @Sometimes
    boolean savesTags() {
        return !saved.isEmpty();
    }
}
