package example;

import dev.pagetwin.checker.linux.jqwik.LitmusContract;
import dev.pagetwin.impl.arch.ArchHooks;

class BySlotLitmusTest extends LitmusContract {
    @Override
    protected Class<? extends ArchHooks> design() {
        return BySlot.class;
    }
}
