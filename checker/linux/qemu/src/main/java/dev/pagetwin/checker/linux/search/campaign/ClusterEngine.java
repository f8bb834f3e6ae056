package dev.pagetwin.checker.linux.search.campaign;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.UUID;

/**
 * An {@link Engine} that runs {@link Job}s, which are groups of kernel tests, on a cluster. {@link #submit} only
 * collects jobs. When {@link #take} has no result left, it divides all collected jobs into {@link RemoteBatch}es. Each
 * batch is one task of the cluster, and the tasks run in parallel.
 *
 * <p>A job's result depends only on the job, so the cluster can simply repeat a batch that it has lost.
 */
public final class ClusterEngine implements Engine {
    private final Cluster cluster;
    private final int maxParallelTasks;
    private final int pageSize;
    /** The kernels, in the form in which they are sent to the cluster's workers. */
    private final Shipment shipment;

    /** Lets the workers ask this process whether a stop is requested. */
    private final Cluster.Callback stopQuery;

    /** The jobs that have been submitted, but have not run yet. */
    private final List<Job> waiting = new ArrayList<>();
    /** The results that {@link #take} has yet to return. */
    private final Deque<RemoteBatch.Reply> ready = new ArrayDeque<>();

    /**
     * Creates the engine, and shares the kernel files with the cluster.
     *
     * @param maxParallelTasks how many batches run at a time
     * @param campaign the kernels and the patch to test
     * @param cache the kernel cache for workers in this process. Remote workers have caches of their own.
     * @param mirror the Debian mirror from which a worker downloads what it lacks, such as QEMU
     */
    public ClusterEngine(
            Cluster cluster, int maxParallelTasks, Campaign campaign, KernelCache cache, Mirror mirror, Stop stop) {
        // For each path, a handle that gives the file's contents on a worker. Cluster.Job is unrelated to our Job.
        HashMap<String, Cluster.Job<byte[]>> files = new HashMap<>();
        for (VmConfig vm : campaign.vms()) {
            for (Path file : List.of(vm.image(), vm.initramfs())) {
                files.computeIfAbsent(file.toString(), _ -> cluster.share(Campaign.bytes(file)));
            }
        }
        this.cluster = cluster;
        this.maxParallelTasks = maxParallelTasks;
        this.pageSize = campaign.kernel().pageSize();
        this.shipment = new Shipment(
                UUID.randomUUID(),
                Codec.encode(new Shipment.Origin(campaign, Shipment.PROCESS, cache.root(), mirror)),
                files);
        this.stopQuery = cluster.callback(_ -> String.valueOf(stop.shouldStop()));
    }

    @Override
    public void submit(Job job) {
        waiting.add(job);
    }

    /** @throws GuestException if the cluster or a worker's guest fails */
    @Override
    public JobResult take() {
        if (ready.isEmpty()) {
            runWaiting();
        }
        return ready.remove().orThrow();
    }

    /**
     * Runs all waiting jobs, and queues their replies in the order of submission. Slow jobs tend to be submitted
     * together, so the jobs are spread round-robin over the tasks: job i is at position {@code i / tasks} of task
     * {@code i % tasks}.
     */
    private void runWaiting() {
        int tasks = Math.min(maxParallelTasks, waiting.size());
        List<RemoteBatch> batches = new ArrayList<>();
        for (int task = 0; task < tasks; task++) {
            List<Job> jobs = new ArrayList<>();
            for (int i = task; i < waiting.size(); i += tasks) {
                jobs.add(waiting.get(i));
            }
            batches.add(new RemoteBatch(shipment, Codec.encode(new Codec.Jobs(jobs)), stopQuery));
        }
        try {
            List<String[]> replies = cluster.run(batches);
            for (int i = 0; i < waiting.size(); i++) {
                String[] repliesOfTask = replies.get(i % tasks);
                ready.add(Codec.decode(repliesOfTask[i / tasks], RemoteBatch.Reply.class, pageSize));
            }
            waiting.clear();
        } catch (IOException e) {
            throw new GuestException(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void close() {
        stopQuery.close();
        shipment.release();
    }
}
