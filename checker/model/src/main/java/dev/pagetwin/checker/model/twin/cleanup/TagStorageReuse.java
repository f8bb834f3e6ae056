package dev.pagetwin.checker.model.twin.cleanup;

import static dev.pagetwin.checker.model.twin.cleanup.WholeCallRunner.ONE_PAGE;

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

/** Stores data in unused tag storage. A kernel may keep an idle block reserved, but must release it for data. */
final class TagStorageReuse {
    private final LiveRun run;

    private final KernelGoals goals;

    private final WholeCallRunner calls;

    private final PageDiscarder discarder;

    TagStorageReuse(LiveRun run, KernelGoals goals, WholeCallRunner calls, PageDiscarder discarder) {
        this.run = run;
        this.goals = goals;
        this.calls = calls;
        this.discarder = discarder;
    }

    void storeDataInBlocks(Predicate<Pfn> isSelected) {
        if (!run.machine().managed()) {
            return;
        }
        MmId mm = run.machine().mms().keys().get(0);
        List<Va> addressesWithoutVma = listAddressesWithoutVma(mm);
        List<Va> temporaryVmas = new ArrayList<>();
        for (StorageBlock block : listBlocks()) {
            if (!isSelected.test(block.firstFrame())) {
                continue;
            }
            List<Pfn> frames = chooseFrames(block, /* maxFrames= */ addressesWithoutVma.size());
            // Each frame needs an address. The VMAs are kept for the next block.
            while (temporaryVmas.size() < frames.size()) {
                Va va = addressesWithoutVma.get(temporaryVmas.size());
                temporaryVmas.add(va);
                calls.runToEnd(new Mmap(mm, va, ONE_PAGE, Prot.RW, /* mte= */ false));
            }
            storeData(mm, temporaryVmas, frames);
        }
        temporaryVmas.forEach(va -> calls.runToEnd(new Munmap(mm, va, ONE_PAGE)));
    }

    private List<Va> listAddressesWithoutVma(MmId mm) {
        return run.machine().bounds().vaIds().stream()
                .filter(address -> !run.machine().mm(mm).vmas().has(address))
                .toList();
    }

    private List<Pfn> chooseFrames(StorageBlock block, int maxFrames) {
        List<Integer> indicesInBlock = goals.frameIndexesToFillWithData(block.frameCount());
        return indicesInBlock.stream()
                .limit(maxFrames)
                .map(block.firstFrame()::plus)
                .toList();
    }

    private record StorageBlock(Pfn firstFrame, int frameCount) {}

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
     * Leaves dirty cache lines in the block, which the kernel must clean before it holds tags again. Each store comes
     * just before its frame is freed, because the kernel may clean the cache when it allocates or frees another.
     */
    private void storeData(MmId mm, List<Va> addresses, List<Pfn> frames) {
        List<Va> populated = new ArrayList<>();
        for (int i = 0; i < frames.size(); i++) {
            boolean wasAccepted = calls.runToEnd(new Fault(mm, addresses.get(i), /* write= */ true, frames.get(i)));
            if (wasAccepted) {
                populated.add(addresses.get(i));
            }
        }
        for (Va va : populated) {
            run.takeIfEnabled(new Store(mm, va, /* data= */ 0));
            discarder.discard(mm, va, ONE_PAGE);
        }
    }
}
