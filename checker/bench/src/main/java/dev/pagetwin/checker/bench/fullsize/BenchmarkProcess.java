package dev.pagetwin.checker.bench.fullsize;

import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * The benchmark's workload: one process of a given size, on which one mm operation is run. Use {@link #prepare} first,
 * and then {@link #run}, which is the part to time.
 *
 * <p>The first tenth of the pages is in a PROT_MTE VMA, and so has memory tags. The process is either <i>fresh</i> or
 * <i>aged</i>. A fresh process gets its pages in address order, so neighbouring pages have consecutive PFNs and swap
 * slots. For an aged process, any faults and swap-outs in {@code prepare} happen in random order.
 */
final class BenchmarkProcess {
    /** The mm operations that the benchmark can time. */
    static final List<String> OPERATIONS =
            List.of("populate", "fork", "exit", "munmap", "mprotect", "mremap", "swap-out", "swap-in", "swapoff");

    /** The number of 16-byte granules in a page of 4 KiB. Each granule has its own memory tag (arm64 MTE). */
    static final int GRANULES = 256;

    private static final int PARENT = 0;
    private static final int CHILD = 1;

    /** The process's memory starts at virtual page 0. Page frames and swap slots are also handed out from 0. */
    private static final int FIRST_VA = 0;

    private static final int FIRST_PFN = 0;
    private static final int FIRST_SLOT = 0;

    /** The value that is stored in every page. */
    private static final int PAGE_DATA = 3;

    /** This many neighbouring granules have the same tag. */
    private static final int GRANULES_PER_TAG_RUN = 8;

    /** The implementation that performs the operations. */
    private final MemoryManager manager;

    private final int pages;
    private final int taggedPages;
    private final boolean isAged;
    private final RandomGenerator random = new SplittableRandom(1);

    BenchmarkProcess(MemoryManager manager, int pages, boolean isAged) {
        this.manager = manager;
        this.pages = pages;
        this.taggedPages = pages / 10;
        this.isAged = isAged;
    }

    private int[] shuffledAddresses() {
        int[] order = IntStream.range(0, pages).toArray();
        for (int i = pages - 1; i > 0; i--) {
            int j = random.nextInt(i + 1);
            int swapped = order[i];
            order[i] = order[j];
            order[j] = swapped;
        }
        return order;
    }

    private void populate() {
        if (!isAged) {
            manager.populate(PARENT, FIRST_VA, pages, FIRST_PFN, PAGE_DATA);
            return;
        }
        int[] order = shuffledAddresses();
        for (int i = 0; i < pages; i++) {
            manager.populate(PARENT, order[i], /* len= */ 1, /* firstPfn= */ i, PAGE_DATA);
        }
    }

    private void swapOut() {
        if (!isAged) {
            manager.swapOut(PARENT, FIRST_VA, pages, FIRST_SLOT);
            return;
        }
        int[] order = shuffledAddresses();
        for (int i = 0; i < pages; i++) {
            manager.swapOut(PARENT, order[i], /* len= */ 1, /* firstSlot= */ i);
        }
    }

    /** The tag of a granule: an arbitrary pattern of the values 1 to 15, which differs between neighbouring pages. */
    static int patternTagAt(int va, int granule) {
        return 1 + (va * 7 + granule / GRANULES_PER_TAG_RUN) % 15;
    }

    /** Sets up the state that the operation needs. For "exit", that is a forked child, which will then exit. */
    void prepare(String operation) {
        // There are two VMAs: the tagged pages, and directly behind them the untagged pages.
        manager.mmap(PARENT, FIRST_VA, taggedPages, /* mte= */ true);
        manager.mmap(PARENT, firstUntaggedVa(), untaggedPages(), /* mte= */ false);
        if (operation.equals("populate")) {
            return;
        }
        populate();
        manager.setTagPattern(PARENT, FIRST_VA, taggedPages);
        switch (operation) {
            case "exit" -> manager.fork(PARENT, CHILD);
            case "swap-in", "swapoff" -> swapOut();
            default -> {}
        }
    }

    private int firstUntaggedVa() {
        return FIRST_VA + taggedPages;
    }

    private int untaggedPages() {
        return pages - taggedPages;
    }

    void run(String operation) {
        switch (operation) {
            case "populate" -> manager.populate(PARENT, FIRST_VA, pages, FIRST_PFN, PAGE_DATA);
            case "fork" -> manager.fork(PARENT, CHILD);
            case "exit" -> manager.exit(CHILD);
            case "munmap" -> manager.munmap(PARENT, FIRST_VA, pages);
            case "mprotect" -> {
                // Make both VMAs read-only.
                manager.mprotect(PARENT, FIRST_VA, taggedPages, /* mte= */ true);
                manager.mprotect(PARENT, firstUntaggedVa(), untaggedPages(), /* mte= */ false);
            }
            case "mremap" -> {
                // Move both VMAs up by the size of the process.
                manager.mremap(PARENT, FIRST_VA, taggedPages, /* to= */ FIRST_VA + pages);
                manager.mremap(PARENT, firstUntaggedVa(), untaggedPages(), /* to= */ firstUntaggedVa() + pages);
            }
            case "swap-out" -> manager.swapOut(PARENT, FIRST_VA, pages, FIRST_SLOT);
            case "swap-in" -> manager.swapIn(PARENT, FIRST_VA, pages, FIRST_PFN);
            case "swapoff" -> manager.swapoff(FIRST_PFN);
            default -> throw new IllegalArgumentException(operation);
        }
    }

    /**
     * Describes what is mapped at an address, so that two implementations can be compared.
     *
     * @param index below {@link #addressCount}; counts first through the parent's addresses, then through the child's
     */
    String describeAddress(int index) {
        int addressesPerProcess = 2 * pages;
        return manager.describe(/* mm= */ index / addressesPerProcess, /* va= */ index % addressesPerProcess);
    }

    /**
     * The number of addresses that an operation may touch. There are two processes, and each has two ranges of
     * {@code pages} addresses: the mapped range, and the range that mremap moves it to.
     */
    int addressCount() {
        return 4 * pages;
    }
}
