package dev.pagetwin.checker.linux.guest.vm;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Builds the command line of a guest's kernel. The parameters make runs repeatable and fast, and turn on the slab
 * debugging that exposes leaks and uses after free.
 */
public final class BootParameters {
    /**
     * The slab caches that a leak check leaves out, because a correct kernel does not free their objects at once. It
     * keeps them until memory is short or until a lazy purge, or holds them in a pool. A final star matches any text.
     *
     * <p>All other caches get red zones. That turns their per-CPU caches off, so their objects are counted exactly.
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

    /** The slab caches that mm uses most, whose free objects are poisoned. */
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

    /** The end of RAM is hidden from the kernel, and stands in for the memory of a device. */
    private static final int DEVICE_MEGABYTES = 4;

    /** The largest node whose free pages are poisoned. A larger guest has larger pages, and would take too long. */
    private static final int MAX_POISONED_MEGABYTES = 288;

    private static final String PAGE_POISON = "page_poison=1";
    private static final String CGROUP_MEMORY = "cgroup.memory=";

    /**
     * Keeps the boot console, which prints at once. On Linux 7 a thread serves the regular console, so a message could
     * appear only after the program that caused it has ended.
     */
    public static final String CONSOLE = "console=null keep_bootcon";

    /** The parameters of every guest. Keep checker/linux/docs/limits.md in step with them. */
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

    /** The whole command line. The guest's own parameters come last, so that they override ours. */
    static String of(VmConfig guest) {
        String given = guest.parameters();
        List<String> words = new ArrayList<>(ALWAYS);
        // The kernel combines two values of these keys, so the default is left out if the guest has its own value.
        if (!given.contains(CGROUP_MEMORY)) {
            words.add(CGROUP_MEMORY + "nokmem");
        }
        if (!given.contains(SLUB_DEBUG)) {
            words.add(slubDebug(given.contains(PAGE_POISON)));
        }
        int visibleMegabytes = Protocol.NODES * guest.megabytes() - DEVICE_MEGABYTES;
        words.add("mem=" + visibleMegabytes + "M");
        words.add("device_megabyte=" + (VmConfig.RAM_BASE_MEGABYTES + visibleMegabytes));
        // NO_FAST_PATHS is an option for pagetwin itself, so the kernel does not get it.
        words.add(given.replaceAll(" ?" + VmConfig.NO_FAST_PATHS, ""));
        return String.join(" ", words);
    }

    /** Builds {@code slub_debug=}: groups of flags and cache names. Z adds red zones, P poisons, and F checks both. */
    private static String slubDebug(boolean checkPoison) {
        // Without F, SLUB writes its poison and red zones, and never looks at them again.
        String poisoned = (checkPoison ? "FZP," : "ZP,") + String.join(",", POISONED_SLABS);
        String withoutDebugging = "-," + String.join(",", UNCOUNTED_SLABS);
        String redZonesForTheRest = "Z";
        return SLUB_DEBUG + String.join(";", poisoned, withoutDebugging, redZonesForTheRest);
    }

    /** The parameters that charge kernel memory to cgroups, each followed by a space. */
    static String forKmemAccounting(int nodeMegabytes) {
        // Poisoning free pages makes a THP several times as costly, so it is turned on only in the guest with kernel
        // memory accounting, which is slower anyway.
        String poison = nodeMegabytes <= MAX_POISONED_MEGABYTES ? PAGE_POISON + " " : "";
        return CGROUP_MEMORY + " " + poison;
    }
}
