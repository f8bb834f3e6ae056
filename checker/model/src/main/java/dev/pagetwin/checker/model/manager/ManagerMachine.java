package dev.pagetwin.checker.model.manager;

import dev.pagetwin.checker.model.design.hooks.FoldingHooks;
import dev.pagetwin.checker.model.design.hooks.LazyBlockHooks;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.mte.MteCompressed;
import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.manager.AllocationPolicy;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.FreeFrames;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.impl.manager.Steps;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.memory.Memory;

/** The machines on which {@code check}, the tests and the mutation analysis run the manager. */
public enum ManagerMachine {
    SMALL_PAGES,
    ALL_TOGETHER,
    FOLIO_OF_ONE_BLOCK,
    FOLIO_OF_TWO_BLOCKS,
    STORAGE_BLOCKS_OF_TWO_FRAMES,
    LITTLE_RAM,
    LITTLE_SWAP,
    NO_SWAP,
    COMPRESSED_TAGS,
    STORAGE_AS_CMA,
    STORAGE_CLAIMED_WHEN_TAGGED,
    STORAGE_CLAIMED_AT_BOOT,
    REAL_THRESHOLDS,
    CONTPTE_DESIGN,
    TAG_STORAGE_DESIGN,
    SAVES_AT_UNMAP,
    /** Saves fail while a device holds anything, since the manager's limits are void then anyway. */
    FAILING_SAVES;

    private Config config() {
        return switch (this) {
            case SMALL_PAGES -> small().withCma(10);
            case FOLIO_OF_ONE_BLOCK -> small().withLargeFolios(2, 4).withCma(8);
            case FOLIO_OF_TWO_BLOCKS, CONTPTE_DESIGN ->
                Config.ofFrames(32).withProcesses(4, 64).withSwap(256).withLargeFolios(3, 4);
            case STORAGE_BLOCKS_OF_TWO_FRAMES ->
                small().withLentTagStorage(2, 2).withCma(4);
            case LITTLE_RAM ->
                Config.ofFrames(3).withProcesses(4, 64).withSwap(128).withCma(1);
            case LITTLE_SWAP -> withAll().withSwap(8);
            case NO_SWAP -> withAll().withSwap(0);
            case REAL_THRESHOLDS ->
                Config.ofFrames(48).withProcesses(6, 128).withSwap(256).withCma(32);
            default -> withAll();
        };
    }

    private Thresholds thresholds() {
        if (this == REAL_THRESHOLDS) {
            return Thresholds.REAL;
        }
        return ordinal() % 2 == 0 ? Thresholds.TINIEST : Thresholds.TINY;
    }

    private static Config small() {
        return Config.ofFrames(16).withProcesses(4, 64).withSwap(128);
    }

    private static Config withAll() {
        return small().withLargeFolios(2, 4).withLentTagStorage(4, 1).withCma(8);
    }

    /** The default policy, with one of the settings that others have. */
    private record Policy(Claim claim, boolean listsStorageAsCma) implements AllocationPolicy {
        @Override
        public @PfnNo int allocate(FreeFrames free, int order, boolean tagged) {
            return listsStorageAsCma && !tagged && free.count(FreeFrames.Area.ORDINARY) == 0
                    ? free.take(FreeFrames.Area.CMA, order)
                    : STORAGE_FIRST.allocate(free, order, tagged);
        }
    }

    /** A policy that names its frames, as a user's may. */
    private static @PfnNo int takeHighest(FreeFrames free, int order, boolean tagged) {
        int size = 1 << order;
        for (int first = free.config().frames() - size & -size; first >= 0; first -= size) {
            if (free.isFree(Ids.pfn(first)) && free.takeAt(Ids.pfn(first), order)) {
                return Ids.pfn(first);
            }
        }
        return Ids.NO_PFN;
    }

    /** The result also implements {@code Devices}. */
    public Memory boot() {
        Config config = config();
        DesignHooks design = switch (this) {
            case COMPRESSED_TAGS -> new MteCompressed();
            case CONTPTE_DESIGN -> new FoldingHooks();
            case TAG_STORAGE_DESIGN -> new LazyBlockHooks();
            case SAVES_AT_UNMAP -> new MteSaveAtUnmap();
            case FAILING_SAVES -> new FailingStore();
            default -> new MteSlab();
        };
        AllocationPolicy policy = switch (this) {
            case FOLIO_OF_ONE_BLOCK -> ManagerMachine::takeHighest;
            case STORAGE_AS_CMA -> new Policy(Claim.ON_DEMAND, /* listsStorageAsCma= */ true);
            case STORAGE_CLAIMED_WHEN_TAGGED -> new Policy(Claim.WHEN_TAGGED, /* listsStorageAsCma= */ false);
            case STORAGE_CLAIMED_AT_BOOT -> new Policy(Claim.ALWAYS, /* listsStorageAsCma= */ false);
            default -> AllocationPolicy.STORAGE_FIRST;
        };
        ManagerWithDevices memory = new ManagerWithDevices(
                new Manager(config, design, policy, Paths.REFERENCE, Steps::new, thresholds()), config);
        if (design instanceof FailingStore store) {
            store.failWhile(memory::hasDevicesAtWork);
        }
        return memory;
    }
}
