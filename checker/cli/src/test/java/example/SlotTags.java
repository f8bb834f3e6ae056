package example;

import dev.pagetwin.impl.arch.mte.Mte;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Keeps the tags of a swapped-out page by its slot, until the slot is free. */
public class SlotTags extends Mte {
    private final TreeMap<Integer, byte[]> savedTags = new TreeMap<>();

    @Override
    public boolean prepareToSwap(int pfn, int slot) {
        if (!env().tagged(pfn)) {
            return true;
        }
        byte[] tags = env().allocateTagStorage();
        if (tags == null) {
            return false;
        }
        env().readTags(pfn, tags);
        free(savedTags.put(slot, tags));
        return true;
    }

    /** Frees the buffer of saved tags, if there is one. */
    protected void free(byte[] tags) {
        if (tags != null) {
            env().freeTagStorage(tags);
        }
    }

    @Override
    public void swapRestore(int slot, int pfn) {
        byte[] tags = savedTags.get(slot);
        if (tags != null && env().tryTagLock(pfn)) {
            env().writeTags(pfn, tags);
            env().setTagged(pfn);
        }
    }

    @Override
    public void swapInvalidatePage(int slot) {
        free(savedTags.remove(slot));
    }

    @Override
    public void swapInvalidateArea(int type) {
        int first = env().geometry().firstSlot(type);
        for (int slot = first; slot < first + env().geometry().slotsPerDevice(); slot++) {
            free(savedTags.remove(slot));
        }
    }

    @Override
    public boolean expectedTags(int mm, int va, int slot, byte[] out) {
        byte[] tags = savedTags.get(slot);
        for (int g = 0; tags != null && g < out.length; g++) {
            out[g] = (byte) (tags[g / 2] >> 4 * (g % 2) & 15);
        }
        return tags != null;
    }

    @Override
    public void leakedTags(Consumer<String> report) {
        savedTags.keySet().stream()
                .filter(slot -> env().slotFree(slot))
                .forEach(slot -> report.accept("saved tags of slot s" + slot + ", which is free"));
    }

    @Override
    public boolean canSave() {
        return true;
    }

    @Override
    public long[] save() {
        int width = 1 + env().geometry().tagBytes();
        long[] saved = new long[savedTags.size() * width];
        int at = 0;
        for (var entry : savedTags.entrySet()) {
            saved[at] = entry.getKey();
            for (int i = 1; i < width; i++) {
                saved[at + i] = entry.getValue()[i - 1];
            }
            at += width;
        }
        return saved;
    }

    @Override
    public void load(long[] saved) {
        int width = 1 + env().geometry().tagBytes();
        savedTags.clear();
        for (int at = 0; at < saved.length; at += width) {
            byte[] tags = env().allocateTagStorage();
            for (int i = 1; i < width; i++) {
                tags[i - 1] = (byte) saved[at + i];
            }
            savedTags.put((int) saved[at], tags);
        }
    }
}
