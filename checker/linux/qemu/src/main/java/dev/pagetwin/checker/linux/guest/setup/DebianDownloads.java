package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/** Gives {@link Setup} an {@link Apt} for each Debian suite (release), and logs what they download. */
final class DebianDownloads {
    private final KernelCache cache;
    private final Mirror mirror;
    private final Consumer<String> log;
    private final Consumer<String> progress;

    /** The archive's clients by suite and architecture, such as {@code trixie-arm64}. */
    private final Map<String, Apt> apts = new HashMap<>();

    /** The downloads so far, for {@link #reportTotal}. */
    private final List<Apt.Fetched> fetched = new ArrayList<>();

    /**
     * The name of this run's own directory for apt. An apt process of a killed run may still be alive, and hold the
     * lock of that run's directory.
     */
    private final String aptSession = UUID.randomUUID().toString();

    DebianDownloads(KernelCache cache, Mirror mirror, Consumer<String> log, Consumer<String> progress) {
        this.cache = cache;
        this.mirror = mirror;
        this.log = log;
        this.progress = progress;
    }

    /** Returns the apt for packages that run in the guest, such as kernels. */
    Apt guestApt(Suite suite) {
        return apt(suite, "arm64");
    }

    /** Returns the apt for programs that run on this host, such as QEMU. */
    Apt hostApt() {
        Apt.requireAvailable();
        return apt(Suite.TRIXIE, Apt.hostArchitecture(cache.scratch()));
    }

    /** Returns the apt for the packages of a suite and architecture. Throws if the host has no apt. */
    private Apt apt(Suite suite, String architecture) {
        Apt.requireAvailable();
        return apts.computeIfAbsent(
                suite.word() + "-" + architecture,
                name -> new Apt(
                        cache.aptDirectory().resolve(aptSession).resolve(name), suite, architecture, mirror, progress));
    }

    /** Drops the apts, whose directories are valid only while the {@link SetupLock} is held. */
    void forgetApts() {
        apts.clear();
    }

    void report(String label, Apt.Fetched download) {
        fetched.add(download);
        log.accept(label + ": " + download.line());
    }

    void reportTotal() {
        long bytes = fetched.stream().mapToLong(Apt.Fetched::bytes).sum();
        String downloads = fetched.isEmpty()
                ? "nothing fetched, everything is cached"
                : "fetched "
                        + fetched.stream().mapToInt(Apt.Fetched::packages).sum() + " packages, "
                        + Directories.megabytes(bytes);
        log.accept(downloads + "; " + cache.root() + " has "
                + Directories.megabytes(Directories.totalBytes(cache.root())));
    }
}
