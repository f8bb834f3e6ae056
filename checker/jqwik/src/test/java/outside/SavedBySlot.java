package outside;

import dev.pagetwin.impl.arch.mte.Mte;
import dev.pagetwin.impl.page.NibbleTags;
import java.util.HashMap;
import java.util.Map;

/** Designs for the manager. The checker reads no class file of its own packages. */
public final class SavedBySlot {
    private SavedBySlot() {}

    public static class Correct extends Mte {
        final Map<Integer, byte[]> saved = new HashMap<>();

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            saved.remove(slot);
            if (env().tagged(pfn) && env().allocTagBuffer()) {
                saved.put(slot, new byte[env().geometry().tagBytes()]);
                env().readTags(pfn, saved.get(slot));
            }
            return !env().tagged(pfn) || saved.containsKey(slot);
        }

        @Override
        public void swapRestore(int slot, int pfn) {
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
            if (saved.containsKey(slot)) {
                NibbleTags.unpack(saved.get(slot), out);
            }
            return saved.containsKey(slot);
        }
    }

    public static class Leaking extends Correct {
        @Override
        public void swapInvalidatePage(int slot) {}
    }

    public static class Counting extends Correct {
        private int frees;

        @Override
        public void swapInvalidatePage(int slot) {
            super.swapInvalidatePage(slot);
            frees++;
        }
    }

    public static class Forgetful extends Correct {
        @Override
        public void swapRestore(int slot, int pfn) {}
    }
}
