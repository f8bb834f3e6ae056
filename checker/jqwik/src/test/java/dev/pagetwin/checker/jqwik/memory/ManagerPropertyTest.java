package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.impl.arch.mte.MteCompressed;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.spec.memory.Memory;
import net.jqwik.api.Group;
import net.jqwik.api.PropertyDefaults;

/** The manager on ten small machines. It saves tags in a slab unless a test names another store. */
@PropertyDefaults(tries = 50)
class ManagerPropertyTest {
    static final Config SMALL = Config.ofFrames(16).withProcesses(4, 64).withSwap(128);
    static final Config WITH_ALL = SMALL.withLargeFolios(2, 4).withLentTagStorage(4, 1);

    @Group
    class SmallPages implements MemoryContract {
        @Override
        public Memory boot() {
            return new Manager(SMALL);
        }
    }

    @Group
    class FolioOfOneBlock implements MemoryContract {
        @Override
        public Memory boot() {
            return new Manager(SMALL.withLargeFolios(2, 4));
        }
    }

    @Group
    class FolioOfTwoBlocks implements MemoryContract {
        @Override
        public Memory boot() {
            return new Manager(
                    Config.ofFrames(32).withProcesses(4, 64).withSwap(256).withLargeFolios(3, 4));
        }
    }

    @Group
    class StorageBlocksOfOneFrame implements MemoryContract {
        @Override
        public Memory boot() {
            return new Manager(SMALL.withLentTagStorage(4, 1));
        }
    }

    @Group
    class StorageBlocksOfTwoFrames implements MemoryContract {
        @Override
        public Memory boot() {
            return new Manager(SMALL.withLentTagStorage(2, 2));
        }
    }

    @Group
    class AllTogether implements MemoryContract {
        @Override
        public Memory boot() {
            return new Manager(WITH_ALL);
        }
    }

    @Group
    class LittleRam implements MemoryContract {
        @Override
        public Memory boot() {
            return new Manager(Config.ofFrames(3).withProcesses(4, 64).withSwap(128));
        }
    }

    @Group
    class LittleSwap implements MemoryContract {
        @Override
        public Memory boot() {
            return new Manager(WITH_ALL.withSwap(8));
        }
    }

    @Group
    class NoSwap implements MemoryContract {
        @Override
        public Memory boot() {
            return new Manager(WITH_ALL.withSwap(0));
        }
    }

    @Group
    class CompressedTags implements MemoryContract {
        @Override
        public Memory boot() {
            return new Manager(WITH_ALL, new MteCompressed());
        }
    }
}
