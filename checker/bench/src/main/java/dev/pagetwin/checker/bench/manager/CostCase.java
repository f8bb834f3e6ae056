package dev.pagetwin.checker.bench.manager;

import static dev.pagetwin.checker.bench.manager.TimedProcess.nanosOf;

import dev.pagetwin.checker.bench.manager.TimedProcess.Machine;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.impl.manager.VmEvent;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory;
import java.util.Random;
import java.util.function.IntConsumer;

/** Calls whose cost could grow with the machine, the possible processes, or the memory in use. */
enum CostCase {
    /** Without swap, a page is dropped and written again. */
    REFILL(25_000),
    /** RAM is full, and a process and its child read pages that are mostly in swap. */
    SWAP_IN(25_000),
    /** A store finds no memory. */
    REFUSAL(25_000),
    /** One empty child is forked and ends, of many that could exist. */
    FORK_AND_EXIT(6_500),
    /** Each of many children moves a page that all share. */
    FORK_AND_MREMAP(200),
    CMA_ALLOC(3_000),
    /** In these five, many processes share one page. */
    CHAIN_OF_FORKS(6_500),
    SHARED_PAGE_OUT(6_500),
    SHARED_SWAPOFF(6_500),
    SHARED_SWAP_IN(6_500),
    SHARED_MUNMAP(6_500);

    static final double HALF_FULL = 0.5;
    static final double NEARLY_FULL = 0.999;

    private static final int CALLS = 2_000;
    private static final int FEW_FRAMES = 64;

    /** The frames, processes or buffers of a small run. */
    final int size;

    CostCase(int size) {
        this.size = size;
    }

    /**
     * The nanoseconds for each call, or for each PTE if one call touches many.
     *
     * @param share how much of RAM is in use, or for {@link #SWAP_IN} of swap
     */
    double nanos(Machine machine, int n, double share) {
        return switch (this) {
            case REFILL -> refill(machine, n, share);
            case SWAP_IN -> swapIn(machine, n, share);
            case REFUSAL -> refusal(machine, n);
            case FORK_AND_EXIT -> {
                Manager manager = withProcesses(machine, n, /* pages= */ 16);
                yield nanosForEach(CALLS, _ -> {
                    manager.fork(0, 1);
                    manager.exit(1);
                });
            }
            case FORK_AND_MREMAP -> {
                Manager manager = withProcesses(machine, n, /* pages= */ n);
                fill(manager, /* pages= */ 1);
                yield nanosForEach(n - 1, i -> {
                    manager.fork(0, i + 1);
                    manager.mremap(i + 1, /* page= */ 0, /* pages= */ 1, /* to= */ i + 1, /* newPages= */ 1);
                });
            }
            case CMA_ALLOC -> {
                Manager manager =
                        new Manager(machine.applyTo(Config.ofFrames(2 * n).withCma(n)));
                yield nanosForEach(n, _ -> manager.cmaAlloc(1));
            }
            case CHAIN_OF_FORKS, SHARED_PAGE_OUT, SHARED_SWAPOFF, SHARED_SWAP_IN, SHARED_MUNMAP -> share(machine, n);
        };
    }

    private static double refill(Machine machine, int frames, double share) {
        Manager manager = new Manager(machine.applyTo(Config.ofFrames(frames).withSwap(0)));
        int pages = (int) (frames * share);
        fill(manager, pages);
        Random random = new Random(1);
        return nanosForEach(CALLS, _ -> {
            int page = random.nextInt(pages);
            manager.dontNeed(0, page, 1);
            manager.store(0, pointerTo(page), (byte) 0);
        });
    }

    private static double swapIn(Machine machine, int frames, double share) {
        Manager manager = new Manager(machine.applyTo(Config.ofFrames(frames)));
        int pages = frames + (int) (frames * share);
        fill(manager, pages);
        manager.fork(0, 1);
        Random random = new Random(1);
        double nanos = nanosForEach(CALLS, i -> manager.load(i % 2, pointerTo(random.nextInt(pages))));
        return nanos * CALLS / manager.count(VmEvent.SWAP_IN);
    }

    private static double refusal(Machine machine, int frames) {
        Manager manager = new Manager(machine.applyTo(Config.ofFrames(frames).withSwap(0)));
        fill(manager, frames);
        manager.mmap(0, frames, /* pages= */ 1, Prot.RW, /* tagged= */ true);
        IntConsumer refusedStore = _ -> {
            try {
                manager.store(0, pointerTo(frames), (byte) 0);
            } catch (Memory.Refused _) {
                return;
            }
            throw new IllegalStateException("a full machine has taken another page");
        };
        return nanosForEach(CALLS, refusedStore);
    }

    private double share(Machine machine, int processes) {
        Manager manager = withProcesses(machine, processes, /* pages= */ 1);
        fill(manager, /* pages= */ 1);
        double fork = nanosForEach(processes - 1, pid -> manager.fork(pid, pid + 1));
        double pageOut = nanosOf(() -> manager.pageOut(0, 0, 1)) / processes;
        double swapoff = nanosOf(manager::swapoff) / processes;
        manager.swapon();
        manager.pageOut(0, 0, 1);
        double swapIn = nanosForEach(processes, pid -> manager.load(pid, pointerTo(0)));
        double munmap = nanosForEach(processes, pid -> manager.munmap(pid, 0, 1));
        return switch (this) {
            case CHAIN_OF_FORKS -> fork;
            case SHARED_PAGE_OUT -> pageOut;
            case SHARED_SWAPOFF -> swapoff;
            case SHARED_SWAP_IN -> swapIn;
            default -> munmap;
        };
    }

    private static Manager withProcesses(Machine machine, int processes, int pages) {
        return new Manager(machine.applyTo(Config.ofFrames(FEW_FRAMES).withProcesses(processes, pages)));
    }

    /** A store of 0 takes a frame, and none of Java's heap. */
    private static void fill(Manager manager, int pages) {
        manager.mmap(0, 0, pages, Prot.RW, /* tagged= */ true);
        for (int page = 0; page < pages; page++) {
            manager.store(0, pointerTo(page), (byte) 0);
        }
    }

    private static long pointerTo(int page) {
        return Memory.pointer(page, /* offset= */ 0, /* tag= */ 0);
    }

    private static double nanosForEach(int count, IntConsumer call) {
        return nanosOf(() -> {
                    for (int i = 0; i < count; i++) {
                        call.accept(i);
                    }
                })
                / count;
    }
}
