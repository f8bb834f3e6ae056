package dev.pagetwin.checker.linux.search.campaign;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Worker;
import java.io.IOException;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * A campaign on its way to a worker, which shares no file system with the driver. The worker keeps its guests booted
 * from job to job, until it gets another campaign or ends.
 *
 * @param encoded an {@link Origin}
 * @param files the kernel images and initramfs, by their paths on the driver
 */
record Shipment(UUID id, String encoded, HashMap<String, Cluster.Job<byte[]>> files) implements Serializable {
    /** Identifies this process, so that a worker can tell whether it runs in the driver's. */
    static final UUID PROCESS = UUID.randomUUID();

    private static final long serialVersionUID = 1L;

    /**
     * The guests of at most one shipment. The map's lock also keeps a thread that waits for the cache's file lock from
     * releasing another thread's.
     */
    private static final Map<UUID, Installed> INSTALLED = new HashMap<>();

    /** A campaign, with the identity, the cache and the mirror of the driver's process. */
    record Origin(Campaign campaign, UUID process, Path cache, Mirror mirror) {}

    private record Installed(Kernels kernels, List<VmPool> pools, List<Path> files, Deque<Worker> idle) {
        void close() {
            pools.forEach(VmPool::close);
            files.removeIf(file -> file.toFile().delete());
        }
    }

    /**
     * Runs a job in this process, which installs the kernels first if it has not yet.
     *
     * @throws IOException if the kernels cannot be stored
     * @throws SetupException if QEMU cannot be fetched
     * @throws GuestException if QEMU fails
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    JobResult run(Job job, Stop stop) throws IOException {
        Installed guests = installed(stop);
        Worker idle = guests.idle.poll();
        Worker worker = idle == null ? new Worker(guests.kernels, Stop.NEVER) : idle;
        JobResult result = worker.run(job);
        guests.idle.push(worker);
        return result;
    }

    /** Ends the guests that this process has for this shipment. */
    void release() {
        synchronized (INSTALLED) {
            Installed guests = INSTALLED.remove(id);
            if (guests != null) {
                guests.close();
            }
        }
    }

    private Installed installed(Stop stop) throws IOException {
        synchronized (INSTALLED) {
            Installed guests = INSTALLED.get(id);
            if (guests == null) {
                INSTALLED.values().forEach(Installed::close);
                INSTALLED.clear();
                guests = install(stop);
                INSTALLED.put(id, guests);
            }
            return guests;
        }
    }

    private Installed install(Stop stop) throws IOException {
        Origin origin = Codec.decode(encoded, Origin.class);
        KernelCache cache = origin.process().equals(PROCESS) ? KernelCache.at(origin.cache()) : KernelCache.standard();
        Setup setup = new Setup(cache, origin.mirror(), line -> {}, activity -> {}, stop);
        Campaign campaign = origin.campaign();
        List<Path> copies = new ArrayList<>();
        List<VmPool> pools = new ArrayList<>();
        for (VmConfig vm : campaign.vms()) {
            pools.add(new VmPool(setup.adopt(vm, receive(vm.image(), copies), receive(vm.initramfs(), copies))));
        }
        Kernels kernels =
                new Kernels(campaign.kernel(), campaign.patch(), pools.get(0), pools.size() > 1 ? pools.get(1) : null);
        return new Installed(kernels, pools, copies, new ConcurrentLinkedDeque<>());
    }

    private Path receive(Path file, List<Path> copies) throws IOException {
        Cluster.Job<byte[]> content = files.get(file.toString());
        if (content == null) {
            throw new IllegalStateException(file + " was not sent");
        }
        Path copy = Files.createTempFile("pagetwin-guest", "");
        copy.toFile().deleteOnExit();
        copies.add(copy);
        return Files.write(copy, content.run());
    }
}
