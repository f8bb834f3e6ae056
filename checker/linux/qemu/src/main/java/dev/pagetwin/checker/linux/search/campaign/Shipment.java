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
 * Carries a search's kernels from the driver to the nodes of a cluster, which need not share its file system. A node
 * installs the shipment at its first job, and keeps its VMs booted until it gets another or releases it.
 *
 * @param files by their path on the driver. Each is a small handle, so a file is sent to a node only once
 */
record Shipment(UUID id, String originJson, HashMap<String, Cluster.Job<byte[]>> files) implements Serializable {
    /** Identifies this process, so that a node can tell whether it is the driver's own process. */
    static final UUID PROCESS = UUID.randomUUID();

    private static final long serialVersionUID = 1L;

    /**
     * Has at most one entry. An installing thread holds this map's monitor throughout, because the file lock on the
     * kernel cache keeps out only other processes.
     */
    private static final Map<UUID, Installation> INSTALLATION_BY_ID = new HashMap<>();

    /** What the driver tells a node. Only a node in the driver's own {@code process} uses its {@code cache}. */
    record Origin(Campaign campaign, UUID process, Path cache, Mirror mirror) {}

    private record Installation(Kernels kernels, List<VmPool> pools, List<Path> files, Deque<Worker> idleWorkers) {
        void close() {
            pools.forEach(VmPool::close);
            files.removeIf(file -> file.toFile().delete());
        }
    }

    /**
     * @throws IOException if the kernels cannot be stored
     * @throws SetupException if QEMU cannot be fetched
     * @throws GuestException if QEMU fails
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    JobResult run(Job job, Stop stop) throws IOException {
        Installation installation = installIfNeeded(stop);
        Worker idle = installation.idleWorkers.poll();
        // A worker is reused for later jobs, so it does not get this job's stop. A job runs to its end.
        Worker worker = idle == null ? new Worker(installation.kernels, Stop.NEVER) : idle;
        JobResult result = worker.run(job);
        installation.idleWorkers.push(worker);
        return result;
    }

    void release() {
        synchronized (INSTALLATION_BY_ID) {
            Installation installation = INSTALLATION_BY_ID.remove(id);
            if (installation != null) {
                installation.close();
            }
        }
    }

    /** Installing removes any other shipment. */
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
        Setup setup = new Setup(cache, origin.mirror(), /* log= */ _ -> {}, /* progress= */ _ -> {}, stop);
        Campaign campaign = origin.campaign();
        List<Path> copies = new ArrayList<>();
        List<VmPool> pools = new ArrayList<>();
        for (VmConfig vm : campaign.vms()) {
            Path image = receive(vm.image(), copies);
            Path initramfs = receive(vm.initramfs(), copies);
            pools.add(new VmPool(setup.adaptToThisMachine(vm, image, initramfs)));
        }
        // The kernel under test comes first, and then any base.
        VmPool tested = pools.get(0);
        VmPool base = pools.size() > 1 ? pools.get(1) : null;
        Kernels kernels = new Kernels(campaign.kernel(), campaign.patch(), tested, base);
        return new Installation(kernels, pools, copies, new ConcurrentLinkedDeque<>());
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
