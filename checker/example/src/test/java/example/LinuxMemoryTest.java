package example;

import dev.pagetwin.checker.jqwik.memory.MemoryContract;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Feature;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.BeforeProperty;
import net.jqwik.api.lifecycle.LifecycleContext;
import net.jqwik.api.lifecycle.SkipExecutionHook;

/** The Linux of this machine. It passes, which checks the specification. */
@PropertyDefaults(tries = 200)
@AddLifecycleHook(LinuxMemoryTest.Skip.class)
class LinuxMemoryTest implements MemoryContract {
    private String program;

    static class Skip implements SkipExecutionHook {
        @Override
        public SkipResult shouldBeSkipped(LifecycleContext context) {
            return CProgram.skipWithout("gcc");
        }
    }

    @BeforeProperty
    void compile() throws IOException, InterruptedException {
        program = CProgram.compileWith("gcc");
    }

    @Override
    public Memory boot() {
        return new LinuxMemory(List.of(program), Set.of(Feature.TAGS, Feature.SWAP));
    }
}
