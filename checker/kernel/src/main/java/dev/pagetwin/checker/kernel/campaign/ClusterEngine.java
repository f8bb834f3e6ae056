package dev.pagetwin.checker.kernel.campaign;

import dev.pagetwin.checker.kernel.explore.Engine;
import dev.pagetwin.checker.kernel.explore.Expansion;
import dev.pagetwin.checker.kernel.explore.Job;
import dev.pagetwin.checker.kernel.fetch.KernelCache;
import dev.pagetwin.checker.kernel.fetch.Mirror;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.search.cluster.Cluster;
import dev.pagetwin.checker.stop.Stop;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Runs the work of a search on a cluster. Each part is a function of its input, so a lost one just runs again. */
public final class ClusterEngine implements Search.Engine {
    /** A worker boots its guests once for so many states. */
    private static final int STATES_PER_BATCH = 32;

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
        Shipment shipment = ship(campaign);
        try (Cluster.Callback driver = cluster.callback(new RemoteMonitor.Receiver(monitor))) {
            List<SessionJob> jobs = tasks.stream()
                    .map(task -> new SessionJob(shipment, Codec.encode(task), driver))
                    .toList();
            return cluster.run(jobs).stream().map(SessionJob::result).toList();
        } catch (IOException e) {
            return tasks.stream()
                    .map(task -> task.failed(String.valueOf(e.getMessage())))
                    .toList();
        }
    }

    /** The engine for a breadth-first search. */
    public Engine expanding(Campaign campaign, Stop stop) {
        Shipment shipment = ship(campaign);
        return jobs -> new Engine.Results() {
            private final Deque<Expansion> ready = new ArrayDeque<>();
            private int sent;

            @Override
            public Expansion next() {
                if (ready.isEmpty()) {
                    List<Job> some = jobs.subList(sent, Math.min(jobs.size(), sent + width * STATES_PER_BATCH));
                    ready.addAll(expand(shipment, some, stop));
                    sent += some.size();
                }
                return ready.remove();
            }
        };
    }

    /** The jobs are dealt out in turn, since neighbours are equally slow. */
    private List<Expansion> expand(Shipment shipment, List<Job> jobs, Stop stop) {
        int batches = Math.min(width, jobs.size());
        try (Cluster.Callback driver = cluster.callback(any -> String.valueOf(stop.requested()))) {
            List<ExpansionJob> dealt = IntStream.range(0, batches)
                    .mapToObj(first -> IntStream.iterate(first, i -> i < jobs.size(), i -> i + batches)
                            .mapToObj(jobs::get)
                            .toList())
                    .map(batch -> new ExpansionJob(shipment, Codec.encode(new ExpansionJob.Batch(batch)), driver))
                    .toList();
            List<List<Expansion>> results =
                    cluster.run(dealt).stream().map(ExpansionJob::results).toList();
            return IntStream.range(0, jobs.size())
                    .mapToObj(i -> results.get(i % batches).get(i / batches))
                    .toList();
        } catch (IOException e) {
            throw new GuestException(String.valueOf(e.getMessage()));
        }
    }

    private Shipment ship(Campaign campaign) {
        Stream.concat(Stream.of(campaign.vm()), Stream.ofNullable(campaign.base()))
                .flatMap(vm -> Stream.of(vm.image(), vm.initramfs()))
                .forEach(file ->
                        files.computeIfAbsent(file.toString(), name -> cluster.share(CheckpointFile.bytes(file))));
        return new Shipment(Codec.encode(new Shipment.Origin(campaign, Shipment.PROCESS, cache.root(), mirror)), files);
    }
}
