package dev.pagetwin.checker.kernel.campaign;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.kernel.fetch.KernelCache;
import dev.pagetwin.checker.kernel.fetch.Mirror;
import dev.pagetwin.checker.kernel.fetch.Setup;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.search.cluster.Cluster;
import dev.pagetwin.checker.stop.Stop;
import java.io.IOException;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.UUID;
import java.util.function.Function;

/**
 * A campaign on its way to a worker, which shares no file system with the driver.
 *
 * @param encoded an {@link Origin}
 * @param files the kernel images and initramfs, by their paths on the driver
 */
record Shipment(String encoded, HashMap<String, Cluster.Job<byte[]>> files) implements Serializable {
    static final UUID PROCESS = UUID.randomUUID();

    private static final long serialVersionUID = 1L;

    /** {@code process} and {@code cache} are the driver's. */
    record Origin(Campaign campaign, UUID process, Path cache, Mirror mirror) {}

    /** Does some work on the campaign with this machine's copies of the guests. May throw {@link SetupException}. */
    <T> T use(Stop stop, Function<Campaign, T> work) throws IOException {
        Origin origin = Codec.decode(encoded, Origin.class);
        KernelCache cache = origin.process().equals(PROCESS) ? KernelCache.at(origin.cache()) : KernelCache.standard();
        Setup setup = new Setup(cache, origin.mirror(), line -> {}, doing -> {}, stop);
        Campaign campaign = origin.campaign();
        VmConfig base = campaign.base();
        Path directory = Files.createTempDirectory("pagetwin-session");
        try {
            return work.apply(campaign.on(
                    install(campaign.vm(), setup, directory), base == null ? null : install(base, setup, directory)));
        } finally {
            Directories.delete(directory);
        }
    }

    private VmConfig install(VmConfig vm, Setup setup, Path directory) throws IOException {
        Path image = receive(vm.image(), directory);
        Path initramfs = receive(vm.initramfs(), directory);
        // A thread that waits for the cache's file lock would release that of another thread.
        synchronized (Shipment.class) {
            return setup.adopt(vm, image, initramfs);
        }
    }

    private Path receive(Path file, Path directory) throws IOException {
        Cluster.Job<byte[]> content = files.get(file.toString());
        if (content == null) {
            throw new IllegalStateException(file + " was not sent");
        }
        return Files.write(Files.createTempFile(directory, "guest", ""), content.run());
    }
}
