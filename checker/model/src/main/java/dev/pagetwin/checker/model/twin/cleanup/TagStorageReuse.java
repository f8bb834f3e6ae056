package dev.pagetwin.checker.model.twin.cleanup;

import static dev.pagetwin.checker.model.twin.cleanup.CallsToCompletion.ONE_PAGE;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The part of the {@link Cleanup} that stores data in blocks of dynamic tag storage, and frees it again. Such a block
 * of frames holds either the tags of other pages or ordinary data. A design may keep a block reserved for tags although
 * no page uses it, but must release the block when data needs it.
 */
final class TagStorageReuse {
    private final LiveRun run;
    private final KernelGoals goals;
    private final CallsToCompletion calls;

    TagStorageReuse(LiveRun run, KernelGoals goals, CallsToCompletion calls) {
        this.run = run;
        this.goals = goals;
        this.calls = calls;
    }

    /**
     * Stores data in the selected blocks, through temporary VMAs of the first process.
     *
     * @param isSelected gets the first frame of each block
     */
    void storeDataInBlocks(Predicate<Pfn> isSelected) {
        boolean hasDynamicTagStorage = run.machine().managed();
        if (!hasDynamicTagStorage) {
            return;
        }
        MmId mm = run.machine().mms().keys().get(0);
        List<Va> addressesWithoutVma = run.machine().bounds().vaIds().stream()
                .filter(address -> !run.machine().mm(mm).vmas().has(address))
                .toList();
        List<Va> temporaryVmas = new ArrayList<>();
        for (StorageBlock block : listBlocks()) {
            if (!isSelected.test(block.firstFrame())) {
                continue;
            }
            List<Pfn> frames = goals.framesForData(block.frames()).stream()
                    .limit(addressesWithoutVma.size())
                    .map(block.firstFrame()::plus)
                    .toList();
            // Each frame needs an address. The VMAs are kept for the next block.
            while (temporaryVmas.size() < frames.size()) {
                Va va = addressesWithoutVma.get(temporaryVmas.size());
                temporaryVmas.add(va);
                calls.make(new Mmap(mm, va, ONE_PAGE, Prot.RW, /* mte= */ false));
            }
            storeData(mm, temporaryVmas, frames);
        }
        temporaryVmas.forEach(va -> calls.make(new Munmap(mm, va, ONE_PAGE)));
    }

    private record StorageBlock(Pfn firstFrame, int frames) {}

    private List<StorageBlock> listBlocks() {
        List<StorageBlock> blocks = new ArrayList<>();
        for (Region region : run.machine().bounds().regions()) {
            for (int offset = 0; offset < region.tagPages(); offset += region.blockPages()) {
                blocks.add(new StorageBlock(Pfn.of(region.tagStart() + offset), region.blockPages()));
            }
        }
        return blocks;
    }

    /**
     * Maps each frame at its address, and then stores to each frame and frees it. The aim is to leave dirty cache lines
     * in the block, which the design must deal with before the block holds tags again. The store comes just before the
     * free, in case the design cleans the cache at an allocation or at an earlier free.
     */
    private void storeData(MmId mm, List<Va> addresses, List<Pfn> frames) {
        List<Va> populated = new ArrayList<>();
        for (int i = 0; i < frames.size(); i++) {
            if (calls.make(new Fault(mm, addresses.get(i), /* write= */ true, frames.get(i)))) {
                populated.add(addresses.get(i));
            }
        }
        for (Va va : populated) {
            run.takeIfEnabled(new Store(mm, va, /* data= */ 0));
            calls.discard(mm, va, ONE_PAGE);
        }
    }
}
