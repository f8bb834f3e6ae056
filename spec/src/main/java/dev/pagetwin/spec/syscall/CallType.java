package dev.pagetwin.spec.syscall;

import static dev.pagetwin.spec.syscall.Arg.BELOW;
import static dev.pagetwin.spec.syscall.Arg.CHILD;
import static dev.pagetwin.spec.syscall.Arg.DATA;
import static dev.pagetwin.spec.syscall.Arg.DONTUNMAP;
import static dev.pagetwin.spec.syscall.Arg.FILE;
import static dev.pagetwin.spec.syscall.Arg.GRANULE;
import static dev.pagetwin.spec.syscall.Arg.GRANULES;
import static dev.pagetwin.spec.syscall.Arg.GROW;
import static dev.pagetwin.spec.syscall.Arg.HUGETLB;
import static dev.pagetwin.spec.syscall.Arg.IO_ERRORS;
import static dev.pagetwin.spec.syscall.Arg.LEN;
import static dev.pagetwin.spec.syscall.Arg.LIMIT;
import static dev.pagetwin.spec.syscall.Arg.MAP;
import static dev.pagetwin.spec.syscall.Arg.MGLRU;
import static dev.pagetwin.spec.syscall.Arg.MODE;
import static dev.pagetwin.spec.syscall.Arg.MTE;
import static dev.pagetwin.spec.syscall.Arg.NODE;
import static dev.pagetwin.spec.syscall.Arg.OFF;
import static dev.pagetwin.spec.syscall.Arg.ORDER;
import static dev.pagetwin.spec.syscall.Arg.PAGES;
import static dev.pagetwin.spec.syscall.Arg.POPULATE;
import static dev.pagetwin.spec.syscall.Arg.PROT;
import static dev.pagetwin.spec.syscall.Arg.READAHEAD;
import static dev.pagetwin.spec.syscall.Arg.SLOW_IO;
import static dev.pagetwin.spec.syscall.Arg.SMALLER;
import static dev.pagetwin.spec.syscall.Arg.SWAP;
import static dev.pagetwin.spec.syscall.Arg.TAG;
import static dev.pagetwin.spec.syscall.Arg.TO;
import static dev.pagetwin.spec.syscall.Arg.VA;
import static dev.pagetwin.spec.syscall.Arg.VARY;
import static dev.pagetwin.spec.syscall.Arg.VIA;
import static dev.pagetwin.spec.syscall.Arg.WALK;
import static dev.pagetwin.spec.syscall.Arg.WP;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Every call that a program can make: its name, its rule and its arguments. */
public enum CallType {
    /** The settings with which a program starts; not a step. */
    SETUP(
            "setup",
            Rule.NEVER,
            PAGES,
            BELOW,
            HUGETLB,
            Arg.LOW,
            Arg.TAGGED,
            FILE,
            Arg.ORIGIN,
            Arg.SEALED,
            SWAP,
            ORDER,
            SMALLER,
            Arg.ZSWAP,
            MGLRU,
            READAHEAD,
            LIMIT,
            SLOW_IO,
            IO_ERRORS,
            Arg.CPUS,
            Arg.KMEM,
            Arg.UNCHECKED,
            Arg.HANDLER,
            Arg.POOL),

    READ("read", Reads.READ, VA, LEN),
    LOAD("load", Reads.LOAD, VA, GRANULE),
    LDG("ldg", Reads.LDG, VA, GRANULE),
    CHECKED_LOAD("checked-load", Reads.CHECKED_LOAD, VA, GRANULE, TAG),
    VM_READ("vm.read", Reads.LOAD, VA, GRANULE),
    MEM_READ("mem.read", Reads.MEM_READ, VA, GRANULE),
    PTRACE_PEEK("ptrace.peek", Reads.PTRACE_PEEK, VA, GRANULE),
    STORE("store", Writes.STORE, VA, LEN, GRANULE, GRANULES, DATA, VARY),
    STG("stg", Writes.STG, VA, LEN, GRANULE, GRANULES, TAG, VARY),
    VM_WRITE("vm.write", Writes.STORE, VA, GRANULE, DATA),
    MEM_WRITE("mem.write", Writes.MEM_WRITE, VA, GRANULE, DATA),
    PTRACE_POKE("ptrace.poke", Writes.PTRACE_POKE, VA, GRANULE, TAG),
    PIN("pin", Pins.PIN, VA),
    DMA("dma", Pins.DMA, VA, GRANULE, DATA),
    UNPIN("unpin", Pins.UNPIN),

    MMAP(
            "mmap",
            Mappings.MMAP,
            VA,
            LEN,
            PROT,
            MTE,
            MAP,
            OFF,
            POPULATE,
            Arg.NORESERVE,
            Arg.GROWSDOWN,
            Arg.DEVICE,
            Arg.WIDE),
    MUNMAP("munmap", Mappings.MUNMAP, VA, LEN),
    MUNMAP_ALL("munmap.all", Mappings.MUNMAP_ALL),
    MPROTECT("mprotect", Mappings.MPROTECT, VA, LEN, PROT, MTE),
    MREMAP("mremap", Mappings.MREMAP, VA, LEN, TO, GROW, DONTUNMAP),
    DETOUR("mremap.detour", Mappings.DETOUR, VA, OFF),
    MLOCK("mlock", Locks.MLOCK, VA, LEN, POPULATE),
    MUNLOCK("munlock", Locks.MUNLOCK, VA, LEN),
    VMLCK("vmlck", Locks.VMLCK),
    FORK("fork", Processes.FORK, CHILD),
    EXIT("exit", Processes.EXIT),

    DONTNEED("madvise.dontneed", Madvise.DONTNEED, VA, LEN),
    DONTNEED_LOCKED("madvise.dontneed-locked", Madvise.DONTNEED_LOCKED, VA, LEN),
    FREE("madvise.free", Madvise.FREE, VA, LEN),
    DONTFORK("madvise.dontfork", Madvise.DONTFORK, VA, LEN),
    DOFORK("madvise.dofork", Madvise.DOFORK, VA, LEN),
    WIPEONFORK("madvise.wipeonfork", Madvise.WIPEONFORK, VA, LEN),
    KEEPONFORK("madvise.keeponfork", Madvise.KEEPONFORK, VA, LEN),
    GUARD_INSTALL("madvise.guard-install", Madvise.GUARD_INSTALL, VA, LEN),
    GUARD_REMOVE("madvise.guard-remove", Madvise.GUARD_REMOVE, VA, LEN),

    REMOVE("madvise.remove", FileCalls.REMOVE, VA, LEN),
    PUNCH("punch", FileCalls.PUNCH, OFF, LEN, GRANULE),
    TRUNCATE("truncate", FileCalls.TRUNCATE, OFF, GRANULE),
    FILE_READ("file.read", FileCalls.READ, OFF, GRANULE),
    FILE_SPLICE("file.splice", FileCalls.SPLICE, OFF, GRANULE),
    FILE_UDMABUF("file.udmabuf", FileCalls.UDMABUF, OFF, GRANULE),
    FILE_WRITE("file.write", FileCalls.WRITE, OFF, GRANULE, DATA),

    UFFD_REGISTER("uffd.register", Userfaultfd.REGISTER, VA, LEN, MODE, Arg.ENDS_WP),
    UFFD_UNREGISTER("uffd.unregister", Userfaultfd.UNREGISTER, VA, LEN),
    UFFD_PROTECT("uffd.protect", Userfaultfd.PROTECT, VA, LEN, WP),
    UFFD_COPY("uffd.copy", Userfaultfd.COPY, VA, LEN, WP),
    UFFD_ZERO("uffd.zero", Userfaultfd.ZERO, VA, LEN),
    UFFD_CONTINUE("uffd.continue", Userfaultfd.CONTINUE, VA, LEN),
    UFFD_MOVE("uffd.move", Userfaultfd.MOVE, VA, LEN, TO),

    // Only unchecked programs make these.
    UFFD_POISON("uffd.poison", Rule.UNDEFINED, VA, LEN),
    UFFD_CLOSE("uffd.close", Rule.UNDEFINED),
    FILE_RESIZE("file.resize", Rule.UNDEFINED, OFF),
    FILE_SEAL("file.seal", Rule.UNDEFINED),
    REMAP_FILE_PAGES("remap-file-pages", Rule.UNDEFINED, VA, LEN, OFF),

    // No process may notice any of the following, whatever they return.
    PAGEOUT("madvise.pageout", Rule.INVISIBLE, VA, LEN),
    COLD("madvise.cold", Rule.INVISIBLE, VA, LEN),
    WILLNEED("madvise.willneed", Rule.INVISIBLE, VA, LEN),
    POPULATE_READ("madvise.populate-read", Rule.INVISIBLE, VA, LEN),
    POPULATE_WRITE("madvise.populate-write", Rule.INVISIBLE, VA, LEN),
    HUGEPAGE("madvise.hugepage", Rule.INVISIBLE, VA, LEN),
    NOHUGEPAGE("madvise.nohugepage", Rule.INVISIBLE, VA, LEN),
    UNMERGEABLE("madvise.unmergeable", Rule.INVISIBLE, VA, LEN),
    COLLAPSE("collapse", Rule.INVISIBLE, VA, LEN),
    SOFT_OFFLINE("soft-offline", Rule.INVISIBLE, VA),
    /** {@code MADV_MERGEABLE}, and enough scans of ksmd to merge. */
    KSM("ksm", Rule.INVISIBLE, VA, LEN),
    /** Splits the folio at a page into folios of an order, through debugfs. */
    SPLIT("split", Rule.SPLIT, VA, ORDER),
    MIGRATE("migrate", Rule.INVISIBLE, VA, LEN, NODE, VIA),
    INSPECT("inspect", Rule.INVISIBLE, VA, LEN, WALK),
    /** Takes references to as many pages as a pipe holds, with vmsplice, and drops those that were taken before. */
    HOLD("hold", Rule.INVISIBLE, VA, LEN),
    /** Drops those references. */
    RELEASE("release", Rule.INVISIBLE),
    FALLOCATE("fallocate", Rule.INVISIBLE, OFF, LEN),
    /** {@code fsync}, then {@code POSIX_FADV_DONTNEED}. */
    FILE_SYNC("file.sync", Rule.INVISIBLE),
    /** {@code memory.reclaim} of the cgroup that holds all processes. */
    RECLAIM("reclaim", Rule.INVISIBLE, LEN),
    /** {@code swapoff} of the device in use, then {@code swapon} of the one named. */
    SWAPOFF("swapoff", Rule.INVISIBLE, SWAP),
    /** Sets the folio order for later page faults. */
    THP("thp", Rule.INVISIBLE, ORDER, SMALLER),
    ZSWAP("zswap", Rule.INVISIBLE, Arg.ZSWAP),
    /** Changes a setting from its default, or back. */
    TUNE("tune", Rule.INVISIBLE, Arg.KNOB),
    /** Forks children that do nothing, and kills them when all exist. */
    FORK_IDLE("fork.idle", Rule.INVISIBLE, Arg.COUNT),
    /** Lets NUMA balancing arm hinting faults, which may then migrate their pages ({@code task_numa_work}). */
    NUMA_SCAN("numa.scan", Rule.INVISIBLE),
    KHUGEPAGED("khugepaged", Rule.INVISIBLE),
    COMPACT("compact", Rule.INVISIBLE),
    /** Runs the shrinkers, among them those of deferred splits and of zswap. */
    SHRINK_SLAB("shrink-slab", Rule.INVISIBLE);

    private final String text;
    private final Rule rule;
    private final Set<Arg> args;

    CallType(String text, Rule rule, Arg... own) {
        this.text = text;
        this.rule = rule;
        this.args = rule == Rule.NEVER
                ? EnumSet.noneOf(Arg.class)
                : EnumSet.of(Arg.MM, Arg.FAIL_NTH, Arg.RACE, Arg.KILL, Arg.DELAY);
        this.args.addAll(List.of(own));
    }

    static CallType named(String text) {
        return Stream.of(values())
                .filter(type -> type.text.equals(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("found " + text + ", expected a call such as mmap"));
    }

    /** The name in a counterexample. */
    public String text() {
        return text;
    }

    public List<Arg> args() {
        return List.copyOf(args);
    }

    public boolean takes(Arg arg) {
        return args.contains(arg);
    }

    /** Whether the call must leave all data, tags and VMAs as they are, and may return anything. */
    public boolean invisible() {
        return rule == Rule.INVISIBLE || rule == Rule.SPLIT;
    }

    /** Whether the call is a memory access, whose result tells when it took effect. */
    public boolean access() {
        return rule.effect() == Rule.NO_EFFECT && (this == READ || takes(GRANULE));
    }

    Rule rule() {
        return rule;
    }
}
