package example;

import dev.pagetwin.checker.jqwik.memory.MemoryContract;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Feature;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.lifecycle.BeforeProperty;
import org.opentest4j.TestAbortedException;

/**
 * QEMU's user mode for arm64, with tags. The result depends on QEMU's version, so this runs only if {@code -Dqemu}
 * names the emulator. {@code -Dwithout=MREMAP} leaves out a feature, to look behind a known failure.
 */
@PropertyDefaults(tries = 200)
class QemuMemoryTest implements MemoryContract {
    private final Set<Feature> lacks = EnumSet.of(Feature.SWAP);
    private List<String> command;

    @BeforeProperty
    void compile() throws IOException, InterruptedException {
        String qemu = System.getProperty("qemu");
        if (qemu == null) {
            throw new TestAbortedException("needs -Dqemu=qemu-aarch64");
        }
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
