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
     * The slab caches that pagetwin's check for leaks ignores, because even a correct kernel does not free their
     * objects at once. It keeps the objects until memory is short or until a lazy purge, or holds them in a pool. A
     * star at the end of a name is a wildcard.
     *
     * <p>All other caches get red zones. As a side effect, SLUB stops caching their objects per CPU, which makes the
     * object counts exact.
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

    /** The slab caches that mm uses most. SLUB poisons their free objects. */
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

    /**
     * Free pages are poisoned only up to this size of a NUMA node, not counting the extra RAM that a test program asks
     * for. A larger guest would be too slow.
     */
    private static final int MAX_POISONED_MEGABYTES = 288;

    private static final String PAGE_POISON = "page_poison=1";
    private static final String CGROUP_MEMORY = "cgroup.memory=";

    /**
     * Sends the kernel's messages through the boot console, which prints at once. The regular console is turned off: on
     * Linux 7 a thread serves it, so a message could appear only after the test that caused it has ended.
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

    /** The whole command line. The parameters in {@code guest} come last, so that they override the defaults. */
    static String of(VmConfig guest) {
        String given = guest.parameters();
        List<String> words = new ArrayList<>(ALWAYS);
        // The next two defaults cannot be overridden, because the kernel would combine both values. So each is left out
        // if the guest has its own value.
        if (!given.contains(CGROUP_MEMORY)) {
            words.add(CGROUP_MEMORY + "nokmem");
        }
        if (!given.contains(SLUB_DEBUG)) {
            words.add(slubDebug(/* checkPoison= */ given.contains(PAGE_POISON)));
        }
        int visibleMegabytes = Protocol.NODES * guest.megabytes() - DEVICE_MEGABYTES;
        words.add("mem=" + visibleMegabytes + "M");
        // This parameter is for the guest's init process. It gives the physical address of the hidden RAM, in MB.
        words.add("device_megabyte=" + (VmConfig.RAM_BASE_MEGABYTES + visibleMegabytes));
        // NO_FAST_PATHS is an option for pagetwin itself, so the kernel does not get it.
        words.add(given.replaceAll(" ?" + VmConfig.NO_FAST_PATHS, ""));
        return String.join(" ", words);
    }

    /**
     * Builds a parameter such as {@code slub_debug=ZP,mm_struct;-,dentry;Z}. Each group between semicolons has flags,
     * followed by the caches to which they apply. Z adds red zones, P poisons, F checks both, and "-" means no
     * debugging.
     */
    private static String slubDebug(boolean checkPoison) {
        // Without F, SLUB writes its poison and red zones, and never looks at them again.
        String poisoned = (checkPoison ? "FZP," : "ZP,") + String.join(",", POISONED_SLABS);
        String withoutDebugging = "-," + String.join(",", UNCOUNTED_SLABS);
        String redZonesForTheRest = "Z";
        return SLUB_DEBUG + String.join(";", poisoned, withoutDebugging, redZonesForTheRest);
    }

    /**
     * The parameters that charge kernel memory to cgroups, each followed by a space. An empty {@code cgroup.memory=} is
     * enough for that, because {@link #of} then leaves out its default {@code nokmem}.
     */
    static String forKmemAccounting(int nodeMegabytes) {
        // Poisoning free pages makes a THP several times as costly, which is too slow for every guest. A guest with
        // kernel memory accounting is slower anyway, so poisoning is turned on here.
        String poison = nodeMegabytes <= MAX_POISONED_MEGABYTES ? PAGE_POISON + " " : "";
        return CGROUP_MEMORY + " " + poison;
    }
}
