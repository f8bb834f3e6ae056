package example;

import dev.pagetwin.checker.jqwik.LockstepContract;
import dev.pagetwin.impl.arch.ArchHooks;

class ByAddressTest extends LockstepContract {
    @Override
    protected Class<? extends ArchHooks> design() {
        return ByAddress.class;
    }
}
