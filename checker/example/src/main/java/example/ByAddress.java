package example;

import dev.pagetwin.impl.arch.Symmetric;
import dev.pagetwin.impl.arch.mte.Mte;
import java.util.TreeMap;

/** Saves a swapped-out page's tags by virtual address at unmap, and restores them on a fault. */
@Symmetric
public class ByAddress extends Mte {
    private final TreeMap<String, byte[]> saved = new TreeMap<>();

    @Override
    public boolean savesAtUnmap() {
        return true;
    }

    @Override
    public boolean unmapOne(int mm, int va, long oldPte, int pfn, int slot) {
        if (!env().tagged(pfn)) return true;
        if (!env().allocTagBuffer()) return false;
        byte[] tags = new byte[env().geometry().tagBytes()];
        env().readTags(pfn, tags);
        saved.put(mm + ":" + va, tags);
        return true;
    }

    @Override
    public void doSwapPage(int mm, int va, long newPte, int slot, int pfn) {
        byte[] tags = saved.remove(mm + ":" + va);
        if (tags != null) env().writeTags(pfn, tags);
    }

    @Override
    public boolean expectedTags(int mm, int va, int slot, byte[] out) {
        byte[] tags = saved.get(mm + ":" + va);
        for (int g = 0; tags != null && g < out.length; g++) out[g] = (byte) (tags[g / 2] >> 4 * (g % 2) & 15);
        return tags != null;
    }

    @Override
    public boolean prepareToSwap(int pfn, int slot) {
        return true;
    }

    @Override
    public void swapRestore(int slot, int pfn) {}

    @Override
    public void swapInvalidatePage(int slot) {}

    @Override
    public void swapInvalidateArea(int type) {
        saved.clear();
    }
}
