package dev.pagetwin.checker.model.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.memory.CallTimer;
import dev.pagetwin.checker.memory.Devices;
import dev.pagetwin.checker.memory.MemoryCall;
import dev.pagetwin.checker.memory.MemoryJudge;
import dev.pagetwin.checker.memory.MemoryTally;
import dev.pagetwin.checker.model.manager.ManagerMachine;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.spec.memory.Memory;
import java.lang.reflect.Proxy;
import java.util.List;
import org.junit.jupiter.api.Test;

class ManagerCheckTest {
    private static final ManagerMachine MACHINE = ManagerMachine.SMALL_PAGES;

    private static TestResult resultIfADeviceFinds(String finding) {
        Memory manager = MACHINE.boot();
        Class<?>[] types = {Memory.class, Devices.class};
        Memory broken =
                (Memory) Proxy.newProxyInstance(Devices.class.getClassLoader(), types, (_, method, arguments) -> {
                    if (method.getName().equals("act")) {
                        throw new AssertionError(finding);
                    }
                    return method.invoke(manager, arguments);
                });
        List<MemoryCall> calls = List.of(new MemoryCall.ByDevice(new MemoryCall.Range(0, 0, 1), Devices.Action.PIN));
        Throwable failure =
                catchThrowable(() -> MemoryJudge.run(() -> broken, _ -> calls, new MemoryTally(), new CallTimer()));
        return ManagerCheck.resultOf(MACHINE, failure);
    }

    @Test
    void aBaselineTellsTheFindingsOfDevicesApartButNotTheirNumbers() {
        TestResult result = resultIfADeviceFinds("a buffer at frame 3 leaves CMA");

        assertThat(result.message()).isEqualTo("a buffer at frame 3 leaves CMA after 1 call");
        assertThat(result.signature())
                .isEqualTo(
                        resultIfADeviceFinds("a buffer at frame 12 leaves CMA").signature())
                .isNotEqualTo(resultIfADeviceFinds("a buffer at frame 3 overlaps another")
                        .signature());
    }

    @Test
    void aCrashAtBootNamesItsLine() {
        TestResult result = ManagerCheck.resultOf(MACHINE, catchThrowable(() -> Config.ofFrames(0)));

        assertThat(result.isNewFailure()).isTrue();
        assertThat(result.detail()).contains("thrown at ", "Config.java:");
    }
}
