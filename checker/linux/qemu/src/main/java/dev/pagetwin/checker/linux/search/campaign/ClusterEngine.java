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
 * Collects jobs until {@link #take} needs a result, and then runs them as parallel {@link RemoteBatch}es on a cluster.
 * A result depends only on its job, so the cluster can repeat a batch that it has lost.
 */
public final class ClusterEngine implements Engine {
    private final Cluster cluster;
    private final int maxParallelTasks;
    private final int pageSize;
    private final Shipment shipment;

    private final Cluster.Callback stopQuery;

    private final List<Job> waiting = new ArrayList<>();
    private final Deque<RemoteBatch.Reply> ready = new ArrayDeque<>();

    /** Shares the kernel files with the cluster. {@code cache} serves only the workers in this process. */
    public ClusterEngine(
            Cluster cluster, int maxParallelTasks, Campaign campaign, KernelCache cache, Mirror mirror, Stop stop) {
        // A handle for each file's contents on a worker. Cluster.Job is unrelated to our Job.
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

    /** Slow jobs tend to come together, so they are spread round-robin: job i goes to task {@code i % tasks}. */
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
