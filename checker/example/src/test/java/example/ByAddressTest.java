package example;

import dev.pagetwin.checker.jqwik.LockstepContract;
import dev.pagetwin.impl.arch.ArchHooks;
import java.util.List;

class ByAddressTest extends LockstepContract {
    @Override
    protected Class<? extends ArchHooks> design() {
        return ByAddress.class;
    }

    @Override
    protected List<String> presets() {
        return List.of("tiny-unuse");
    }
}
