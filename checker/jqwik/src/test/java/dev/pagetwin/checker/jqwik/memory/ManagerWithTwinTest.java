package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.model.twin.TwinSteps;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.manager.AllocationPolicy;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.memory.Memory;
import net.jqwik.api.Group;
import net.jqwik.api.PropertyDefaults;

/** The specification of the steps also judges each step that the manager takes. */
@PropertyDefaults(tries = 5)
class ManagerWithTwinTest {
    private static final Config TINY = Config.ofFrames(8).withProcesses(3, 32).withSwap(32);

    private static Memory withTwin(Config config) {
        return new Manager(config, new MteSlab(), AllocationPolicy.STORAGE_FIRST, Paths.REFERENCE, TwinSteps::new);
    }

    @Group
    class SmallPages implements MemoryContract {
        @Override
        public Memory boot() {
            return withTwin(TINY);
        }
    }

    @Group
    class AllTogether implements MemoryContract {
        @Override
        public Memory boot() {
            return withTwin(TINY.withLargeFolios(2, 4).withLentTagStorage(4, 1));
        }
    }
}
