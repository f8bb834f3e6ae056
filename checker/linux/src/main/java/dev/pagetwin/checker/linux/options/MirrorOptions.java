package dev.pagetwin.checker.linux.options;

import dev.pagetwin.checker.kernel.fetch.Mirror;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

/** Where Debian's packages are fetched from. */
public final class MirrorOptions {
    @Option(
            names = "--mirror",
            paramLabel = "URL",
            description = "Where to fetch from; security updates are at URL-security. "
                    + "Default: the Debian mirror in apt's sources, else Debian's own.")
    private @Nullable String mirror;

    @Option(names = "--allow-expired", description = "Accept package lists that are correctly signed but expired.")
    private boolean expired;

    public Mirror mirror() {
        return new Mirror(mirror, Mirror.KEYRING, expired);
    }
}
