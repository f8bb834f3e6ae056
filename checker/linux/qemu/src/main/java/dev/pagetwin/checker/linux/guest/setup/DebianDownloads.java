package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/** Keeps one {@link Apt} for each suite and architecture, and logs what they download. */
final class DebianDownloads {
    private final KernelCache cache;
    private final Mirror mirror;
    private final Consumer<String> log;
    private final Consumer<String> progress;

    private final Map<String, Apt> apts = new HashMap<>();

    private final List<Apt.Fetched> fetched = new ArrayList<>();

    /** New for each run, because the apt of a killed run may still hold the lock on the old directory. */
    private final String aptSession = UUID.randomUUID().toString();

    DebianDownloads(KernelCache cache, Mirror mirror, Consumer<String> log, Consumer<String> progress) {
        this.cache = cache;
        this.mirror = mirror;
        this.log = log;
        this.progress = progress;
    }

    Apt guestApt(Suite suite) {
        return apt(suite, "arm64");
    }

    Apt hostApt() {
        Apt.requireAvailable();
        return apt(Suite.TRIXIE, Apt.hostArchitecture(cache.scratch()));
    }

    private Apt apt(Suite suite, String architecture) {
        Apt.requireAvailable();
        return apts.computeIfAbsent(
                suite.word() + "-" + architecture,
                name -> new Apt(
                        cache.aptDirectory().resolve(aptSession).resolve(name), suite, architecture, mirror, progress));
    }

    /** The clients' directories may be deleted once this process releases the setup lock. */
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
