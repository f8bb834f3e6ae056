package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class VmPoolTest {
    private static final Call PLAIN = Call.of(CallType.SETUP);

    private final List<Vm> booted = new ArrayList<>();
    private final VmPool pool = new VmPool(setup -> {
        booted.add(FakeKernel.CORRECT.boot(setup));
        return booted.getLast();
    });

    @Test
    void aVmThatWasBootedAheadServesOnlyThePlainSetup() {
        pool.bootAhead(Runnable::run);
        assertThat(pool.boot(PLAIN.with(Arg.CPUS, 2))).isSameAs(booted.get(1));
        assertThat(pool.boot(PLAIN)).isSameAs(booted.get(0));
    }

    @Test
    void nobodyWaitsForABusyHelperAndNothingBootsAfterTheEnd() {
        List<Runnable> waiting = new ArrayList<>();
        pool.bootAhead(waiting::add);
        pool.bootAhead(waiting::add);
        Vm vm = pool.boot(PLAIN);
        pool.close();
        waiting.forEach(Runnable::run);
        assertThat(booted).containsExactly(vm);
    }

    @Test
    void theFailureOfABootReachesItsUser() {
        try (VmPool broken = new VmPool(_ -> {
            throw new GuestException("no QEMU");
        })) {
            broken.bootAhead(Runnable::run);
            assertThatThrownBy(() -> broken.boot(PLAIN)).isInstanceOf(GuestException.class);
        }
    }

    @Test
    void rememberedProbesCountAsIfTheyHadRun() {
        Runner fresh = new Runner(FakeKernel.CORRECT);
        Capabilities expected = FeatureProbe.features(fresh);
        Capabilities first = FeatureProbe.features(new Runner(pool));
        Runner second = new Runner(pool);
        assertThat(FeatureProbe.features(second)).isSameAs(first).isEqualTo(expected);
        assertThat(second.cost()).isPositive().isEqualTo(fresh.cost());
        assertThat(second.coverage()).isEqualTo(fresh.coverage());
    }
}
