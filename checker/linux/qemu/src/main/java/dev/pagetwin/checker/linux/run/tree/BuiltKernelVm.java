package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.guest.setup.KernelImage;
import dev.pagetwin.checker.linux.guest.vm.MemoryOptions;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.nio.file.Path;

/** Configures the guest of a kernel that pagetwin has built, from its config and the user's options. */
final class BuiltKernelVm {
    /** With 4 KB pages and the default config, each NUMA node gets one unit. */
    private static final int UNIT_MEGABYTES = 96;

    /** The default image is far smaller than this, and so adds nothing. */
    private static final long IMAGE_BYTES_PER_UNIT = 16 << 20;

    private BuiltKernelVm() {}

    static VmConfig of(Build build, LinuxTarget target) {
        String config = Directories.readLatin1(build.config());
        // The kernel needs no modules, so this directory need not exist.
        Path modules = build.directory().resolve("no-modules");
        KernelImage image = new KernelImage(build.release(), build.release(), build.image(), modules);
        int megabytes = nodeMegabytes(config, build.image().toFile().length());
        MemoryOptions memory = MemoryOptions.of(config).withCmaAtLeast(megabytes);
        // KASAN's quarantine holds on to freed slab objects, which would count as leaked. "slub_debug=-" turns the
        // check for slab leaks off.
        String slabParameter = hasSoftwareKasan(config) ? "slub_debug=- " : "";
        VmConfig vm = target.setup().configureGuest(image, megabytes + memory.cmaMegabytes());
        return vm.withParameters(slabParameter
                        + memory.parameters(vm.megabytes())
                        + target.request().append())
                .withLayout(build.layout())
                .withSettings(target.request().settings());
    }

    /** Larger pages, debugging and a large image each need more. */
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

    /** The mode with hardware tags does not count, since it has neither a quarantine nor shadow memory. */
    private static boolean hasSoftwareKasan(String config) {
        return config.contains("CONFIG_KASAN=y") && !MemoryOptions.of(config).hardwareKasan();
    }
}
