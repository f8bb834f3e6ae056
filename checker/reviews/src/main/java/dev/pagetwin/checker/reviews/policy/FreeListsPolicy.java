package dev.pagetwin.checker.reviews.policy;

import static dev.pagetwin.checker.reviews.policy.PolicyMemory.ANY_FRAME;

import dev.pagetwin.checker.reviews.policy.PolicyMemory.FrameFilter;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;

/**
 * A page allocation policy that keeps tagged and untagged pages apart, so that little memory is needed for MTE tags.
 *
 * <p>The memory for tags, <em>tag storage</em>, is divided into <em>blocks</em>. Each block either holds the tags of a
 * fixed range of other frames, or is lent out for untagged data. In this class, a frame belongs to the block that would
 * hold its tags. A frame of tag storage belongs to the block in which it lies.
 *
 * <p>The proposal has three {@code free_area}s: for the frames whose block holds tags, for those whose block serves
 * only untagged pages, and for those whose block is entirely free. This class gets the same effect by filtering the
 * free lists.
 */
final class FreeListsPolicy extends Policy {
    FreeListsPolicy() {
        super("free-lists", "separate free lists: tagged, untagged, and whole tag blocks with their data");
    }

    @Override
    protected boolean hasSeparateStorageList() {
        return true;
    }

    @Override
    public Choice chooseFrame(boolean tagged) {
        return tagged ? chooseTagged(ANY_FRAME) : chooseUntagged();
    }

    @Override
    public Choice chooseMigrationTarget(boolean tagged) {
        if (tagged) {
            Choice withoutMigration = chooseTagged(memory()::canBeTaggedWithoutMigration);
            if (!withoutMigration.foundNoFrame()) {
                return withoutMigration;
            }
        }
        return super.chooseMigrationTarget(tagged);
    }

    /** Chooses the best frame for a tagged page, among the frames that {@code allowed} accepts. */
    private Choice chooseTagged(FrameFilter allowed) {
        PolicyMemory memory = memory();
        FrameFilter[] bestFirst = {
            this::isInBlockWithTags, this::isInFreeBlock, memory::canBeTaggedWithoutMigration, ANY_FRAME
        };
        for (FrameFilter preferred : bestFirst) {
            FrameFilter wanted = frame -> allowed.fits(frame) && preferred.fits(frame);
            Choice choice = memory.firstFree(wanted, memory.ordinary(), memory.cma());
            if (!choice.foundNoFrame()) {
                return choice;
            }
        }
        return Choice.NO_FRAME;
    }

    /** Prefers a frame whose block already serves only untagged pages, and else takes any frame. */
    private Choice chooseUntagged() {
        FreeList[] lists = {memory().storage(), memory().ordinary(), memory().cma()};
        Choice preferred = memory().firstFree(this::isInBlockOfUntaggedPages, lists);
        return preferred.foundNoFrame() ? memory().firstFree(ANY_FRAME, lists) : preferred;
    }

    private boolean isInBlockWithTags(@PfnNo int frame) {
        return memory().holdsTags(memory().blockOf(frame));
    }

    private boolean isInBlockOfUntaggedPages(@PfnNo int frame) {
        return !isInBlockWithTags(frame) && !isInFreeBlock(frame);
    }

    /** Whether all frames that belong to the same block as this frame are free. */
    private boolean isInFreeBlock(@PfnNo int frame) {
        @PfnNo int block = memory().blockOf(frame);
        for (int i = 0; i < memory().frameCount(); i++) {
            @PfnNo int other = Ids.pfn(i);
            if (memory().blockOf(other) == block && !memory().isFree(other)) {
                return false;
            }
        }
        return true;
    }
}
