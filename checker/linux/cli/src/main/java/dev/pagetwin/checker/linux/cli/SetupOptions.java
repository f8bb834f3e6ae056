package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

/** Where Debian's packages are fetched from, and whether builds and guests are confined. */
final class SetupOptions {
    @Option(
            names = "--mirror",
            paramLabel = "URL",
            description = "Where to fetch from; security updates are at URL-security. "
                    + "Default: the Debian mirror in apt's sources, else Debian's own.")
    private @Nullable String mirror;

    @Option(names = "--allow-expired", description = "Accept package lists that are correctly signed but expired.")
    private boolean expired;

    @Option(
            names = "--no-sandbox",
            description = "Run kbuild and QEMU without bubblewrap. A series can then run any command as you.")
    private boolean unconfined;

    Mirror mirror() {
        return new Mirror(mirror, Mirror.KEYRING, expired);
    }

    /** {@code say} gets a line for each item that is fetched or built. */
    Setup setup(KernelCache cache, Consumer<String> say, Progress progress, Stop stop) {
        Setup setup = new Setup(cache, mirror(), say, activity -> progress.at(activity, 0, 0), stop);
        return unconfined ? setup.withoutSandbox() : setup;
    }
}
