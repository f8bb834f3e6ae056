package dev.pagetwin.impl.manager;

import static dev.pagetwin.spec.id.Prot.RW;
import static dev.pagetwin.spec.memory.Memory.pointer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Refused;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each case would take minutes if a call looked at the whole machine. {@code manager.sh} has their times. */
class ManagerAtScaleTest {
    private static final int GIB = 1 << 18;

    private static void fill(Manager manager, int pages) {
        manager.mmap(0, 0, pages, RW, /* tagged= */ true);
        for (int page = 0; page < pages; page++) {
            manager.stg(0, pointer(page, 0, 0));
        }
    }

    @Test
    void eachOfManyProcessesMovesASharedPage() {
        int processes = 3_000;
        Manager manager = new Manager(Config.ofFrames(4).withProcesses(processes, processes));
        manager.mmap(0, 0, 1, RW, /* tagged= */ true);
        manager.stg(0, pointer(0, 0, 7));
        for (int pid = 1; pid < processes; pid++) {
            manager.fork(0, pid);
            manager.mremap(pid, 0, 1, pid, 1);
        }
        manager.pageOut(0, 0, 1);

        assertThat(manager.count(VmEvent.SWAP_OUT)).isOne();
        assertThat(manager.ldg(processes - 1, pointer(processes - 1, 0, 0))).isEqualTo(7);
    }

    @Test
    void aFullMachineFindsTheFolioThatItCanSplit() {
        Manager manager = new Manager(Config.ofFrames(GIB).withSwap(0).withLargeFolios(4, 16));
        fill(manager, GIB);
        for (int page = GIB - 1; page >= 0; page -= 16) {
            manager.dontNeed(0, page, 1);
            manager.stg(0, pointer(page, 0, 0));
        }

        assertThat(manager.count(VmEvent.SPLIT)).isEqualTo(GIB / 16);
    }

    @Test
    void fullSwapLeavesOnlyThePagesThatHaveASlot() {
        Manager manager = new Manager(Config.ofFrames(GIB).withProcesses(2, 2 * GIB));
        int pages = 2 * GIB - 8;
        fill(manager, pages);
        manager.fork(0, 1);
        Random random = new Random(1);
        for (int i = 0; i < 200_000; i++) {
            manager.load(i % 2, pointer(random.nextInt(pages), 0, 0));
        }

        assertThat(manager.count(VmEvent.SWAP_IN)).isGreaterThan(90_000);
    }

    @Test
    void processesThatDoNotExistCostNothing() {
        Manager manager = new Manager(Config.ofFrames(4).withProcesses(65_536, 1));
        fill(manager, 1);
        for (int i = 0; i < 200_000; i++) {
            manager.fork(0, 65_535);
            manager.pageOut(0, 0, 1);
            manager.load(0, pointer(0, 0, 0));
            manager.exit(65_535);
        }

        assertThat(manager.count(VmEvent.SWAP_OUT)).isEqualTo(200_000);
    }

    @Test
    void aDeviceTakesAllOfCmaInSingleFrames() {
        Manager manager = new Manager(Config.ofFrames(GIB).withCma(GIB));
        long sumOfFrames = 0;
        for (int i = 0; i < GIB; i++) {
            sumOfFrames += manager.cmaAlloc(1);
        }

        assertThat(sumOfFrames).isEqualTo((long) GIB * (GIB - 1) / 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-XX:+UseG1GC", "-XX:+UseSerialGC"})
    void aFullHeapGivesARefusal(String collector) throws IOException {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        String classPath = System.getProperty("java.class.path");
        Process process = new ProcessBuilder(
                        java.toString(), "-Xmx64m", collector, "-cp", classPath, FillsTheHeap.class.getName())
                .redirectErrorStream(true)
                .start();

        assertThat(process.inputReader().readAllLines())
                .containsSequence(
                        "NO_MEMORY: Java's heap has no room for the bytes or tags of another page",
                        "the last two pages hold 1 and 0",
                        "tags are refused too: true",
                        "after a munmap, it holds 2",
                        "in use: 0");
    }

    static final class FillsTheHeap {
        private FillsTheHeap() {}

        static void main() {
            int pages = 1 << 16;
            Manager manager = new Manager(Config.ofFrames(pages));
            manager.mmap(0, 0, pages, RW, /* tagged= */ true);
            int page = 0;
            try {
                for (; ; page++) {
                    manager.store(0, pointer(page, 0, 0), (byte) 1);
                }
            } catch (Refused refused) {
                IO.println(refused.getMessage());
            }
            long refusedByte = pointer(page, 0, 0);
            IO.println("the last two pages hold " + manager.load(0, pointer(page - 1, 0, 0)) + " and "
                    + manager.load(0, refusedByte));
            manager.pageOut(0, 0, pages);
            try {
                byte[] tags = {1, 2};
                for (int i = 0; i < pages; i++) {
                    manager.stgRange(0, pointer(i, Memory.GRANULE, 0), tags);
                }
            } catch (Refused refused) {
                IO.println("tags are refused too: " + refused.getMessage().contains("heap"));
            }
            manager.munmap(0, 0, page);
            manager.store(0, refusedByte, (byte) 2);
            IO.println("after a munmap, it holds " + manager.load(0, refusedByte));
            manager.munmap(0, 0, pages);
            IO.println("in use: " + manager.inUse().orElseThrow());
        }
    }
}
