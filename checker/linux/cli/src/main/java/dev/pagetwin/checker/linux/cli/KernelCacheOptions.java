package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import java.nio.file.Path;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

final class KernelCacheOptions {
    @Option(
            names = "--cache",
            paramLabel = "DIR",
            description = "Cache of kernels and QEMU. Default: PAGETWIN_KERNEL_CACHE, else pagetwin/kernel in the "
                    + "user's cache directory.")
    private @Nullable Path directory;

    /** @throws BadInput if the options and the environment give no usable cache directory */
    KernelCache cache() {
        try {
            return directory == null ? KernelCache.standard() : KernelCache.at(directory);
        } catch (SetupException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }
}
