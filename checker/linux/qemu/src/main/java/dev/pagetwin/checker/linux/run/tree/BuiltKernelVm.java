package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.guest.setup.KernelImage;
import dev.pagetwin.checker.linux.guest.vm.MemoryOptions;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.nio.file.Path;

/**
 * Configures the QEMU guest for a kernel that pagetwin has built from source. The guest's memory and boot parameters
 * follow from the kernel's config and from the user's options.
 */
final class BuiltKernelVm {
    /** The unit in which memory is added. With 4 KB pages and the default config, each NUMA node gets one unit. */
    private static final int UNIT_MEGABYTES = 96;

    /**
     * For each full 16 MB of the kernel image, a node gets another unit of memory. The default image is far smaller
     * than 16 MB, and so adds nothing.
     */
    private static final long IMAGE_BYTES_PER_UNIT = 16 << 20;

    private BuiltKernelVm() {}

    /** Returns the guest for {@code build}, with the user's options from {@code target}. */
    static VmConfig of(Build build, LinuxTarget target) {
        String config = Directories.readLatin1(build.config());
        // The kernel needs no modules, so this directory need not exist.
        Path modules = build.directory().resolve("no-modules");
        KernelImage image = new KernelImage(build.release(), build.release(), build.image(), modules);
        int megabytes = nodeMegabytes(config, build.image().toFile().length());
        // The boot options for memory that this config asks for. If they include a CMA area, make that area at least
        // as large as the other memory of its node.
        MemoryOptions memory = MemoryOptions.of(config).withCmaAtLeast(megabytes);
        // KASAN's quarantine holds on to freed slab objects, so pagetwin's leak check would count them as leaked.
        // "slub_debug=-" turns slab debugging off, and with it the check for slab leaks.
        String slabParameter = hasSoftwareKasan(config) ? "slub_debug=- " : "";
        VmConfig vm = target.setup().configureGuest(image, megabytes + memory.cmaMegabytes());
        return vm.withParameters(slabParameter
                        + memory.parameters(vm.megabytes())
                        + target.request().append())
                // The layout has the addresses and offsets by which the kernel's structures are read from outside.
                .withLayout(build.layout())
                .withSettings(target.request().settings());
    }

    /** The memory of each NUMA node. Larger pages, debugging and a large image each need more. */
    private static int nodeMegabytes(String config, long imageBytes) {
        int unitsForPageSize;
        if (config.contains("CONFIG_ARM64_64K_PAGES=y")) {
            unitsForPageSize = 4;
        } else if (config.contains("CONFIG_ARM64_16K_PAGES=y")) {
            unitsForPageSize = 2;
        } else {
            unitsForPageSize = 1;
        }
        boolean debug = hasSoftwareKasan(config) || config.contains("CONFIG_LOCKDEP=y");
        int unitsForDebugging = debug ? 2 : 0;
        int unitsForImage = (int) (imageBytes / IMAGE_BYTES_PER_UNIT);
        return UNIT_MEGABYTES * (unitsForPageSize + unitsForDebugging + unitsForImage);
    }

    /**
     * Whether the config has a software mode of KASAN. The mode with hardware tags does not count, since it has neither
     * a quarantine nor shadow memory.
     */
    private static boolean hasSoftwareKasan(String config) {
        return config.contains("CONFIG_KASAN=y") && !MemoryOptions.of(config).hardwareKasan();
    }
}
