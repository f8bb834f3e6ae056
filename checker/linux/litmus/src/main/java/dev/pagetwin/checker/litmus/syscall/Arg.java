package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.List;
import java.util.Locale;

/**
 * The arguments of a {@link Call}; {@code FAIL_NTH} is written {@code fail-nth}. After its help text, a constant has
 * nothing (a flag), the words of a choice, or the bounds of a number. Values are integers, and the first is the
 * default. A program works on one range of addresses, the test range, and on one file, by default a memfd.
 */
public enum Arg {
    // The process, and the pages that a call works on.
    MM("the calling process", "A B C"),
    CHILD("the new process", "A B C"),
    VA("the first page, counted from the start of the test range", 0, 8191),
    OFF("the first page in the file", 0, 8191),
    LEN("the number of pages, by default 1", 1, 8192),
    TO("the first page of the destination", 0, 8191),

    // mremap, mmap and mprotect.
    GROW("the pages that mremap() adds", 0, 8191),
    SHRINK("the pages that mremap() unmaps at the end", 0, 8191),
    DONTUNMAP("MREMAP_DONTUNMAP"),
    PROT("the protection, by default read and write", "rw ro none rx"),
    MTE("PROT_MTE"),
    /** {@code shared} and {@code private} map the program's file. The other two map anonymous memory. */
    MAP("anonymous, the file shared or private, or MAP_DROPPABLE", "anon shared private droppable"),
    POPULATE("faults the pages in at once"),
    NORESERVE("MAP_NORESERVE"),
    GROWSDOWN("MAP_GROWSDOWN"),
    DEVICE("maps device memory through /dev/mem"),
    WIDE("the mapping goes on for 4 GiB, and so owns whole page tables"),
    BEYOND("the mapping ends past the largest file size"),

    // Reads and writes.
    GRANULE("the first granule in each page", 0, Content.GRANULES - 1),
    GRANULES("the number of granules in each page", 1, Content.GRANULES),
    /** The values from {@link Content#NOISE} on stand for pseudo-random bytes, which do not compress. */
    DATA("the byte that fills a granule; noise from " + Content.NOISE + " on", 0, Content.WRITABLE_BYTES - 1),
    TAG("the MTE tag", 0, Content.TAGS - 1),
    VARY("the value counts up by page, or also by granule", "no by-page by-granule"),
    IO("the I/O is buffered, O_DIRECT on the whole page, or RWF_DONTCACHE", "buffered direct dontcache"),

    // userfaultfd.
    MODE("the userfaultfd mode", "missing wp missing+wp minor"),
    /**
     * Lets {@code uffd.register} end the WP mode of a range. A program must ask for this, because some kernels refuse
     * it.
     */
    ENDS_WP("the range may be in WP mode before"),
    WP("write-protects"),
    SCAN("uses PAGEMAP_SCAN in place of read()"),

    // The calls guest.*, for which the test process runs a KVM guest of its own.
    LOG("the guest's memory slot logs dirty pages, and a write must show in that log"),
    /** Gives {@code KVM_ARM_MTE_COPY_TAGS} a buffer that is too short, so that the copy stops at the last page. */
    CUT("the buffer ends before the tags of the last page"),
    /** Which invalid request {@code guest.refusal} makes to KVM, as in {@code guest.refusal flaw=too-long}. */
    FLAW(
            "what is wrong, by default the flags of KVM_ARM_MTE_COPY_TAGS",
            "flags reserved-0 reserved-1 address length too-long no-slot peek-buffer poke-buffer"
                    + " logging no-mte late-mte file-slot"),

    // The calls mte.*, each of which tests one thread's MTE settings: see ThreadAbi.
    ENABLE("PR_TAGGED_ADDR_ENABLE"),
    CHECKS("the tag check modes that the thread asks for", "none sync async both"),
    STORE_ONLY("PR_MTE_STORE_ONLY"),
    INCLUDE("the include mask, with one bit for each tag", 0, (1 << Content.TAGS) - 1),
    TCO("PSTATE.TCO is set"),
    PREFERRED("the CPU's mte_tcf_preferred", "unchanged async sync asymm"),
    /**
     * An event between a thread's choice of MTE settings and the test's look at them. The less obvious values are:
     *
     * <ul>
     *   <li>{@code switch}: a thread with other settings runs;
     *   <li>{@code preempt}: the same, after an interrupt;
     *   <li>{@code move}: the thread migrates to the CPU that has the {@link #PREFERRED} mode;
     *   <li>{@code handler}: a signal arrives, and the test looks from inside its handler;
     *   <li>{@code ptrace}: a tracer chooses the settings, in place of prctl().
     * </ul>
     */
    ACROSS(
            "what comes between the settings and the observation",
            "nothing switch preempt move clone fork exec handler sigreturn ptrace"),
    /** Which value {@code mte.state} reads and returns, as in {@code mte.state show=tco}. */
    SHOW(
            "what is returned, by default PR_GET_TAGGED_ADDR_CTRL",
            "control regset tco generated-tags initial-tags hwcap async-faults preferred boot-preferred"),
    /** {@code kernel-load} passes the pointer to write(), and {@code kernel-store} to read(). */
    BY("the access, by default a load; the kernel's are write() and read()", "load store kernel-load kernel-store"),
    /** Lets the kernel copy three granules, of which only the middle one can have the wrong tag. */
    AMID("the kernel's access is in the middle of a buffer whose other tags match"),
    SIGSEGV("how the thread takes SIGSEGV; tag-bits is SA_EXPOSE_TAGBITS", "handled tag-bits blocked ignored"),
    /** Which system call gets a pointer with a tag, as in {@code mte.pointer in=munmap}. */
    IN(
            "where the pointer goes, by default to mprotect()",
            "mprotect madvise mlock msync mincore munmap mremap mremap-to mmap brk uffd-range uffd-dst"
                    + " mmap-hint shmat shmdt"),
    /** Which invalid request the kernel must refuse, as in {@code mte.refusal of=unknown-bit}. */
    OF(
            "what is wrong, by default the unused arguments of prctl()",
            "set-arguments get-arguments disabled-abi peek-hole poke-hole peek-untagged poke-untagged"
                    + " peek-buffer poke-buffer peek-short poke-short kernel-buffer iovec read-only-iovec"
                    + " undumpable unknown-bit preference store-only"),

    // Calls that must not change what a process reads, such as migration, inspection and hibernation.
    NODE("the NUMA node", 0, 1),
    VIA("the system call that migrates, by default move_pages()", "move_pages mbind migrate_pages"),
    MOVE("the pages that may move: MPOL_MF_MOVE_ALL or MPOL_MF_MOVE", "all exclusive"),
    /** Through which kernel interface {@code inspect} looks at the pages, as in {@code inspect walk=smaps}. */
    WALK(
            "the interface, by default pagemap",
            "pagemap mincore smaps numa_maps clear_refs pagemap_scan move_pages get_mempolicy"
                    + " futex msync lseek cachestat swaps"),
    KNOB(
            "the sysfs or debugfs setting, by default KSM's use_zero_pages",
            "ksm-zero-pages ksm-per-node ksm-sharing thp-zero-page thp-defrag"
                    + " thp-max-ptes-none fault-around ksm-smart-scan zswap-shrinker proactive-compaction"
                    + " hugetlb-pool"),
    /** The default, {@code pages}, reports the first, the middle and the last page of the call's range. */
    VIEW(
            "what is reported: three pages, the process's VMAs, the system's counters, the file's holes, each page,"
                    + " or the THP counters of every size",
            "pages process system file each thp"),
    /**
     * {@code observe} reports this frame for an address without a present PTE, so a test can follow an unmapped page.
     */
    PFN("if not 0, the frame that is reported for a page without one", 0, 999_999_999),
    /** How long {@code sleep} sleeps, or how much extra time {@code reclaim} and {@code kswapd} get. */
    WAIT("microseconds to sleep, or for which reclaim may try longer", 0, 1_000_000),
    /** How many idle processes {@code fork.idle} creates, and then ends. */
    COUNT("the number of children", 1, 200),
    /** Makes {@code hibernate} fail, since its image of the memory does not fit on the device. */
    NO_ROOM("the swap device is too small for the image"),

    // The settings of a program's first line, "setup". A few calls change these later.
    PAGES("the size of the test range and of the program's file", 1, 8192),
    /** With {@code below=3}, pages 0 to 2 of the test range are in one page table, and page 3 starts the next. */
    BELOW("the pages of the range below a page table boundary", 0, 8191),
    HUGETLB("if not 0, each page is a hugetlb page of this order", 0, 13),
    /** At address 0, arithmetic on addresses wraps. The range has at most 32 base pages. */
    LOW("the test range starts at address 0"),
    TAGGED("system calls get tagged pointers"),
    /** With {@code large-blocks}, a file system block has 64 KB, which gives the page cache a minimum folio order. */
    FILE("the file is a memfd, or on ext4; text is mapped executable", "memfd disk text large-blocks"),
    /** Tests large file offsets: with {@code origin=32 below=3}, page 3 of the memfd is at the offset 4 GiB. */
    ORIGIN("the file's pages lie around byte 2 to the power of this", 0, 62),
    SEALED("the memfd has F_SEAL_SHRINK"),
    /**
     * {@code zram} and {@code brd} are synchronous, and {@code loop} is asynchronous. {@code tiny} is soon full.
     * {@code file} is a swap file. {@code one-slot} is a zram that reuses its only slot, and {@code zram-backed} is a
     * zram with a backing device.
     */
    SWAP("the swap device; tiny (loop) and one-slot (zram) fill up", "zram brd loop tiny file one-slot zram-backed"),
    ORDER("the folio order", 0, 13),
    SMALLER("all smaller folio orders are enabled too"),
    ZSWAP("zswap is enabled"),
    MGLRU("the multi-gen LRU is enabled"),
    READAHEAD("the swap readahead, by default VMA-based", "vma cluster none"),
    LIMIT("if not 0, memory.max in pages", 0, 4096),
    SLOW_IO("asynchronous I/O advances only while the program waits"),
    /**
     * With {@code yes}, no work outlasts a call, as in the model, so the two can be compared. With {@code checked},
     * each {@code observe} without {@code view=} also checks that its pages were reclaimed and mlocked correctly.
     */
    SETTLED(
            "I/O ends and the LRU batches are drained before each call; if checked, each observe is held to the rules on"
                    + " reclaim and mlock",
            "no yes checked"),
    IO_ERRORS("fail-nth also counts swap reads and writes"),
    /** With 2, each thread of a race has its own CPU and TLB, so one can run while the other holds a spinlock. */
    CPUS("the second thread of a race has its own CPU", 1, 2),
    /** The kernel's default is to charge its own memory to cgroups. Decided at boot, like {@link #CPUS}. */
    KMEM("kernel memory is charged to the cgroup, and free pages are poisoned"),
    /** The memory of the machine that runs the kernel under test, decided at boot. */
    RAM("the guest has room to hibernate, or for gigantic hugetlb pages", "usual large gigantic"),
    /** Allows calls and races whose result pagetwin cannot predict. */
    UNCHECKED("reads are judged only against the base; crashes and leaks count"),
    /**
     * By default, a userfault is a SIGBUS. {@code fill} supplies or unprotects the page, and {@code register} changes
     * its mode.
     */
    HANDLER("what a thread does about userfaults, in place of SIGBUS", "none fill unregister register"),
    TRACKING("userfaultfd has UFFD_FEATURE_WP_UNPOPULATED, or WP_ASYNC", "plain unpopulated async"),
    POOL("the hugetlb pool is too small, or has only surplus pages", "ample tight surplus"),

    /**
     * A call that then returns an error is repeated without injection, and must complete. Invisible calls are not
     * repeated, and in an unchecked program only fork is.
     */
    FAIL_NTH("the n-th allocation in the call fails", 0, 1000),
    /** The call must return this error, and change nothing. */
    ERROR("the call must fail with this error", "none EPERM ENOMEM EACCES EFAULT EINVAL"),
    /** Only for {@link CallType#passesAddress}. The result is not predicted, but compared with the base's. */
    VA_TAG("the tag on the address of page va=; needs unchecked=yes", 0, Content.TAGS - 1),
    TO_TAG("the tag on the address of page to=; needs unchecked=yes", 0, Content.TAGS - 1),

    // Races. After delay=, a second thread starts on the race=N calls that follow.
    RACE("this many following calls run in a second thread", 0, 4),
    KILL("the process gets SIGKILL during the call"),
    DELAY("nanoseconds (instructions in QEMU) until the race or SIGKILL", 0, 100_000_000),
    /**
     * On one CPU, {@code resume=500} interrupts a call of the second thread after 500 ns, and the first thread goes on.
     */
    RESUME("nanoseconds into this racing call until the first thread goes on", 0, 100_000_000),
    RESUME_FLUSH("on two CPUs, the first thread goes on while this racing call's n-th TLB flush is under way", 0, 999);

    /** The arguments that every call but the setup takes. */
    public static final List<Arg> COMMON =
            List.of(MM, FAIL_NTH, ERROR, VA_TAG, TO_TAG, RACE, KILL, DELAY, RESUME, RESUME_FLUSH);

    private final String meaning;
    private final int min;
    private final int max;
    private final List<String> words;

    Arg(String meaning) {
        this(meaning, "no yes");
    }

    Arg(String meaning, String words) {
        this.meaning = meaning;
        this.words = List.of(words.split(" "));
        this.min = 0;
        this.max = this.words.size() - 1;
    }

    Arg(String meaning, int min, int max) {
        this.meaning = meaning;
        this.words = List.of();
        this.min = min;
        this.max = max;
    }

    static Arg named(String text) {
        return valueOf(text.toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    public String meaning() {
        return meaning;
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

    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public String text(int value) {
        return words.isEmpty() ? Integer.toString(value) : words.get(value);
    }

    /** @throws IllegalArgumentException if the text is no value of this argument */
    public int parse(String text) {
        boolean isNumber = words.isEmpty() && text.matches("\\d{1,9}");
        // Unknown text gives -1, which is out of range.
        int value = isNumber ? Integer.parseInt(text) : words.indexOf(text);
        if (value < min || value > max) {
            String expected = words.isEmpty() ? min + " to " + max : String.join(", ", words);
            throw new IllegalArgumentException("found " + text() + "=" + text + ", expected " + expected);
        }
        return value;
    }
}
