package dev.pagetwin.checker.linux.guest.vm;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A guest's kernel command line. It makes runs repeatable and fast, and turns on slab debugging. */
public final class BootParameters {
    /**
     * Even a correct kernel keeps these caches' objects for a while, so the leak check ignores them. A final star is a
     * wildcard. All other caches get red zones, which end per-CPU caching and so make counts exact.
     */
    public static final List<String> UNCOUNTED_SLABS = List.of(
            "dentry",
            "inode_cache",
            "proc_inode_cache",
            "lsm_inode_cache",
            "buffer_head",
            "extent_status",
            "radix_tree_node",
            "vmap_area",
            "bio-*");

    /** The slab caches that mm uses most. */
    public static final List<String> POISONED_SLABS = Stream.concat(
                    Stream.of("8", "16", "32", "64", "96", "128", "192", "256", "512", "1k", "2k")
                            .map(size -> "kmalloc-" + size),
                    Stream.of(
                            "vm_area_struct",
                            "maple_node",
                            "mm_struct",
                            "anon_vma",
                            "anon_vma_chain",
                            "shmem_inode_cache",
                            "hugetlbfs_inode_cache",
                            "numa_policy",
                            "userfaultfd_ctx_cache"))
            .toList();

    /** This much at the end of RAM is hidden from the kernel, so that tests can use it as the memory of a device. */
    private static final int DEVICE_MEGABYTES = 4;

    /** A guest with larger NUMA nodes, not counting a program's extra RAM, would be too slow with poisoning. */
    private static final int MAX_POISONED_MEGABYTES = 288;

    private static final String PAGE_POISON = "page_poison=1";
    private static final String CGROUP_MEMORY = "cgroup.memory=";

    /**
     * The boot console prints at once. On Linux 7 a thread serves the regular console, so a message could appear only
     * after its test has ended.
     */
    public static final String CONSOLE = "console=null keep_bootcon";

    /** Keep checker/linux/docs/limits.md in step with them. */
    private static final List<String> ALWAYS = List.of(
            CONSOLE,
            "earlycon loglevel=5 printk.time=0",
            "panic=-1 oops=panic",
            "nokaslr",
            "cryptomgr.notests audit=0 nowatchdog",
            "preempt=full",
            "numa_balancing=disable zswap.enabled=0",
            "swiotlb=noforce cma=0",
            "rootfstype=ramfs",
            "transparent_hugepage=madvise",
            "rcupdate.rcu_cpu_stall_suppress=1",
            "max_loop=6",
            "mitigations=off init_on_alloc=0 hardened_usercopy=off lsm=capability",
            "slab_nomerge",
            "arm64.nomops",
            "kvm-arm.mode=nvhe");

    private static final String SLUB_DEBUG = "slub_debug=";

    private BootParameters() {}

    /** The parameters in {@code guest} come last, so that they override the defaults. */
    static String of(VmConfig guest) {
        String given = guest.parameters();
        List<String> words = new ArrayList<>(ALWAYS);
        // The kernel would combine both values of these two, so each default is left out if the guest has its own.
        if (!given.contains(CGROUP_MEMORY)) {
            words.add(CGROUP_MEMORY + "nokmem");
        }
        if (!given.contains(SLUB_DEBUG)) {
            words.add(slubDebug(/* checkPoison= */ given.contains(PAGE_POISON)));
        }
        int visibleMegabytes = Protocol.NODES * guest.megabytes() - DEVICE_MEGABYTES;
        words.add("mem=" + visibleMegabytes + "M");
        // Tells init the physical address of the hidden RAM, in MB.
        words.add("device_megabyte=" + (VmConfig.RAM_BASE_MEGABYTES + visibleMegabytes));
        // NO_FAST_PATHS is an option for pagetwin itself, so the kernel does not get it.
        words.add(given.replaceAll(" ?" + VmConfig.NO_FAST_PATHS, ""));
        return String.join(" ", words);
    }

    /** In {@code slub_debug=ZP,mm_struct;-,dentry;Z}, Z adds red zones, P poisons, F checks, and - is none. */
    private static String slubDebug(boolean checkPoison) {
        // Without F, SLUB writes its poison and red zones, and never looks at them again.
        String poisoned = (checkPoison ? "FZP," : "ZP,") + String.join(",", POISONED_SLABS);
        String withoutDebugging = "-," + String.join(",", UNCOUNTED_SLABS);
        String redZonesForTheRest = "Z";
        return SLUB_DEBUG + String.join(";", poisoned, withoutDebugging, redZonesForTheRest);
    }

    /** An empty {@code cgroup.memory=} is enough, because {@link #of} then omits {@code nokmem}. Ends in a space. */
    static String forKmemAccounting(int nodeMegabytes) {
        // Poisoning makes a THP several times as costly. That is too slow for every guest, but this one is slow anyway.
        String poison = nodeMegabytes <= MAX_POISONED_MEGABYTES ? PAGE_POISON + " " : "";
        return CGROUP_MEMORY + " " + poison;
    }
}
