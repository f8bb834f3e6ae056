package dev.pagetwin.checker.bench.manager;

import static dev.pagetwin.spec.memory.Memory.GRANULE;
import static dev.pagetwin.spec.memory.Memory.PAGE;
import static dev.pagetwin.spec.memory.Memory.pointer;

import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.impl.manager.VmEvent;
import dev.pagetwin.spec.id.Prot;
import java.lang.management.ManagementFactory;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongConsumer;

/** Times the calls of one process on a manager. The upper half of its pages is tagged, with two tags in each page. */
final class TimedProcess {
    enum Machine {
        SMALL_PAGES,
        CONTPTE,
        LENDING;

        Config applyTo(Config plain) {
            return switch (this) {
                case SMALL_PAGES -> plain;
                case CONTPTE -> plain.withLargeFolios(4, 16);
                case LENDING -> plain.withLentTagStorage(32, 1);
            };
        }
    }

    enum Call {
        FORK,
        MUNMAP,
        FAULT_IN,
        COPY_ON_WRITE,
        SWAP_OUT,
        SWAP_IN,
        MIGRATION,
        LOAD_RANGE,
        STORE_RANGE
    }

    private final int pages;
    private final Config config;
    private final Manager manager;

    TimedProcess(Machine machine, int pages) {
        this.pages = pages;
        // Parent and child fit without reclaim.
        Config plain = Config.ofFrames(2 * pages + pages / 8)
                .withProcesses(2, pages)
                .withSwap(pages)
                .withCma(pages);
        config = machine.applyTo(plain);
        manager = new Manager(config);
    }

    static String text(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** The CPU nanoseconds of this thread, without those of the garbage collector. */
    static double nanosOf(Runnable work) {
        long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        work.run();
        return (double) (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start);
    }

    /**
     * Nanoseconds for a page. Later rounds reuse the frames and buffers of earlier ones.
     *
     * @param array is copied to and from each part of the process that has its size
     */
    Map<Call, Double> round(byte[] array) {
        Map<Call, Double> nanos = new EnumMap<>(Call.class);
        nanos.put(Call.FAULT_IN, fill() / pages);
        nanos.put(Call.FORK, nanosOf(() -> manager.fork(0, 1)) / pages);
        nanos.put(Call.COPY_ON_WRITE, nanosOf(() -> storeAll(1, (byte) 2)) / pages);
        manager.exit(1);
        nanos.put(Call.SWAP_OUT, perEvent(VmEvent.SWAP_OUT, () -> manager.pageOut(0, 0, pages)));
        nanos.put(Call.SWAP_IN, perEvent(VmEvent.SWAP_IN, this::loadAll));
        manager.munmap(0, 0, pages);
        fill();
        nanos.put(Call.MUNMAP, nanosOf(() -> manager.munmap(0, 0, pages)) / pages);
        fill();
        nanos.put(Call.MIGRATION, perEvent(VmEvent.MIGRATION_FOR_DEVICE, () -> manager.cmaAlloc(config.cmaFrames())));
        manager.cmaRelease(config.frames() - config.cmaFrames());
        loadAll();
        nanos.put(Call.LOAD_RANGE, perPageOfRanges(array, at -> manager.loadRange(0, at, array)));
        nanos.put(Call.STORE_RANGE, perPageOfRanges(array, at -> manager.storeRange(0, at, array)));
        manager.munmap(0, 0, pages);
        if (manager.inUse().orElseThrow() != 0) {
            throw new IllegalStateException("the manager has leaked");
        }
        return nanos;
    }

    private double perPageOfRanges(byte[] array, LongConsumer copy) {
        int pagesOfRange = array.length / PAGE;
        int ranges = pages / pagesOfRange;
        double nanos = nanosOf(() -> {
            for (int i = 0; i < ranges; i++) {
                copy.accept(pointer(i * pagesOfRange, /* offset= */ 0, /* tag= */ 0));
            }
        });
        return nanos / ranges / pagesOfRange;
    }

    private double perEvent(VmEvent event, Runnable work) {
        long before = manager.count(event);
        double nanos = nanosOf(work);
        long times = manager.count(event) - before;
        if (times < pages / 4) {
            throw new IllegalStateException("found " + times + " of " + event + " for " + pages + " pages");
        }
        return nanos / times;
    }

    private double fill() {
        manager.mmap(0, 0, pages / 2, Prot.RW, /* tagged= */ false);
        manager.mmap(0, pages / 2, pages / 2, Prot.RW, /* tagged= */ true);
        double nanos = nanosOf(() -> storeAll(0, (byte) 1));
        for (int page = pages / 2; page < pages; page++) {
            manager.stg(0, pointer(page, GRANULE, /* tag= */ 5));
        }
        return nanos;
    }

    private void storeAll(int pid, byte value) {
        for (int page = 0; page < pages; page++) {
            manager.store(pid, pointer(page, 0, /* tag= */ 0), value);
        }
    }

    private void loadAll() {
        for (int page = 0; page < pages; page++) {
            if (manager.load(0, pointer(page, 0, /* tag= */ 0)) != 1) {
                throw new IllegalStateException("page " + page + " has lost its data");
            }
        }
    }
}
