package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Every type of call: its name and {@link Arg}s, the {@link Rule} that specifies it, and its {@link CallFlag}s.
 * {@code pagetwin linux list calls} says what each means.
 */
public enum CallType {
    /** The settings with which a program starts: written like a call, but not one of its calls. */
    SETUP(
            "setup pages below hugetlb low tagged file origin sealed swap order smaller zswap mglru"
                    + " readahead limit slow-io settled io-errors cpus kmem ram unchecked handler tracking pool",
            Rule.UNDEFINED),

    // Reads of data and tags, by the process or by the kernel on its behalf.
    READ("read va len", Reads.READ, CallFlag.READS_MAPPED_DATA, CallFlag.READS_TAGS),
    LOAD("load va granule", Reads.LOAD, CallFlag.READS_MAPPED_DATA),
    LDG("ldg va granule", Reads.LDG, CallFlag.READS_TAGS),
    CHECKED_LOAD("checked-load va granule tag", Reads.CHECKED_LOAD),
    VM_READ("vm.read va granule", Reads.LOAD, CallFlag.COPIES_IN_PIECES, CallFlag.READS_MAPPED_DATA),
    MEM_READ("mem.read va granule", Reads.MEM_READ, CallFlag.COPIES_IN_PIECES, CallFlag.READS_MAPPED_DATA),
    /** An {@code O_DIRECT} write() to disk, which <em>reads</em> the process's page. */
    DIRECT_WRITE("direct.write va granule", Reads.DIRECT_WRITE, CallFlag.USES_PAGE_LATER, CallFlag.READS_MAPPED_DATA),
    PTRACE_PEEK("ptrace.peek va granule", Reads.PTRACE_PEEK, CallFlag.READS_TAGS),
    COREDUMP("coredump va len", Images.COREDUMP, CallFlag.READS_MAPPED_DATA, CallFlag.READS_TAGS),

    // Writes of data and tags.
    STORE("store va len granule granules data vary", Writes.STORE),
    STG("stg va len granule granules tag vary", Writes.STG),
    VM_WRITE("vm.write va granule data", Writes.STORE, CallFlag.COPIES_IN_PIECES),
    MEM_WRITE("mem.write va granule data", Writes.MEM_WRITE, CallFlag.COPIES_IN_PIECES),
    /** An {@code O_DIRECT} read() from disk, which <em>writes</em> the process's page. */
    DIRECT_READ("direct.read va granule data", Writes.DIRECT_READ, CallFlag.USES_PAGE_LATER),
    PTRACE_POKE("ptrace.poke va granule tag", Writes.PTRACE_POKE),

    // Tags of several pages at once, and the writes of a device to a pinned page.
    PTRACE_PEEK_RANGE("ptrace.peek-range va len granule", TagRanges.COPY, CallFlag.READS_TAGS),
    PTRACE_POKE_RANGE("ptrace.poke-range va len granule tag vary", TagRanges.COPY),
    PIN("pin va", Pins.PIN),
    DMA("dma va granule data", Pins.DMA, CallFlag.COPIES_IN_PIECES),
    UNPIN("unpin", Pins.UNPIN),

    // Accesses by a KVM guest, whose memory is that of the calling process.
    GUEST_LDG("guest.ldg va len granule log", KvmGuests.LDG, CallFlag.BY_GUEST, CallFlag.READS_TAGS),
    GUEST_STG("guest.stg va len granule tag vary log", KvmGuests.WRITE, CallFlag.BY_GUEST),
    GUEST_STORE("guest.store va len granule data vary log", KvmGuests.WRITE, CallFlag.BY_GUEST),
    GUEST_PEEK("guest.peek va granule log", KvmGuests.LDG, CallFlag.BY_GUEST, CallFlag.READS_TAGS),
    GUEST_POKE("guest.poke va granule tag log", KvmGuests.POKE, CallFlag.BY_GUEST),
    GUEST_PEEK_RANGE("guest.peek-range va len log cut", KvmGuests.COPY, CallFlag.BY_GUEST, CallFlag.READS_TAGS),
    GUEST_POKE_RANGE("guest.poke-range va len tag vary log cut", KvmGuests.COPY, CallFlag.BY_GUEST),

    // Calls that change VMAs and processes.
    MMAP("mmap va len prot mte map off populate noreserve growsdown device wide beyond", Mappings.MMAP),
    MUNMAP("munmap va len", Mappings.MUNMAP),
    MUNMAP_ALL("munmap.all", Mappings.MUNMAP_ALL),
    MPROTECT("mprotect va len prot mte", Mappings.MPROTECT),
    MREMAP("mremap va len to grow shrink dontunmap", Mappings.MREMAP),
    MREMAP_FAR("mremap.far va off", Mappings.MREMAP_FAR),
    MLOCK("mlock va len populate", MemoryLocks.MLOCK),
    MUNLOCK("munlock va len", MemoryLocks.MUNLOCK),
    VMLCK("vmlck", MemoryLocks.VMLCK),
    FORK("fork child", Processes.FORK),
    EXIT("exit", Processes.EXIT),

    // Advice whose effect a process can notice.
    DONTNEED("madvise.dontneed va len", Madvise.DONTNEED),
    DONTNEED_LOCKED("madvise.dontneed-locked va len", Madvise.DONTNEED_LOCKED),
    FREE("madvise.free va len", Madvise.FREE),
    DONTFORK("madvise.dontfork va len", Madvise.DONTFORK),
    DOFORK("madvise.dofork va len", Madvise.DOFORK),
    WIPEONFORK("madvise.wipeonfork va len", Madvise.WIPEONFORK),
    KEEPONFORK("madvise.keeponfork va len", Madvise.KEEPONFORK),
    GUARD_INSTALL("madvise.guard-install va len", Madvise.GUARD_INSTALL),
    GUARD_REMOVE("madvise.guard-remove va len", Madvise.GUARD_REMOVE),

    // Calls on the one file that a program has.
    REMOVE("madvise.remove va len", FileCalls.REMOVE),
    PUNCH("punch off len granule", FileCalls.PUNCH),
    TRUNCATE("truncate off granule", FileCalls.TRUNCATE),
    FILE_READ("file.read off granule io", FileCalls.READ, CallFlag.COPIES_IN_PIECES),
    FILE_SPLICE("file.splice off granule", FileCalls.SPLICE, CallFlag.USES_PAGE_LATER),
    FILE_UDMABUF("file.udmabuf off granule", FileCalls.UDMABUF, CallFlag.USES_PAGE_LATER),
    FILE_WRITE("file.write off granule data io", FileCalls.WRITE, CallFlag.COPIES_IN_PIECES),

    // userfaultfd.
    UFFD_REGISTER("uffd.register va len mode ends-wp", Userfaultfd.REGISTER),
    UFFD_UNREGISTER("uffd.unregister va len", Userfaultfd.UNREGISTER),
    UFFD_PROTECT("uffd.protect va len wp", WriteProtection.PROTECT),
    UFFD_SCAN("uffd.scan va len", WriteProtection.SCAN),
    UFFD_PROTECTED("uffd.protected va len scan", WriteProtection.COUNT),
    UFFD_COPY("uffd.copy va len wp", Userfaultfd.COPY, CallFlag.FILLS_EMPTY_PAGES),
    UFFD_ZERO("uffd.zero va len", Userfaultfd.ZERO, CallFlag.FILLS_EMPTY_PAGES),
    UFFD_CONTINUE("uffd.continue va len", Userfaultfd.CONTINUE),
    UFFD_MOVE("uffd.move va len to", Userfaultfd.MOVE, CallFlag.FILLS_EMPTY_PAGES),

    // Self-contained tests of what Linux documents about MTE, and of requests that it must refuse.
    MTE_STATE("mte.state enable checks store-only include tco preferred across show", ThreadAbi.STATE),
    MTE_ACCESS("mte.access enable checks store-only tco preferred across by amid tag sigsegv", ThreadAbi.ACCESS),
    MTE_POINTER("mte.pointer enable in tag", ThreadAbi.POINTER),
    GUEST_REFUSAL("guest.refusal flaw", KvmGuests.REFUSAL),
    MTE_REFUSAL("mte.refusal of", ThreadAbi.REFUSAL),

    // The specification does not define these, so only a program with the setting "unchecked" may make them.
    UFFD_POISON("uffd.poison va len", Rule.UNDEFINED),
    UFFD_CLOSE("uffd.close", Rule.UNDEFINED),
    HWPOISON("hwpoison va", Rule.UNDEFINED),
    FILE_RESIZE("file.resize off", Rule.UNDEFINED),
    FILE_SEAL("file.seal", Rule.UNDEFINED),
    REMAP_FILE_PAGES("remap-file-pages va len off", Rule.UNDEFINED),

    // Invisible calls may return anything, and must change no data, tag or VMA. Rule.SPLIT and Images.HIBERNATE also
    // limit when a program may make them.
    PAGEOUT("madvise.pageout va len", Rule.INVISIBLE),
    PROCESS_MADVISE("process-madvise va len", Rule.INVISIBLE),
    COLD("madvise.cold va len", Rule.INVISIBLE),
    WILLNEED("madvise.willneed va len", Rule.INVISIBLE),
    POPULATE_READ("madvise.populate-read va len", Rule.INVISIBLE),
    POPULATE_WRITE("madvise.populate-write va len", Rule.INVISIBLE),
    HUGEPAGE("madvise.hugepage va len", Rule.INVISIBLE),
    NOHUGEPAGE("madvise.nohugepage va len", Rule.INVISIBLE),
    UNMERGEABLE("madvise.unmergeable va len", Rule.INVISIBLE),
    COLLAPSE("collapse va len", Rule.INVISIBLE),
    SOFT_OFFLINE("soft-offline va", Rule.INVISIBLE),
    KSM("ksm va len", Rule.INVISIBLE),
    SPLIT("split va order", Rule.SPLIT),
    MIGRATE("migrate va len node via move", Rule.INVISIBLE),
    INSPECT("inspect va len walk", Rule.INVISIBLE),
    VMSPLICE("vmsplice va len", Rule.INVISIBLE),
    VMSPLICE_CLOSE("vmsplice.close", Rule.INVISIBLE),
    FALLOCATE("fallocate off len", Rule.INVISIBLE),
    FILE_SYNC("file.sync", Rule.INVISIBLE),
    RECLAIM("reclaim len wait", Rule.INVISIBLE),
    CGROUP_MOVE("cgroup.move", Rule.INVISIBLE),
    CGROUP_REMOVE("cgroup.remove", Rule.INVISIBLE),
    KSWAPD("kswapd wait", Rule.INVISIBLE),
    DIRECT_RECLAIM("direct-reclaim", Rule.INVISIBLE),
    MEMORY_HOG("memory-hog", Rule.INVISIBLE),
    ZRAM_WRITEBACK("zram.writeback", Rule.INVISIBLE),
    SWAPOFF("swapoff swap", Rule.INVISIBLE),
    HIBERNATE("hibernate no-room", Images.HIBERNATE),
    THP("thp order smaller", Rule.INVISIBLE),
    /** The call and its argument have the same name: {@code zswap zswap=yes}. */
    ZSWAP("zswap zswap", Rule.INVISIBLE),
    TUNE("tune knob", Rule.INVISIBLE),
    FORK_IDLE("fork.idle count", Rule.INVISIBLE),
    NUMA_SCAN("numa.scan", Rule.INVISIBLE),
    KHUGEPAGED("khugepaged", Rule.INVISIBLE),
    COMPACT("compact", Rule.INVISIBLE),
    SHRINK_SLAB("shrink-slab", Rule.INVISIBLE),
    SLEEP("sleep wait", Rule.INVISIBLE),
    OBSERVE("observe va len view pfn", Rule.INVISIBLE);

    private final String text;
    private final Rule rule;
    private final Set<Arg> args;
    private final List<Arg> argsInOrder;
    private final Set<CallFlag> flags;

    /** @param syntax the call's name and its arguments, without those that every call takes ({@link Arg#COMMON}) */
    CallType(String syntax, Rule rule, CallFlag... flags) {
        String[] words = syntax.split(" ");
        this.text = words[0];
        this.rule = rule;
        this.flags = Set.of(flags);
        boolean isSetup = text.equals("setup");
        this.args = isSetup ? EnumSet.noneOf(Arg.class) : EnumSet.copyOf(Arg.COMMON);
        Stream.of(words).skip(1).map(Arg::named).forEach(args::add);
        this.argsInOrder = List.copyOf(args);
    }

    /** @throws IllegalArgumentException if there is no such call */
    public static CallType named(String text) {
        return Stream.of(values())
                .filter(type -> type.text.equals(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("found " + text + ", expected a call such as mmap"));
    }

    /** The call's name in a program or a litmus test, such as {@code madvise.free}. */
    public String text() {
        return text;
    }

    public List<Arg> args() {
        return argsInOrder;
    }

    public boolean takes(Arg arg) {
        return args.contains(arg);
    }

    /** An invisible call changes no data, tag or VMA. Only the comparison with the base limits its result. */
    public boolean isInvisibleToProcess() {
        return rule.isInvisible();
    }

    /** Whether the call may return an error even though its precondition holds. */
    public boolean mayReturnError() {
        return isInvisibleToProcess() || rule.acceptsAnyResult() || has(CallFlag.FILLS_EMPTY_PAGES);
    }

    /** An access changes no VMA. In a race, the values that it has read show at which moment it took effect. */
    public boolean isMemoryAccess() {
        boolean touchesContents = this == READ || this == COREDUMP || isByKvmGuest() || takes(Arg.GRANULE);
        // punch, truncate and dma take a granule too, but are no accesses: their effect is fixed in advance.
        return touchesContents && rule.hasNoFixedEffect();
    }

    /** Whether the call reports data or tags, as {@code field} says, from an address or from the file. */
    public boolean reads(Content.Field field) {
        return readsMapped(field) || (readsFile() && field == Content.Field.DATA);
    }

    private boolean readsFile() {
        return isMemoryAccess() && takes(Arg.OFF) && !takes(Arg.DATA);
    }

    /** Whether the call reports the data or tags that it reads at an address, as {@code load} and {@code ldg} do. */
    public boolean readsMapped(Content.Field field) {
        return has(field == Content.Field.TAG ? CallFlag.READS_TAGS : CallFlag.READS_MAPPED_DATA);
    }

    /** An access by a KVM guest, or on its behalf, sees tags even in a VMA without {@code PROT_MTE}. */
    public boolean isByKvmGuest() {
        return has(CallFlag.BY_GUEST);
    }

    /**
     * Only the caller's own addresses count: not those of a guest or another task, nor the range of {@code observe}.
     */
    public boolean passesAddress() {
        boolean ofAnotherTask = isByKvmGuest() || this == COREDUMP || text.startsWith("ptrace.");
        return takes(Arg.VA) && !ofAnotherTask && this != OBSERVE;
    }

    /** Whether the call is carried out as several system calls, so that an error may come from any of them. */
    public boolean isSeveralSystemCalls() {
        return switch (this) {
            case MUNMAP_ALL,
                    MREMAP_FAR,
                    TRUNCATE,
                    FILE_SYNC,
                    KSM,
                    SWAPOFF,
                    ZRAM_WRITEBACK,
                    THP,
                    FORK_IDLE,
                    CGROUP_MOVE,
                    KSWAPD,
                    DIRECT_RECLAIM,
                    MEMORY_HOG,
                    NUMA_SCAN -> true;
            default -> false;
        };
    }

    /** Whether the call makes an invalid request on purpose, to test that the kernel refuses it. */
    public boolean testsRefusal() {
        return this == MTE_REFUSAL || this == GUEST_REFUSAL;
    }

    boolean has(CallFlag flag) {
        return flags.contains(flag);
    }

    Rule rule() {
        return rule;
    }
}
