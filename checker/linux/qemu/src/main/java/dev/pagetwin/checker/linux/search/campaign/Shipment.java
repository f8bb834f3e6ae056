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
 * Carries the kernels of a search to the nodes of a cluster, and runs {@link Job}s (batches of tests) on them there.
 * The <em>driver</em> is the process that plans the search, and a <em>node</em> is a process that runs its jobs. The
 * two need not share a file system.
 *
 * <p>At its first job, a node <em>installs</em> the shipment: it copies the kernel files to temporary files, and
 * creates a pool of VMs for each kernel. The VMs stay booted from job to job, until the node gets another shipment,
 * releases this one, or ends.
 *
 * @param originJson an {@link Origin}, as JSON
 * @param files the kernel images and initramfs files, by their path on the driver. Each value comes from
 *     {@link Cluster#share}: it is small, and its {@code run} method fetches the file's bytes. So a file is sent to a
 *     node only once, and not with every job
 */
record Shipment(UUID id, String originJson, HashMap<String, Cluster.Job<byte[]>> files) implements Serializable {
    /** Identifies this process, so that a node can tell whether it is the driver's own process. */
    static final UUID PROCESS = UUID.randomUUID();

    private static final long serialVersionUID = 1L;

    /**
     * The shipment that this process has installed, if any, by its id. The map has at most one entry.
     *
     * <p>Only one thread may install at a time, so it holds this map's monitor throughout. The file lock on the kernel
     * cache cannot ensure that: it belongs to the whole process, so it keeps out only other processes.
     */
    private static final Map<UUID, Installation> INSTALLATION_BY_ID = new HashMap<>();

    /**
     * What the driver tells a node.
     *
     * @param campaign the kernels and the patch to test
     * @param process the driver's {@link Shipment#PROCESS}
     * @param cache the directory of the driver's kernel cache, which only a node in the same process uses
     * @param mirror the Debian mirror from which a node downloads what it lacks, such as QEMU
     */
    record Origin(Campaign campaign, UUID process, Path cache, Mirror mirror) {}

    /**
     * The resources of an installed shipment.
     *
     * @param files the temporary copies of the kernel files
     * @param idleWorkers the {@link Worker}s that are free for reuse. Each job needs one while it runs
     */
    private record Installation(Kernels kernels, List<VmPool> pools, List<Path> files, Deque<Worker> idleWorkers) {
        void close() {
            pools.forEach(VmPool::close);
            files.removeIf(file -> file.toFile().delete());
        }
    }

    /**
     * Runs a job in this process. Installs the shipment first if necessary.
     *
     * @throws IOException if the kernels cannot be stored
     * @throws SetupException if QEMU cannot be fetched
     * @throws GuestException if QEMU fails
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    JobResult run(Job job, Stop stop) throws IOException {
        Installation installation = installIfNeeded(stop);
        Worker idle = installation.idleWorkers.poll();
        // A worker is reused for later jobs, so it does not get this job's stop. A job that has begun runs to its end.
        Worker worker = idle == null ? new Worker(installation.kernels, Stop.NEVER) : idle;
        JobResult result = worker.run(job);
        installation.idleWorkers.push(worker);
        return result;
    }

    /** Shuts down the VMs that this process has for this shipment, and deletes its copies of the kernel files. */
    void release() {
        synchronized (INSTALLATION_BY_ID) {
            Installation installation = INSTALLATION_BY_ID.remove(id);
            if (installation != null) {
                installation.close();
            }
        }
    }

    /**
     * Returns this shipment's installation. If there is none yet, any other shipment is removed, and this one
     * installed.
     */
    private Installation installIfNeeded(Stop stop) throws IOException {
        synchronized (INSTALLATION_BY_ID) {
            Installation installation = INSTALLATION_BY_ID.get(id);
            if (installation == null) {
                INSTALLATION_BY_ID.values().forEach(Installation::close);
                INSTALLATION_BY_ID.clear();
                installation = install(stop);
                INSTALLATION_BY_ID.put(id, installation);
            }
            return installation;
        }
    }

    private Installation install(Stop stop) throws IOException {
        Origin origin = Codec.decode(originJson, Origin.class);
        boolean isDriverProcess = origin.process().equals(PROCESS);
        KernelCache cache = isDriverProcess ? KernelCache.at(origin.cache()) : KernelCache.standard();
        // Setup downloads what this machine lacks. Its messages are discarded.
        Setup setup = new Setup(cache, origin.mirror(), /* log= */ _ -> {}, /* progress= */ _ -> {}, stop);
        Campaign campaign = origin.campaign();
        List<Path> copies = new ArrayList<>();
        List<VmPool> pools = new ArrayList<>();
        for (VmConfig vm : campaign.vms()) {
            Path image = receive(vm.image(), copies);
            Path initramfs = receive(vm.initramfs(), copies);
            pools.add(new VmPool(setup.adaptToThisMachine(vm, image, initramfs)));
        }
        // The kernel under test comes first. The kernel without the patch, if any, comes second.
        VmPool tested = pools.get(0);
        VmPool base = pools.size() > 1 ? pools.get(1) : null;
        Kernels kernels = new Kernels(campaign.kernel(), campaign.patch(), tested, base);
        return new Installation(kernels, pools, copies, new ConcurrentLinkedDeque<>());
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
