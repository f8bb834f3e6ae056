package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Measures how a run uses <em>tag storage</em>, the memory for MTE tags, which the kernel may lend out for data. Tag
 * storage is divided into blocks, and each block stores the tags of a fixed range of data pages.
 *
 * <p>After each step, {@link #sample} puts every frame of tag storage into one of three groups:
 *
 * <ul>
 *   <li>The frame holds data, if it is allocated.
 *   <li>The frame holds tags, if a data page uses the frame's block for its tags.
 *   <li>Otherwise the frame is <em>idle</em>. An idle frame may still be unavailable for data, for example if the
 *       kernel has set all tag storage aside at boot.
 * </ul>
 */
final class TagStorageUsage {
    /** The data pages whose tags each block holds. A block is named by its first frame. */
    private final Map<Pfn, List<Pfn>> dataPagesByBlock = new LinkedHashMap<>();

    private final List<Pfn> storageFrames;

    /** The number of samples so far. One sample is one frame after one step. */
    private long samples;

    // The samples in which the frame held data, held tags, or was idle and unavailable for data.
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
            // region() is null for a page that is not a data page.
            boolean canBeTagged = boot.region(page) != null;
            if (canBeTagged) {
                dataPagesByBlock
                        .computeIfAbsent(boot.block(page), _ -> new ArrayList<>())
                        .add(page);
            }
        }
    }

    /** Counts what each frame of tag storage holds in this state. */
    void sample(Machine m) {
        // A cache, because the frames of a block all have the same answer.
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

    /**
     * Whether a data page uses the block for its tags. Such a page has normally reserved the block. But if all tag
     * storage was set aside at boot, a tagged page has its storage without a reservation.
     */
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
