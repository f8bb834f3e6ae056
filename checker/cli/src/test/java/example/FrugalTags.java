package example;

import java.util.Arrays;

/** A correct design that chooses otherwise than the reference: it saves no zero tags. */
public class FrugalTags extends SlotTags {
    @Override
    public boolean prepareToSwap(int pfn, int slot) {
        byte[] tags = new byte[env().geometry().tagBytes()];
        if (env().tagged(pfn)) {
            env().readTags(pfn, tags);
        }
        if (Arrays.equals(tags, new byte[tags.length])) {
            swapInvalidatePage(slot);
            return true;
        }
        return super.prepareToSwap(pfn, slot);
    }
}
