package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Manages the downloads of Debian packages while pagetwin sets up its kernels and tools. It creates one {@link Apt}
 * client for each suite (Debian release) and architecture, and logs what the clients download.
 */
final class DebianDownloads {
    private final KernelCache cache;
    private final Mirror mirror;
    /** Receives the results, such as what was fetched. */
    private final Consumer<String> log;
    /** Receives a message when a download starts. */
    private final Consumer<String> progress;

    /** The clients, by suite and architecture, such as {@code trixie-arm64}. */
    private final Map<String, Apt> apts = new HashMap<>();

    /** The downloads so far, for {@link #reportTotal}. */
    private final List<Apt.Fetched> fetched = new ArrayList<>();

    /**
     * The name of the directory in which apt keeps its state. Each run of pagetwin has a new one, because a killed run
     * may have left an apt process behind, which still holds the lock on the old directory.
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

    /**
     * Forgets the clients. Their directories may be deleted once this process releases the {@link SetupLock}, its lock
     * on the cache.
     */
    void forgetApts() {
        apts.clear();
    }

    void report(String label, Apt.Fetched download) {
        fetched.add(download);
        log.accept(label + ": " + download.summary());
    }

    void reportTotal() {
        long bytes = fetched.stream().mapToLong(Apt.Fetched::bytes).sum();
        int packages = fetched.stream().mapToInt(Apt.Fetched::packages).sum();
        String downloads = fetched.isEmpty()
                ? "nothing fetched, everything is cached"
                : "fetched " + packages + " packages, " + Directories.megabytes(bytes);
        log.accept(downloads + "; " + cache.root() + " has "
                + Directories.megabytes(Directories.totalBytes(cache.root())));
    }
}
