package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.memory.Chain;
import dev.pagetwin.checker.memory.Chains;
import dev.pagetwin.checker.memory.Devices;
import dev.pagetwin.checker.model.manager.ManagerMachine;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.spec.memory.Memory;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Group;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;

/** The manager on each of its small machines. In most chains, devices pin pages and take frames of CMA. */
@PropertyDefaults(tries = 32)
class ManagerPropertyTest {
    static final Config SMALL = Config.ofFrames(16).withProcesses(4, 64).withSwap(128);

    abstract static class OnMachine implements MemoryContract {
        private final ManagerMachine machine;

        OnMachine(ManagerMachine machine) {
            this.machine = machine;
        }

        @Override
        public Memory boot() {
            return machine.boot();
        }

        @Override
        @Provide
        public Arbitrary<Chain> memoryChains() {
            return Combinators.combine(Chains.all(), Arbitraries.longs())
                    .as((chain, seed) -> seed % 3 == 0 ? chain : Devices.addTo(chain, seed));
        }
    }

    @Group
    class SmallPages extends OnMachine {
        SmallPages() {
            super(ManagerMachine.SMALL_PAGES);
        }
    }

    @Group
    class AllTogether extends OnMachine {
        AllTogether() {
            super(ManagerMachine.ALL_TOGETHER);
        }
    }

    @Group
    class FolioOfOneBlock extends OnMachine {
        FolioOfOneBlock() {
            super(ManagerMachine.FOLIO_OF_ONE_BLOCK);
        }
    }

    @Group
    class FolioOfTwoBlocks extends OnMachine {
        FolioOfTwoBlocks() {
            super(ManagerMachine.FOLIO_OF_TWO_BLOCKS);
        }
    }

    @Group
    class StorageBlocksOfTwoFrames extends OnMachine {
        StorageBlocksOfTwoFrames() {
            super(ManagerMachine.STORAGE_BLOCKS_OF_TWO_FRAMES);
        }
    }

    @Group
    class LittleRam extends OnMachine {
        LittleRam() {
            super(ManagerMachine.LITTLE_RAM);
        }
    }

    @Group
    class LittleSwap extends OnMachine {
        LittleSwap() {
            super(ManagerMachine.LITTLE_SWAP);
        }
    }

    @Group
    class NoSwap extends OnMachine {
        NoSwap() {
            super(ManagerMachine.NO_SWAP);
        }
    }

    @Group
    class CompressedTags extends OnMachine {
        CompressedTags() {
            super(ManagerMachine.COMPRESSED_TAGS);
        }
    }

    @Group
    class StorageAsCma extends OnMachine {
        StorageAsCma() {
            super(ManagerMachine.STORAGE_AS_CMA);
        }
    }

    @Group
    class StorageClaimedWhenTagged extends OnMachine {
        StorageClaimedWhenTagged() {
            super(ManagerMachine.STORAGE_CLAIMED_WHEN_TAGGED);
        }
    }

    @Group
    class StorageClaimedAtBoot extends OnMachine {
        StorageClaimedAtBoot() {
            super(ManagerMachine.STORAGE_CLAIMED_AT_BOOT);
        }
    }

    @Group
    class RealThresholds extends OnMachine {
        RealThresholds() {
            super(ManagerMachine.REAL_THRESHOLDS);
        }
    }

    @Group
    class ContpteDesign extends OnMachine {
        ContpteDesign() {
            super(ManagerMachine.CONTPTE_DESIGN);
        }
    }

    @Group
    class TagStorageDesign extends OnMachine {
        TagStorageDesign() {
            super(ManagerMachine.TAG_STORAGE_DESIGN);
        }
    }

    @Group
    class SavesAtUnmap extends OnMachine {
        SavesAtUnmap() {
            super(ManagerMachine.SAVES_AT_UNMAP);
        }
    }

    @Group
    class FailingSaves extends OnMachine {
        FailingSaves() {
            super(ManagerMachine.FAILING_SAVES);
        }
    }
}
