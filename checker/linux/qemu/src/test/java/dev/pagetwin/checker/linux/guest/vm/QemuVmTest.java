package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.setup.FakeCache;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Snapshots and their fallback, on {@link FakeQemu}. */
@Timeout(300)
class QemuVmTest {
    private static final Program SHORT = Program.parse("setup; mmap; store; load");
    private static final Program FAILING = Program.parse("setup" + "; mmap".repeat(FakeQemu.FAILING_CALLS));

    @TempDir
    private Path cache;

    private Vm boot(String defect) throws IOException {
        FakeCache.fill(cache);
        return new Setup(
                        KernelCache.at(cache),
                        new Mirror(null, Mirror.KEYRING, /* expired= */ false),
                        _ -> {},
                        _ -> {},
                        Stop.NEVER)
                .withoutSandbox()
                .prepare(List.of("6.12"), null)
                .vm()
                .withParameters(defect)
                .boot(SHORT.setup());
    }

    private int boots() throws IOException {
        return Files.readAllLines(cache.resolve("pids")).size();
    }

    /** Reads the fake's clock by running a program, which advances it by 4. */
    private static long clock(Vm vm) {
        return vm.run(SHORT, /* profile= */ false).completion(0).start();
    }

    @ParameterizedTest
    @CsvSource({
        "none, , 1",
        "no-snapshots, QEMU lacks a symbol, 4",
        "inexact-restore, two runs from one snapshot differ, 5",
        "fatal-save, QEMU ended with exit code 1, 5"
    })
    @Tag("slow")
    void restoresWithAndWithoutSnapshots(String defect, String reason, int boots) throws IOException {
        try (Vm vm = boot(defect)) {
            assertThat(String.valueOf(vm.whyNoSnapshots())).contains(String.valueOf(reason));
            vm.reset();
            long initial = clock(vm);
            vm.save();
            assertThat(clock(vm)).isEqualTo(initial + 4);
            vm.restore();
            vm.restore();
            assertThat(clock(vm)).isEqualTo(initial + 4);
            vm.reset();
            assertThat(clock(vm)).isEqualTo(initial);
            vm.restore();
            assertThat(clock(vm)).isEqualTo(initial);
            assertThat(boots()).isEqualTo(boots);
        }
    }

    @ParameterizedTest
    @CsvSource({"stall, STALLED", "late-panic, PANICKED"})
    void aCrashCostsNoBoot(String defect, Trace.End end) throws IOException {
        try (Vm vm = boot(defect)) {
            long initial = clock(vm);
            assertThat(vm.run(FAILING, /* profile= */ false).end()).isEqualTo(end);
            assertThatThrownBy(vm::settle).isInstanceOf(GuestException.class);
            vm.reset();
            assertThat(clock(vm)).isEqualTo(initial);
            assertThat(boots()).isEqualTo(1);
        }
    }

    @Test
    void aResetWithoutAPanicIsNoVerdict() throws IOException {
        try (Vm vm = boot("reset")) {
            assertThatThrownBy(() -> vm.run(FAILING, /* profile= */ false))
                    .hasMessage("the guest reset itself without a panic");
        }
    }

    @ParameterizedTest
    @CsvSource({"none", "no-snapshots"})
    void aPausedProgramHasSeveralContinuations(String defect) throws IOException {
        try (Vm vm = boot(defect)) {
            Trace prefix = vm.runTo(SHORT, 2, /* profile= */ false);
            assertThat(prefix.end()).isEqualTo(Trace.End.PAUSED);
            vm.save();
            assertThat(vm.run(SHORT, /* profile= */ false).instructionCount()).isEqualTo(4);
            vm.restore();
            Trace longer = vm.run(Program.parse("setup; mmap; store; fork child=B; load mm=B"), /* profile= */ false);
            assertThat(longer.instructionCount()).isEqualTo(5);
            assertThat(longer.completion(0)).isEqualTo(prefix.completion(0));
            assertThat(longer.end()).isEqualTo(Trace.End.DONE);
            assertThat(prefix.instructionCount()).isEqualTo(3);
        }
    }

    @Test
    void onlyAContinuationFollowsAPause() throws IOException {
        Program race = Program.parse("setup; mmap; store race=1; load");
        try (Vm vm = boot("none")) {
            assertThatIllegalArgumentException().isThrownBy(() -> vm.runTo(race, 2, /* profile= */ false));
            assertThatIllegalArgumentException().isThrownBy(() -> vm.runTo(SHORT, 4, /* profile= */ false));
            vm.runTo(SHORT, 1, /* profile= */ false);
            assertThatIllegalArgumentException().isThrownBy(() -> vm.runTo(SHORT, 1, /* profile= */ false));
            for (Program other : List.of(race, Program.parse("setup; munmap"), Program.parse("setup pages=2; mmap"))) {
                assertThatIllegalArgumentException().isThrownBy(() -> vm.run(other, /* profile= */ false));
            }
            assertThatIllegalStateException().isThrownBy(vm::settle);
        }
    }
}
