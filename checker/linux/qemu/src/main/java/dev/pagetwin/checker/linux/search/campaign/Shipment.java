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
 * creates a pool of VMs for each kernel. The VMs stay booted from job to job, until the node gets another shipment or
 * ends.
 *
 * @param encoded an {@link Origin}, as JSON
 * @param files for the path of each kernel image and initramfs on the driver, a handle whose {@code run} gives the
 *     file's contents
 */
record Shipment(UUID id, String encoded, HashMap<String, Cluster.Job<byte[]>> files) implements Serializable {
    /** Identifies this process, so that a node can tell whether it is the driver's own process. */
    static final UUID PROCESS = UUID.randomUUID();

    private static final long serialVersionUID = 1L;

    /**
     * The shipment that this process has installed, if any, by its id. The map has at most one entry.
     *
     * <p>A thread holds this map's lock for a whole installation. The reason is that installing takes a file lock on
     * the kernel cache. A file lock belongs to the whole process, so one thread could release it while another needs
     * it.
     */
    private static final Map<UUID, Installed> INSTALLED = new HashMap<>();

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
    private record Installed(Kernels kernels, List<VmPool> pools, List<Path> files, Deque<Worker> idleWorkers) {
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
        Installed installation = installed(stop);
        Worker idle = installation.idleWorkers.poll();
        Worker worker = idle == null ? new Worker(installation.kernels, Stop.NEVER) : idle;
        JobResult result = worker.run(job);
        installation.idleWorkers.push(worker);
        return result;
    }

    /** Shuts down the VMs that this process has for this shipment, and deletes its copies of the kernel files. */
    void release() {
        synchronized (INSTALLED) {
            Installed installation = INSTALLED.remove(id);
            if (installation != null) {
                installation.close();
            }
        }
    }

    /**
     * Returns this shipment's installation. If there is none yet, any other shipment is removed, and this one
     * installed.
     */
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
            Path image = receive(vm.image(), copies);
            Path initramfs = receive(vm.initramfs(), copies);
            // adopt() adapts the driver's VM configuration to this machine's QEMU and files.
            pools.add(new VmPool(setup.adaptToThisMachine(vm, image, initramfs)));
        }
        // The kernel under test comes first. The kernel without the patch, if any, comes second.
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
