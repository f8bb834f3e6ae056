package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.spec.memory.Memory;
import net.jqwik.api.PropertyDefaults;

/** A chain never calls a method on ranges that is inherited. So this class overrides each with its default. */
@PropertyDefaults(tries = 16)
class DefaultRangesTest implements MemoryContract {
    @Override
    public Memory boot() {
        return new Forwarding(new Memory.Limits(3, 16, 4, 64)) {
            @Override
            public void loadRange(int pid, long pointer, byte[] bytes) {
                super.loadRange(pid, pointer, bytes);
            }

            @Override
            public void storeRange(int pid, long pointer, byte[] bytes) {
                super.storeRange(pid, pointer, bytes);
            }

            @Override
            public void ldgRange(int pid, long pointer, byte[] tags) {
                super.ldgRange(pid, pointer, tags);
            }

            @Override
            public void stgRange(int pid, long pointer, byte[] tags) {
                super.stgRange(pid, pointer, tags);
            }
        };
    }
}
