package example;

import dev.pagetwin.checker.jqwik.memory.MemoryContract;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Feature;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.BeforeProperty;
import net.jqwik.api.lifecycle.LifecycleContext;
import net.jqwik.api.lifecycle.SkipExecutionHook;

/**
 * QEMU's user mode for arm64, with tags. The result depends on QEMU's version, so this runs only if {@code -Dqemu}
 * names the emulator. {@code -Dwithout=MREMAP} leaves out a feature, to look behind a known failure.
 */
@PropertyDefaults(tries = 200)
@AddLifecycleHook(QemuMemoryTest.Skip.class)
class QemuMemoryTest implements MemoryContract {
    private final Set<Feature> lacks = EnumSet.of(Feature.SWAP);
    private List<String> command;

    static class Skip implements SkipExecutionHook {
        @Override
        public SkipResult shouldBeSkipped(LifecycleContext context) {
            return System.getProperty("qemu") == null
                    ? SkipResult.skip("needs -Dqemu=qemu-aarch64")
                    : SkipResult.doNotSkip();
        }
    }

    @BeforeProperty
    void compile() throws IOException, InterruptedException {
        String qemu = System.getProperty("qemu");
        command = List.of(qemu, "-cpu", "max", CProgram.compileWith("aarch64-linux-gnu-gcc", "-static"));
        if (System.getProperty("without") instanceof String feature) {
            lacks.add(Feature.valueOf(feature));
        }
    }

    @Override
    public Memory boot() {
        return new LinuxMemory(command, lacks);
    }
}
