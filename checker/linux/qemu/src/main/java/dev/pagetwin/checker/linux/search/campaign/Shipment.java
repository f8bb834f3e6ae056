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
 * Carries a {@link Campaign} and its kernel files from the <em>driver</em>, the process that plans the search, to a
 * worker of the cluster. The two share no file system.
 *
 * <p>At its first job, the worker <em>installs</em> the shipment: it copies the kernel files to temporary files, and
 * creates a pool of VMs for each kernel. The VMs stay booted from job to job, until the worker gets another shipment or
 * ends.
 *
 * @param encoded an {@link Origin}, as JSON
 * @param files the kernel images and initramfs, by their paths on the driver
 */
record Shipment(UUID id, String encoded, HashMap<String, Cluster.Job<byte[]>> files) implements Serializable {
    /** Identifies this process, so that a worker can tell whether it runs in the driver's process. */
    static final UUID PROCESS = UUID.randomUUID();

    private static final long serialVersionUID = 1L;

    /**
     * The shipment that this process has installed, if any. A thread holds this map's lock while it installs. So only
     * one thread at a time uses the kernel cache's file lock, and no thread can release that lock while another needs
     * it.
     */
    private static final Map<UUID, Installed> INSTALLED = new HashMap<>();

    /** A campaign, with the identity, the cache and the mirror of the driver's process. */
    record Origin(Campaign campaign, UUID process, Path cache, Mirror mirror) {}

    /**
     * The resources of an installed shipment.
     *
     * @param files the temporary copies of the kernel files
     * @param idleWorkers the workers that are not running a job
     */
    private record Installed(Kernels kernels, List<VmPool> pools, List<Path> files, Deque<Worker> idleWorkers) {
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
        Installed installation = installed(stop);
        Worker idle = installation.idleWorkers.poll();
        Worker worker = idle == null ? new Worker(installation.kernels, Stop.NEVER) : idle;
        JobResult result = worker.run(job);
        installation.idleWorkers.push(worker);
        return result;
    }

    /** Ends the guests that this process has for this shipment. */
    void release() {
        synchronized (INSTALLED) {
            Installed installation = INSTALLED.remove(id);
            if (installation != null) {
                installation.close();
            }
        }
    }

    private Installed installed(Stop stop) throws IOException {
        synchronized (INSTALLED) {
            Installed installation = INSTALLED.get(id);
            if (installation == null) {
                INSTALLED.values().forEach(Installed::close);
                INSTALLED.clear();
                installation = install(stop);
                INSTALLED.put(id, installation);
            }
            return installation;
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
        VmPool tested = pools.get(0);
        VmPool base = pools.size() > 1 ? pools.get(1) : null;
        Kernels kernels = new Kernels(campaign.kernel(), campaign.patch(), tested, base);
        return new Installed(kernels, pools, copies, new ConcurrentLinkedDeque<>());
    }

    /** Writes a file of the driver to a temporary file, adds that to {@code copies}, and returns it. */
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
