package dev.pagetwin.spec.syscall;

import java.util.List;
import java.util.Locale;

/** An argument of a call: a small integer, or one of some words. The least value is the default. */
public enum Arg {
    /** The calling process. */
    MM("A", "B", "C"),
    CHILD("A", "B", "C"),
    /** The first page, counted from the start of the address range under test. */
    VA(0, 4095),
    /** The first page of the program's file. */
    OFF(0, 4095),
    /** The number of pages. */
    LEN(1, 4096),
    /** The first page of the destination. */
    TO(0, 4095),
    /** The pages that mremap adds at the end. */
    GROW(0, 4095),
    DONTUNMAP,
    PROT("rw", "ro", "none"),
    MTE,
    /** Anonymous memory, a shared or private mapping of the program's file, or {@code MAP_DROPPABLE}. */
    MAP("anon", "shared", "private", "droppable"),
    POPULATE,
    NORESERVE,
    GROWSDOWN,
    /** Maps device memory in place of the file ({@code VM_PFNMAP}). */
    DEVICE,
    /** The mapping goes on for 4 GiB beyond the range under test, so that it owns whole page tables. */
    WIDE,
    /** The first granule in each page. */
    GRANULE(0, Content.GRANULES - 1),
    GRANULES(1, Content.GRANULES),
    /** The byte that fills a granule. */
    DATA(0, Content.TORN - 1),
    TAG(0, Content.TAGS - 1),
    /** Whether the value that is stored counts up from page to page, or also from granule to granule. */
    VARY("no", "by-page", "by-granule"),
    MODE("missing", "wp", "missing+wp", "minor"),
    /** The registration ends the mode for write protection, which some kernels refuse. */
    ENDS_WP,
    /** Whether to write-protect. */
    WP,
    NODE(0, 1),
    /** The interface that migrates. */
    VIA("move_pages", "mbind", "migrate_pages"),
    /** The interface that looks at the page tables, the page cache or swap. */
    WALK(
            "pagemap",
            "mincore",
            "smaps",
            "numa_maps",
            "clear_refs",
            "pagemap_scan",
            "move_pages",
            "get_mempolicy",
            "futex",
            "msync",
            "lseek",
            "cachestat",
            "swaps"),
    /** A setting in sysfs or debugfs. */
    KNOB(
            "ksm-zero-pages",
            "ksm-per-node",
            "ksm-sharing",
            "thp-zero-page",
            "thp-defrag",
            "thp-max-ptes-none",
            "fault-around",
            "ksm-smart-scan",
            "zswap-shrinker",
            "proactive-compaction"),
    /** A number of processes. */
    COUNT(1, 200),
    /** The size of the address range under test and of the file, in pages. */
    PAGES(1, 4096),
    /** The pages of that range that lie below a page table boundary. */
    BELOW(0, 4095),
    /** If not 0, all memory is hugetlb of this order, and "page" means such a huge page. */
    HUGETLB(0, 13),
    /** The range starts at address 0, where arithmetic on addresses wraps. It has at most 32 base pages. */
    LOW,
    /** System calls get tagged pointers wherever the tagged address ABI allows them. */
    TAGGED,
    /** The program's file is a memfd, or lies on a disk file system. Unchecked programs: it is read-only and executable. */
    FILE("memfd", "disk", "text"),
    /** If not 0, the pages of a memfd lie around byte 2 to the power of this, as those of the range lie around its boundary. */
    ORIGIN(0, 62),
    /** The memfd has {@code F_SEAL_SHRINK}. */
    SEALED,
    /** The swap device: synchronous (zram, brd), asynchronous (loop), one that soon is full, a file, or a zram that reuses its only slot. */
    SWAP("zram", "brd", "loop", "tiny", "file", "one-slot"),
    /** A folio order. */
    ORDER(0, 13),
    /** Whether all smaller folio orders are enabled too. */
    SMALLER,
    ZSWAP,
    MGLRU,
    READAHEAD("vma", "cluster", "none"),
    /** If not 0, {@code memory.max} in pages. */
    LIMIT(0, 4096),
    /** Asynchronous I/O makes progress only while the program waits. */
    SLOW_IO,
    /** {@link #FAIL_NTH} also counts swap reads and writes. */
    IO_ERRORS,
    /** With 2, the second thread of a race has its own CPU and TLB, and can run while the first holds a spinlock. */
    CPUS(1, 2),
    /** The kernel charges its own memory to cgroups, which is its default. Decided at boot, like {@link #CPUS}. */
    KMEM,
    /**
     * The program may make calls and races that the specification does not define. What it reads is not judged, but
     * the kernel must not crash, stall or leak.
     */
    UNCHECKED,
    /** Unchecked programs: what a thread that reads userfaultfd's events does about a fault. */
    HANDLER("none", "fill", "unregister", "register"),
    /** Unchecked programs: the hugetlb pool has enough pages, too few, or only surplus pages. */
    POOL("ample", "tight", "surplus"),
    /** Any call: its n-th allocation fails. A call that fails by this is repeated without, and must then complete. */
    FAIL_NTH(0, 1000),
    /** Any call: this many following calls run in another thread, starting {@link #DELAY} into this one. */
    RACE(0, 4),
    /** Any call: the process gets SIGKILL, {@link #DELAY} into the call. */
    KILL,
    /** In nanoseconds, which under QEMU's icount are instructions. */
    DELAY(0, 100_000_000);

    private final int min;
    private final int max;
    private final List<String> words;

    Arg() {
        this("no", "yes");
    }

    Arg(String... words) {
        this.min = 0;
        this.max = words.length - 1;
        this.words = List.of(words);
    }

    Arg(int min, int max) {
        this.min = min;
        this.max = max;
        this.words = List.of();
    }

    public int min() {
        return min;
    }

    public int max() {
        return max;
    }

    /** The names of the values from 0 on; empty for a number. */
    public List<String> words() {
        return words;
    }

    /** The name in a counterexample, such as {@code fail-nth}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** A value as a counterexample spells it. */
    public String text(int value) {
        return words.isEmpty() ? Integer.toString(value) : words.get(value);
    }

    /**
     * The inverse of {@link #text(int)}.
     *
     * @throws IllegalArgumentException if the text is no value of this argument
     */
    public int parse(String text) {
        int value = words.isEmpty() && text.matches("\\d{1,9}") ? Integer.parseInt(text) : words.indexOf(text);
        if (value < min || value > max) {
            String expected = words.isEmpty() ? min + " to " + max : String.join(", ", words);
            throw new IllegalArgumentException("found " + text() + "=" + text + ", expected " + expected);
        }
        return value;
    }
}
