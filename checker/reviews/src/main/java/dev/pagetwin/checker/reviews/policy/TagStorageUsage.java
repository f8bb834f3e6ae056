package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Measures how a run uses the frames of tag storage, the memory for MTE tags. {@link PolicyTwin} samples every such
 * frame after each step.
 *
 * <p>An allocated frame holds data. A frame that is not allocated belongs to a block, which stores the tags of certain
 * data pages. The frame holds tags if one of those pages is tagged or has reserved the block. Otherwise the frame is
 * <em>idle</em>.
 */
final class TagStorageUsage {
    /** The data pages whose tags each block holds. A block is named by its first frame. */
    private final Map<Pfn, List<Pfn>> dataPagesByBlock = new LinkedHashMap<>();

    private final List<Pfn> storageFrames;
    // One sample is one frame after one step.
    private long samples;
    private long dataSamples;
    private long tagSamples;
    private long unavailableSamples;

    TagStorageUsage(Bounds bounds) {
        Machine boot = Machine.boot(bounds);
        // blockAround() is null for a frame outside tag storage.
        storageFrames = bounds.pfns().stream()
                .filter(frame -> boot.blockAround(frame) != null)
                .toList();
        for (Pfn page : bounds.pfns()) {
            boolean canBeTagged = boot.region(page) != null;
            if (canBeTagged) {
                dataPagesByBlock
                        .computeIfAbsent(boot.block(page), block -> new ArrayList<>())
                        .add(page);
            }
        }
    }

    void sample(Machine m) {
        Map<Pfn, Boolean> holdsTagsByBlock = new LinkedHashMap<>();
        for (Pfn frame : storageFrames) {
            samples++;
            Pfn block = m.blockAround(frame);
            if (block == null) {
                throw new IllegalStateException(frame + " is not tag storage");
            }
            if (!m.free(frame)) {
                dataSamples++;
            } else if (holdsTagsByBlock.computeIfAbsent(block, key -> holdsTags(m, key))) {
                tagSamples++;
            } else if (m.unavailableForData(frame)) {
                unavailableSamples++;
            }
        }
    }

    private boolean holdsTags(Machine m, Pfn block) {
        return dataPagesByBlock.getOrDefault(block, List.of()).stream()
                .anyMatch(page -> m.page(page).reserved() || (m.page(page).tagged() && m.hasStorage(page)));
    }

    /** The average fraction of tag storage that held data. */
    double dataFraction() {
        return share(dataSamples);
    }

    /** The average fraction of tag storage that held neither tags nor data. */
    double idleFraction() {
        return share(samples - dataSamples - tagSamples);
    }

    /** The average fraction of tag storage that was idle and unavailable for data. */
    double unavailableFraction() {
        return share(unavailableSamples);
    }

    private double share(long part) {
        return samples == 0 ? 0 : (double) part / samples;
    }
}
