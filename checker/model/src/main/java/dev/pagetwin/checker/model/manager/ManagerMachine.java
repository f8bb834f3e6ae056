package dev.pagetwin.checker.model.manager;

import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.mte.MteCompressed;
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
    SMALL_PAGES(small().withCma(6), Thresholds.TINIEST),
    ALL_TOGETHER(withAll(), Thresholds.TINY),
    FOLIO_OF_ONE_BLOCK(small().withLargeFolios(2, 4).withCma(8), Thresholds.TINIEST),
    FOLIO_OF_TWO_BLOCKS(Config.ofFrames(32).withProcesses(4, 64).withSwap(256).withLargeFolios(3, 4), Thresholds.TINY),
    STORAGE_BLOCKS_OF_TWO_FRAMES(small().withLentTagStorage(2, 2).withCma(4), Thresholds.TINIEST),
    LITTLE_RAM(Config.ofFrames(3).withProcesses(4, 64).withSwap(128).withCma(1), Thresholds.TINY),
    LITTLE_SWAP(withAll().withSwap(8), Thresholds.TINIEST),
    NO_SWAP(withAll().withSwap(0), Thresholds.TINY),
    COMPRESSED_TAGS(withAll(), Thresholds.TINIEST),
    STORAGE_AS_CMA(withAll(), Thresholds.TINY),
    STORAGE_CLAIMED_WHEN_TAGGED(withAll(), Thresholds.TINIEST),
    STORAGE_CLAIMED_AT_BOOT(withAll(), Thresholds.TINY),
    REAL_THRESHOLDS(Config.ofFrames(48).withProcesses(6, 128).withSwap(256).withCma(16), Thresholds.REAL);

    private final Config config;
    private final Thresholds thresholds;

    ManagerMachine(Config config, Thresholds thresholds) {
        this.config = config;
        this.thresholds = thresholds;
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

    /** The result also implements {@code Devices}. */
    public Memory boot() {
        ArchHooks design = this == COMPRESSED_TAGS ? new MteCompressed() : new MteSlab();
        AllocationPolicy policy = switch (this) {
            case STORAGE_AS_CMA -> new Policy(Claim.ON_DEMAND, /* listsStorageAsCma= */ true);
            case STORAGE_CLAIMED_WHEN_TAGGED -> new Policy(Claim.WHEN_TAGGED, /* listsStorageAsCma= */ false);
            case STORAGE_CLAIMED_AT_BOOT -> new Policy(Claim.ALWAYS, /* listsStorageAsCma= */ false);
            default -> AllocationPolicy.STORAGE_FIRST;
        };
        return new ManagerWithDevices(
                new Manager(config, design, policy, Paths.REFERENCE, Steps::new, thresholds), config);
    }
}
