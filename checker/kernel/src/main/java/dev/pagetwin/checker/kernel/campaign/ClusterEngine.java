package dev.pagetwin.checker.kernel.campaign;

import dev.pagetwin.checker.kernel.fetch.KernelCache;
import dev.pagetwin.checker.kernel.fetch.Mirror;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.search.cluster.Cluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;

/** Runs each session as a job of a cluster. A session is a function of its task, so a lost one just runs again. */
public final class ClusterEngine implements Search.Engine {
    private final Cluster cluster;
    private final int width;
    private final KernelCache cache;
    private final Mirror mirror;
    private final HashMap<String, Cluster.Job<byte[]>> files = new HashMap<>();

    /** Workers in this process use {@code cache}; the others have their own. */
    public ClusterEngine(Cluster cluster, int width, KernelCache cache, Mirror mirror) {
        this.cluster = cluster;
        this.width = width;
        this.cache = cache;
        this.mirror = mirror;
    }

    @Override
    public int width() {
        return width;
    }

    @Override
    public List<Search.Result> run(Campaign campaign, List<Search.Task> tasks, Search.Monitor monitor) {
        share(campaign.vm());
        VmConfig base = campaign.base();
        if (base != null) {
            share(base);
        }
        try (Cluster.Callback driver = cluster.callback(new RemoteMonitor.Receiver(monitor))) {
            List<SessionJob> jobs = tasks.stream()
                    .map(task -> new SessionJob.Input(campaign, task, SessionJob.PROCESS, cache.root(), mirror))
                    .map(input -> new SessionJob(Codec.encode(input), files, driver))
                    .toList();
            return cluster.run(jobs).stream().map(SessionJob::result).toList();
        } catch (IOException e) {
            return tasks.stream()
                    .map(task -> task.failed(String.valueOf(e.getMessage())))
                    .toList();
        }
    }

    private void share(VmConfig vm) {
        for (Path file : List.of(vm.image(), vm.initramfs())) {
            files.computeIfAbsent(file.toString(), name -> cluster.share(CheckpointFile.bytes(file)));
        }
    }
}
