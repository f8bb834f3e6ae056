package dev.pagetwin.checker.kernel.calls;

import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Something that not every kernel has. It is probed by running a small program, and never inferred from a version. In a
 * probe, {@code CONT} and {@code PMD} stand for the folio orders of a contpte block and of a PMD mapping.
 */
public enum Feature {
    ZRAM("swap on zram", "setup swap=zram; mmap", word(Arg.SWAP, "zram").or(word(Arg.SWAP, "one-slot"))),
    BRD("swap on brd", "setup swap=brd; mmap", word(Arg.SWAP, "brd")),
    LOOP(
            "swap on a loop device",
            "setup swap=loop; mmap",
            word(Arg.SWAP, "loop").or(word(Arg.SWAP, "tiny"))),
    SWAP_FILE("swap on a file", "setup swap=file; mmap", word(Arg.SWAP, "file")),
    MTE("PROT_MTE", "mmap mte=yes", arg(Arg.MTE)),
    MTHP("mTHP", "setup order=2; mmap", use -> use.order(Arg.ORDER) < 0),
    THP("PMD-mapped THP", "setup order=PMD; mmap", use -> use.order(Arg.ORDER) > 0),
    HUGETLB("contpte hugetlb", "setup hugetlb=CONT; mmap", use -> use.order(Arg.HUGETLB) < 0),
    HUGETLB_PMD("PMD hugetlb", "setup hugetlb=PMD; mmap", use -> use.order(Arg.HUGETLB) > 0),
    HUGETLB_MTE(
            "PROT_MTE on hugetlb",
            "setup hugetlb=CONT; mmap mte=yes",
            arg(Arg.MTE).and(use -> use.setup().has(Arg.HUGETLB))),
    DISK("files on disk", "setup file=disk; mmap map=shared", arg(Arg.FILE)),
    DEVICE("device memory (/dev/mem)", "setup unchecked=yes; mmap map=shared device=yes", arg(Arg.DEVICE)),
    LOW("mappings at address 0", "setup low=yes; mmap; uffd.register", arg(Arg.LOW)),
    UDMABUF("udmabuf", "setup sealed=yes; file.write; file.udmabuf", arg(Arg.SEALED)),
    DROPPABLE("MAP_DROPPABLE", "mmap map=droppable", word(Arg.MAP, "droppable")),
    GUARD(
            "guard regions",
            "mmap map=shared; madvise.guard-install",
            calls(CallType.GUARD_INSTALL, CallType.GUARD_REMOVE)),
    PIN("pins (io_uring)", "mmap; pin", calls(CallType.PIN, CallType.DMA, CallType.UNPIN)),
    REMOTE_ACCESS("process_vm_readv", "mmap; vm.read", calls(CallType.VM_READ, CallType.VM_WRITE)),
    UFFD("userfaultfd", "mmap; uffd.register", use -> use.call().type().text().startsWith("uffd.")),
    UFFD_WP(
            "userfaultfd WP",
            "mmap map=shared; uffd.register mode=wp",
            word(Arg.MODE, "wp").or(word(Arg.MODE, "missing+wp")).or(calls(CallType.UFFD_PROTECT))),
    UFFD_MINOR(
            "userfaultfd MINOR",
            "mmap map=shared; uffd.register mode=minor",
            word(Arg.MODE, "minor").or(calls(CallType.UFFD_CONTINUE))),
    UFFD_ENDS_WP(
            "leaving userfaultfd WP mode", "mmap; uffd.register mode=wp; uffd.register ends-wp=yes", arg(Arg.ENDS_WP)),
    UFFD_MOVE(
            "UFFDIO_MOVE",
            "setup pages=2; mmap len=2; store; uffd.register va=1; uffd.move to=1",
            calls(CallType.UFFD_MOVE)),
    SOFT_OFFLINE("soft offline", "mmap; store; soft-offline", calls(CallType.SOFT_OFFLINE)),
    KSM("KSM", "mmap; ksm", calls(CallType.KSM, CallType.UNMERGEABLE)),
    SPLIT("split_huge_pages", "mmap; split", calls(CallType.SPLIT)),
    MIGRATE("NUMA migration", "mmap; store; migrate node=1", calls(CallType.MIGRATE)),
    NUMA_BALANCING(
            "NUMA balancing",
            "mmap; store; migrate node=1; numa.scan; load",
            calls(CallType.NUMA_SCAN),
            "numa_hint_faults"),
    FILE_THP(
            "THP for read-only files",
            "setup pages=512 order=PMD file=text unchecked=yes; mmap len=512 map=private prot=ro populate=yes; collapse len=512",
            word(Arg.FILE, "text")),
    MEMCG("memory cgroups", "setup limit=64; reclaim", calls(CallType.RECLAIM).or(arg(Arg.LIMIT))),
    MGLRU("MGLRU", "setup mglru=yes; mmap", arg(Arg.MGLRU)),
    FAIL_NTH("allocation failures", "munmap fail-nth=1", arg(Arg.FAIL_NTH)),
    IO_ERRORS("I/O errors", "setup io-errors=yes; mmap", arg(Arg.IO_ERRORS)),
    // The specification lets these calls do nothing. Without a probe, a kernel in which they never work would pass.
    POPULATE("MADV_POPULATE", "setup tagged=yes; mmap; madvise.populate-read; madvise.populate-write", ""),
    ADVICE("paging advice", "setup tagged=yes; mmap; store; madvise.cold; madvise.pageout; madvise.willneed", ""),
    QUERIES(
            "mincore, msync and futex",
            "setup tagged=yes; mmap map=shared; store; inspect walk=mincore; inspect walk=msync; inspect walk=futex",
            ""),
    PROC_WALKS("pagemap and smaps", "mmap; store; inspect; inspect walk=smaps; inspect walk=clear_refs", ""),
    MEMPOLICY(
            "memory policies",
            "setup tagged=yes; mmap; store; migrate node=1 via=mbind; inspect walk=get_mempolicy; migrate via=migrate_pages",
            ""),
    VMSPLICE("vmsplice", "setup tagged=yes; mmap; hold", ""),
    FALLOCATE("fallocate and fsync", "fallocate; file.sync", ""),
    SWAPOFF(
            "swapoff with pages in swap",
            "setup pages=2; mmap; mmap va=1 map=shared; store len=2 data=1; madvise.pageout len=2; swapoff",
            ""),
    UFFD_SHMEM("UFFDIO_COPY on shmem", "mmap map=shared; uffd.register; uffd.copy", ""),
    UFFD_HUGETLB("UFFDIO_COPY on hugetlb", "setup hugetlb=CONT; mmap; uffd.register; uffd.copy", ""),
    THP_SPLIT("splitting a THP", "setup pages=512 order=PMD; mmap len=512; store; split", "thp_split_page"),
    COLLAPSE("MADV_COLLAPSE", "setup pages=512 order=PMD; thp; mmap len=512; store; collapse len=512", ""),
    COLLAPSE_SHMEM(
            "MADV_COLLAPSE on shmem",
            "setup pages=512 order=PMD; thp; mmap len=512 map=shared; store; collapse len=512",
            ""),
    KSM_MERGE("merging by KSM", "setup pages=2; mmap len=2; store len=2 data=1; ksm len=2; store", "cow_ksm"),
    MOVE_PAGES("migration by move_pages", "mmap; store; migrate; migrate node=1", "pgmigrate_success"),
    LAZY_FREE("reclaim after MADV_FREE", "mmap; store; madvise.free; madvise.pageout", "pglazyfreed"),
    RECLAIM(
            "reclaim from the LRU",
            "setup pages=64; mmap len=64; store len=64 data=1; reclaim len=64; reclaim len=64",
            "pswpout"),
    RECLAIM_MGLRU(
            "reclaim with MGLRU",
            "setup pages=64 mglru=yes; mmap len=64; store len=64 data=1; reclaim len=64; reclaim len=64",
            "pswpout"),

    ZSWAP("zswap", "zswap zswap=yes", arg(Arg.ZSWAP).or(calls(CallType.ZSWAP))),
    ZSWAP_STORE(
            "storing in zswap",
            "setup zswap=yes; mmap; store data=1; madvise.pageout; swapoff swap=loop; madvise.pageout",
            "zswpout"),

    /** Depends on QEMU, and has no probe. */
    TWO_CPUS("races on two CPUs", "", arg(Arg.CPUS));

    /** A call in a program with this setup. */
    record Use(Call setup, Call call, int pmdOrder) {
        /** 0 if the call asks for no folio order, negative for one below a PMD's, else positive. */
        int order(Arg arg) {
            return !call.has(arg) ? 0 : call.get(arg) < pmdOrder ? -1 : 1;
        }
    }

    private final String text;
    private final String probe;
    private final Predicate<Use> needed;

    private final String event;

    Feature(String text, String probe, Predicate<Use> needed) {
        this(text, probe, needed, "");
    }

    Feature(String text, String probe, String event) {
        this(text, probe, use -> false, event);
    }

    Feature(String text, String probe, Predicate<Use> needed, String event) {
        this.event = event;
        this.text = text;
        this.probe = probe.startsWith("setup") ? probe : "setup; " + probe;
        this.needed = needed;
    }

    public String text() {
        return text;
    }

    public String probe() {
        return probe;
    }

    /** The counter of {@code /proc/vmstat} that the probe must raise, or nothing. */
    public String event() {
        return event;
    }

    boolean neededBy(Use use) {
        return needed.test(use);
    }

    private static Predicate<Use> arg(Arg arg) {
        return use -> use.call().has(arg);
    }

    private static Predicate<Use> word(Arg arg, String word) {
        return use -> use.call().type().takes(arg) && use.call().is(arg, word);
    }

    private static Predicate<Use> calls(CallType first, CallType... others) {
        Set<CallType> types = EnumSet.of(first, others);
        return use -> types.contains(use.call().type());
    }
}
