package dev.pagetwin.checker.linux.guest.vm;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The memory options that a kernel's config turns on by default. Guests normally boot without init_on_alloc, CMA and
 * MGLRU, but {@link #parameters} keeps them on. {@code cmaMegabytes} is 0 without a CMA area.
 */
public record MemoryOptions(boolean initOnAlloc, int cmaMegabytes, boolean mglru, boolean hardwareKasan) {
    private static final MemoryOptions NONE = new MemoryOptions(
            /* initOnAlloc= */ false, /* cmaMegabytes= */ 0, /* mglru= */ false, /* hardwareKasan= */ false);

    /** The kernel says at KERN_INFO what it has turned on. The sysctl lowers the level again just before init. */
    private static final String VERBOSE_BOOT = "loglevel=7 sysctl.kernel.printk=5 ";

    private static final Pattern CMA_OPTION = Pattern.compile("CONFIG_CMA_SIZE_MBYTES=(\\d{1,5})\\b");
    private static final Pattern CMA_MESSAGE = Pattern.compile("cma: Reserved (\\d+) MiB");
    private static final Pattern KASAN_MESSAGE = Pattern.compile("kasan: .*\\(hw-tags, mode=(\\w+)");

    public static MemoryOptions of(String config) {
        Matcher cma = CMA_OPTION.matcher(config);
        return new MemoryOptions(
                config.contains("CONFIG_INIT_ON_ALLOC_DEFAULT_ON=y"),
                cma.find() ? Integer.parseInt(String.valueOf(cma.group(1))) : 0,
                config.contains("CONFIG_LRU_GEN_ENABLED=y"),
                config.contains("CONFIG_KASAN_HW_TAGS=y"));
    }

    /**
     * The page allocator prefers CMA only while CMA has more than half of the free pages.
     *
     * @param otherMegabytes the memory of the NUMA node outside the CMA area
     */
    public MemoryOptions withCmaAtLeast(int otherMegabytes) {
        int enlarged = cmaMegabytes == 0 ? 0 : Math.max(cmaMegabytes, otherMegabytes);
        return new MemoryOptions(initOnAlloc, enlarged, mglru, hardwareKasan);
    }

    /** Each parameter is followed by a space. They override the guest's defaults. */
    public String parameters(int nodeMegabytes) {
        StringBuilder words = new StringBuilder(equals(NONE) ? "" : VERBOSE_BOOT);
        if (initOnAlloc) {
            // Page poisoning must be off, because the kernel ignores init_on_alloc while it is on.
            words.append("init_on_alloc=1 page_poison=0 ");
        }
        if (cmaMegabytes > 0) {
            // Programs get their pages from the first NUMA node, but by default CMA is in the last.
            int start = VmConfig.RAM_BASE_MEGABYTES;
            words.append("cma=" + cmaMegabytes + "M@" + start + "M-" + (start + nodeMegabytes) + "M ");
        }
        if (mglru) {
            // Tells pagetwin's init, not the kernel, to leave MGLRU on.
            words.append("keep_mglru=1 ");
        }
        if (hardwareKasan) {
            // KASAN's stack depot grows with each new call path to an allocator, and pagetwin would report that as a
            // leak.
            words.append("kasan.stacktrace=off ");
        }
        return words.toString();
    }

    public static boolean checksKernelTags(Vm vm) {
        return KASAN_MESSAGE.matcher(vm.bootTrace().console()).find();
    }

    public static boolean areUsedBy(VmConfig guest) {
        // parameters() adds VERBOSE_BOOT exactly if an option is on.
        return guest.parameters().contains(VERBOSE_BOOT);
    }

    public static List<String> describeActiveOptions(Vm vm) {
        return describeActiveOptions(
                vm.bootTrace().console(),
                vm.read("/sys/kernel/mm/lru_gen/enabled").allText(),
                vm.read("/proc/swaps").allText());
    }

    static List<String> describeActiveOptions(String bootLog, String lruGen, String swaps) {
        Matcher cma = CMA_MESSAGE.matcher(bootLog);
        Matcher kasan = KASAN_MESSAGE.matcher(bootLog);
        // Bit 0 of lru_gen/enabled is the main switch, so MGLRU is on if the last hex digit is odd, as in 0x0007.
        boolean usesMglru = lruGen.strip().matches("0x\\p{XDigit}*[13579bdf]");
        return List.of(
                bootLog.contains("heap alloc:on") ? "init_on_alloc" : "no init_on_alloc",
                cma.find() ? cma.group(1) + " MB of CMA" : "no CMA",
                usesMglru ? "MGLRU" : "no MGLRU by default",
                swaps.contains("/zram") ? "swap on zram" : "no zram",
                kasan.find() ? "KASAN with hardware tags (" + kasan.group(1) + ")" : "no KASAN with hardware tags");
    }
}
