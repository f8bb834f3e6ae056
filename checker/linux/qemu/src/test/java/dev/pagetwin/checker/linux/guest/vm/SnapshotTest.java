package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import dev.pagetwin.spec.monitor.MmuEvent;
import dev.pagetwin.spec.monitor.MmuRule;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The plugin's snapshots, on stock 6.12. */
@Tag("qemu")
public class SnapshotTest {
    private static final String PREFIX =
            "setup pages=16 mglru=yes; mmap len=16 mte=yes; store len=16 data=1; stg len=16 tag=3;";
    private static final Program RACE = Program.parse(
            PREFIX + "fork child=B; madvise.pageout len=16 race=1 delay=9000; read mm=B len=16; read len=16");
    private static final Program OTHER = Program.parse(PREFIX + "madvise.pageout len=16 race=1; store data=2; swapoff");

    /** With {@code panic_on_oom=2} the kernel panics as it is told to. */
    private static final Program OUT_OF_MEMORY =
            Program.parse("setup pages=256 limit=32 swap=one-slot; mmap len=256; store len=256 data=1");

    static VmConfig stock() {
        return stock("6.12");
    }

    public static VmConfig stock(String version) {
        return setup().prepare(List.of(version), null).vm();
    }

    public static Setup setup() {
        Mirror mirror = new Mirror(null, Mirror.KEYRING, /* expired= */ false);
        return new Setup(KernelCache.standard(), mirror, _ -> {}, _ -> {}, Stop.NEVER);
    }

    private static List<Object> contents(Trace trace) {
        List<Object> parts =
                new ArrayList<>(List.of(trace.end(), trace.instructionCount(), trace.coverage(), trace.console()));
        for (int call = 0; call <= RACE.calls().size(); call++) {
            parts.addAll(Arrays.asList(
                    trace.completion(call), Arrays.toString(trace.pageTables(call)), trace.preemptionPoints(call)));
        }
        return parts;
    }

    @Test
    void monitoringChangesNoResult() {
        Program program = Program.parse(PREFIX + "fork child=B; store data=2; madvise.pageout len=16; read len=16"
                + "; thp order=4; mmap len=16; store data=3; mprotect prot=ro");
        try (Vm watched = QemuBoot.boot(stock());
                Vm plain = QemuBoot.boot(stock().withParameters(VmConfig.NO_MONITORS))) {
            Trace withWatch = watched.run(program, /* profile= */ false);
            Trace without = plain.run(program, /* profile= */ false);
            for (int call = 0; call <= program.calls().size(); call++) {
                assertThat(withWatch.completion(call).seen())
                        .isEqualTo(without.completion(call).seen());
            }
            assertThat(without.mmu().events()).isEmpty();
            MmuChecks checks = withWatch.mmu().check(EnumSet.allOf(Exemption.class));
            assertThat(checks.breaches()).isEmpty();
            assertThat(MmuRule.values())
                    .filteredOn(rule -> checks.reached(rule) == 0)
                    .as("only a race reaches it")
                    .containsExactly(MmuRule.OWED_FLUSH_IS_AWAITED);

            List<MmuEvent> noBarriers = withWatch.mmu().events().stream()
                    .filter(event -> !(event instanceof MmuEvent.Barrier))
                    .toList();
            assertThat(MmuChecks.of(noBarriers, 0, EnumSet.allOf(Exemption.class))
                            .breaches())
                    .isNotEmpty();
            watched.reset();
            assertThat(watched.run(program, /* profile= */ false).mmu().events())
                    .isEqualTo(withWatch.mmu().events());
        }
    }

    /**
     * The static keys of MGLRU rewrite the kernel's code, and each reset undoes that. Swap runs the code of modules.
     */
    @ParameterizedTest
    @CsvSource({"1", "2"})
    void fastPathsChangeNothingThatTheGuestDoes(int cpus) {
        VmConfig config = stock().forSetup(RACE.setup().with(Arg.CPUS, cpus));
        assumeTrue(config.host().qemuVersion().hasFastPaths(), "this QEMU has no fast paths");
        Program guest =
                Program.parse(PREFIX + "guest.stg len=4 tag=5; madvise.pageout len=16; guest.ldg len=4; kswapd");
        try (Vm fast = QemuBoot.boot(config);
                Vm slow = QemuBoot.boot(config.withParameters(VmConfig.NO_FAST_PATHS))) {
            assertThat(List.of(fast, slow))
                    .extracting(vm -> vm.bootTrace().hasFastPaths())
                    .containsExactly(true, false);
            for (Program original : List.of(RACE, OTHER, guest, RACE)) {
                Program program = new Program(original.setup().with(Arg.CPUS, cpus), original.calls());
                Trace ours = fast.run(program, /* profile= */ true);
                Trace theirs = slow.run(program, /* profile= */ true);
                assertThat(contents(ours)).isEqualTo(contents(theirs));
                assertThat(ours.mmu().events())
                        .isNotEmpty()
                        .isEqualTo(theirs.mmu().events());
                assertThat(contents(fast.settle())).isEqualTo(contents(slow.settle()));
                fast.reset();
                slow.reset();
            }
        }
    }

    @Test
    void aBranchGoesWhereThePluginSays() {
        BitSet allInstructions = new BitSet();
        allInstructions.set(0, Protocol.TEXT_INSTRUCTIONS);
        try (Vm vm = QemuBoot.boot(stock().withChangedCode(allInstructions))) {
            Trace trace = vm.run(RACE, /* profile= */ false);
            // A branch ends its block, so the next instruction starts one if the branch is not taken.
            Map<Boolean, List<Boolean>> nextRan = trace.branchesSincePause().stream()
                    .collect(Collectors.partitioningBy(
                            Trace.Branch::taken,
                            Collectors.mapping(
                                    branch -> trace.coverage().get(branch.instruction() + 1), Collectors.toList())));
            assertThat(nextRan.get(false)).hasSizeGreaterThan(1000).containsOnly(true);
            assertThat(nextRan.get(true)).contains(false);
        }
    }

    @Test
    void aVmOutlivesTheThreadThatBootedIt() throws InterruptedException {
        AtomicReference<Vm> booted = new AtomicReference<>();
        Thread thread = new Thread(() -> booted.set(QemuBoot.boot(stock())));
        thread.start();
        thread.join();
        try (Vm vm = booted.get()) {
            assertThat(vm.run(RACE, /* profile= */ false)
                            .completion(RACE.calls().size()))
                    .isNotNull();
        }
    }

    @ParameterizedTest
    @CsvSource({"1, panic=-1, PANICKED", "2, panic=-1, PANICKED", "1, panic=0, STALLED"})
    void aTraceIsAFunctionOfItsProgram(int cpus, String parameter, Trace.End end) {
        VmConfig config = stock().withParameters(parameter + " sysctl.vm.panic_on_oom=2")
                .forSetup(RACE.setup().with(Arg.CPUS, cpus));
        assumeTrue(
                cpus == 1 || config.host().qemuVersion().isDeterministicOnTwoCpus(),
                "two CPUs do not repeat in this QEMU");
        Program race = new Program(RACE.setup().with(Arg.CPUS, cpus), RACE.calls());
        try (Vm vm = QemuBoot.boot(config);
                Vm booting = new QemuVm(config, QemuBoot.bootAndWarmUp(config), "a test")) {
            assertThat(vm.whyNoSnapshots()).isNull();
            Trace first = booting.run(race, /* profile= */ true);
            assertThat(first.completion(race.calls().size())).isNotNull();
            List<Object> expected = contents(first);
            assertThat(contents(vm.run(race, /* profile= */ true))).isEqualTo(expected);
            assertThat(contents(vm.run(race, /* profile= */ true))).isNotEqualTo(expected);

            assertThat(vm.run(OUT_OF_MEMORY, /* profile= */ false).end()).isEqualTo(end);
            vm.reset();
            assertThat(contents(vm.run(race, /* profile= */ true))).isEqualTo(expected);

            vm.reset();
            vm.runTo(race, 3, /* profile= */ true);
            vm.save();
            vm.run(new Program(race.setup(), OTHER.calls()), /* profile= */ true);
            vm.restore();
            assertThat(contents(vm.run(race, /* profile= */ true))).isEqualTo(expected);

            // The kernel reseeds from RNDR every minute.
            for (int i = 0; i < 12; i++) {
                assertThat(contents(vm.settle())).isEqualTo(contents(booting.settle()));
            }
            String uuid = "/proc/sys/kernel/random/uuid";
            assertThat(vm.read(uuid).allText())
                    .isNotEmpty()
                    .isEqualTo(booting.read(uuid).allText());
        }
    }

    /** Without its fast paths, the plugin write-protects what several restores in a row found unchanged. */
    @ParameterizedTest
    @ValueSource(strings = {"", VmConfig.NO_FAST_PATHS})
    void memoryThatWasIdleSinceASavedPointIsRestored(String parameters) {
        try (Vm vm = QemuBoot.boot(stock().withParameters(parameters))) {
            List<Object> expected = contents(vm.run(RACE, /* profile= */ true));
            vm.reset();
            for (int point : List.of(3, 4)) {
                vm.runTo(RACE, point, /* profile= */ true);
                vm.save();
                restoreOften(vm);
            }
            assertThat(contents(vm.run(RACE, /* profile= */ true))).isEqualTo(expected);
            vm.restore();
            assertThat(contents(vm.run(RACE, /* profile= */ true))).isEqualTo(expected);
            restoreOften(vm);
            vm.reset();
            assertThat(contents(vm.run(RACE, /* profile= */ true))).isEqualTo(expected);
        }
    }

    private static void restoreOften(Vm vm) {
        for (int i = 0; i < 30; i++) {
            vm.restore();
        }
    }

    @Test
    void aQemuWithoutItsInternalsLoadsThePlugin(@TempDir Path directory) throws IOException {
        VmConfig stock = stock();
        VmHost host = stock.host();
        String binary = Files.readString(host.plugin(), StandardCharsets.ISO_8859_1);
        Path plugin = Files.writeString(
                directory.resolve("plugin.so"),
                binary.replace("tlb_destroy", "tlb_missing"),
                StandardCharsets.ISO_8859_1);
        VmConfig config = stock.onHost(
                new VmHost(host.sandbox(), host.qemu(), host.qemuVersion(), plugin), stock.image(), stock.initramfs());
        try (Vm vm = config.boot(RACE.setup())) {
            assertThat(vm.whyNoSnapshots()).startsWith("QEMU lacks the symbol tlb_missing");
            vm.runTo(RACE, 3, /* profile= */ false);
            vm.save();
            List<Object> expected = contents(vm.run(RACE, /* profile= */ false));
            vm.restore();
            assertThat(contents(vm.run(RACE, /* profile= */ false))).isEqualTo(expected);
        }
    }
}
