package outside;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.util.ArrayList;
import java.util.List;

/** Keeps a batch of slots that were read, which the inherited leakedTags does not know. */
public class BatchesReads extends MteSwapTags {
    private final List<Integer> batch = new ArrayList<>();

    @Override
    public void swapSlotRead(int slot) {
        batch.add(slot);
        if (batch.size() == 100) {
            batch.clear();
        }
    }
}
