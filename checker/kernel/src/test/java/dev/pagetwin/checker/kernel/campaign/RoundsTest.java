package dev.pagetwin.checker.kernel.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.checkpoint.RecordFormat;
import dev.pagetwin.checker.engine.ModelSource;
import dev.pagetwin.checker.engine.ProgressListener;
import dev.pagetwin.checker.engine.SearchResult;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.fetch.FakeCache;
import dev.pagetwin.checker.kernel.fetch.KernelCache;
import dev.pagetwin.checker.kernel.fetch.Mirror;
import dev.pagetwin.checker.kernel.fetch.Setup;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Corpus;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.search.Session;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Judgement;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.search.cluster.Cluster;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Violation;
import java.io.IOException;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rounds, checkpoints and remote sessions. */
class RoundsTest {
    private static final Mirror MIRROR = new Mirror(null, Mirror.KEYRING, false);
    private static final Search.Result START = Search.Result.initial(List.of(Program.parse("setup; mmap")));
    private static final long THREE_ROUNDS = 400_000;

    @TempDir
    private Path temp;

    private Campaign campaign;
    private CheckpointFile file;

    /** Saves checkpoints. As an engine, it makes up results that depend on every part of a task. */
    private class Fake implements Search.Monitor, Search.Engine {
        final List<Search.Task> tasks = new ArrayList<>();
        final List<Bug> found = new ArrayList<>();
        int stopAfter = Integer.MAX_VALUE;
        long millis = Long.MAX_VALUE;
        long spent;

        @Override
        public int width() {
            return 2;
        }

        @Override
        public List<Search.Result> run(Campaign campaign, List<Search.Task> round, Search.Monitor monitor) {
            tasks.addAll(round);
            millis -= round.get(0).calls();
            return round.stream().map(this::result).toList();
        }

        private Search.Result result(Search.Task task) {
            int hash = task.toString().hashCode() & 0xffff;
            Statistics statistics = new Statistics();
            statistics.add(Statistics.SESSIONS, 1);
            statistics.add(Statistics.SPENT, requested() ? 1 : task.calls());
            Program program = Program.parse("setup; mmap; mlock race=1 delay=" + hash + "; load");
            Finding finding = new Finding(
                    program,
                    new Failure(
                            Failure.Kind.LOST_DATA,
                            "bug " + hash,
                            3,
                            "",
                            "two\nlines",
                            new Violation.Mismatch(Violation.Kind.LOST_DATA, 0, 0, 0, List.of(5L)),
                            0));
            return new Search.Result(
                    List.of(new Bug(finding.signature(), new Judgement.New(finding), 1)),
                    statistics,
                    BitSet.valueOf(new long[] {hash}),
                    new Corpus(
                            List.of(new Corpus.Entry(program, List.of(hash), 3, true)),
                            task.corpus().imported()),
                    List.of());
        }

        @Override
        public boolean requested() {
            return tasks.size() >= stopAfter;
        }

        @Override
        public boolean enough() {
            return requested() || millis <= 0;
        }

        @Override
        public long millisLeft() {
            return millis;
        }

        @Override
        public void advance(long calls) {
            spent += calls;
        }

        @Override
        public Runnable save(Finding finding) {
            return () -> {};
        }

        @Override
        public void found(Bug bug) {
            found.add(bug);
        }

        @Override
        public void checkpoint(Search.Result result) {
            file.write(new Checkpoint(1, true, 2, result));
        }

        Search.Result search(Search.Result start) {
            return Search.run(campaign, start, THREE_ROUNDS, this, this);
        }
    }

    /** Runs each job twice, as after the loss of an executor. */
    private static class Twice implements Cluster {
        @Override
        public <T extends Serializable> List<T> run(List<? extends Job<T>> jobs) throws IOException {
            List<T> results = jobs.stream().map(Job::run).toList();
            jobs.forEach(Job::run);
            return results;
        }

        @Override
        public Job<byte[]> share(byte[] data) {
            return () -> data;
        }

        @Override
        public Callback callback(UnaryOperator<String> handler) {
            record Direct(UnaryOperator<String> handler) implements Callback {
                @Override
                public String call(String message) {
                    return handler.apply(message);
                }

                @Override
                public void close() {}
            }
            return new Direct(handler);
        }

        @Override
        public SearchResult explore(ModelSource source, ProgressListener observer) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String words() {
            return "twice";
        }

        @Override
        public int shards() {
            return 1;
        }

        @Override
        public int cores() {
            return 1;
        }

        @Override
        public void close() {}
    }

    @BeforeEach
    void prepare() throws IOException {
        FakeCache.fill(temp);
        VmConfig vm = new Setup(KernelCache.at(temp), MIRROR, line -> {}, line -> {}, Stop.NEVER)
                .withoutSandbox()
                .prepare(List.of("6.12"), null)
                .vm();
        campaign = new Campaign(
                vm.withParameters("warn"),
                new Capabilities("6.12", 4096, Map.of(), false).without(Feature.BRD, "absent"),
                1,
                List.of(),
                null);
        file = new CheckpointFile(temp, campaign);
    }

    private Campaign appending(String parameters) {
        return campaign.on(campaign.vm().withParameters(parameters), null);
    }

    @Test
    void aResumedSearchRepeatsOnlyTheInterruptedRound() {
        Fake whole = new Fake();
        Search.Result expected = whole.search(START);
        Fake interrupted = new Fake();
        interrupted.stopAfter = 4;
        interrupted.search(START);

        Fake resumed = new Fake();
        assertThat(resumed.search(file.read(null).result()).bugs()).hasSize(6).isEqualTo(expected.bugs());
        assertThat(resumed.tasks).isEqualTo(whole.tasks.subList(2, 6));
    }

    /** The fake makes a call in each millisecond. */
    @Test
    void sessionsEndWithinATimeBudget() {
        Fake timed = new Fake();
        timed.millis = 20_000;
        timed.search(START);
        assertThat(timed.millis).isZero();
        assertThat(timed.tasks).hasSize(4);
    }

    @Test
    void anotherCampaignIsRefused() throws IOException {
        new Fake().checkpoint(START);
        refused(campaign, 2, "with --seed 1, expected 2");
        refused(appending("quiet"), 1, "with --append 'warn', expected 'quiet'");
        refused(campaign.on(campaign.vm(), campaign.vm()), 1, "with base kernel none");
        Files.writeString(campaign.vm().image(), "rebuilt");
        refused(campaign, 1, "with kernel");
    }

    @Test
    void aDamagedOrOutdatedFileIsRefused() throws IOException {
        new Fake().checkpoint(START);
        Path path = temp.resolve("private/campaign");
        String json = RecordFormat.read(path, 1 << 20).replace("bugs", "faults");
        Files.writeString(path, Files.readString(path).replace("bugs", "faults"));
        refused(campaign, 1, "wrong checksum");
        Files.write(path, RecordFormat.withChecksum(json));
        refused(campaign, 1, "another format");
    }

    private void refused(Campaign other, long seed, String message) {
        assertThatThrownBy(() -> new CheckpointFile(temp, other).read(seed))
                .isInstanceOf(BadInput.class)
                .hasMessageContaining(message);
    }

    private Search.Result remotely(Cluster cluster, Campaign of, Search.Monitor monitor) {
        return new ClusterEngine(cluster, 1, KernelCache.at(temp), MIRROR)
                .run(of, List.of(START.task(0, 1, 1)), monitor)
                .get(0);
    }

    @Test
    void aRemoteSessionSurvivesAKilledQemuAndCountsOnce() throws IOException {
        Fake here = new Fake();
        Search.Result expected = Session.run(campaign, START.task(0, 1, 1), here);
        Files.delete(temp.resolve("arguments"));
        Path victim = Files.createFile(temp.resolve(FakeCache.KILL_NEXT));

        Fake there = new Fake();
        assertThat(Codec.encode(remotely(new Twice(), campaign, there))).isEqualTo(Codec.encode(expected));
        assertThat(victim).doesNotExist();
        assertThat(there.spent).isPositive().isEqualTo(here.spent);
        assertThat(there.found).isNotEmpty().hasSameElementsAs(here.found);
        assertThat(temp.resolve("arguments"))
                .content()
                .doesNotContain(
                        campaign.vm().image().toString(),
                        campaign.vm().initramfs().toString());
    }

    @Test
    void aPanicAtBootOnAWorkerReachesTheDriver() {
        assertThatThrownBy(() -> remotely(new Twice(), appending("panic"), new Fake()))
                .isInstanceOfSatisfying(
                        Runner.Crash.class,
                        crash -> assertThat(crash.failure().detail()).contains("made_up_init"));
    }

    @Test
    void aLostClusterIsAnErrorAndKeepsTheCorpus() {
        Cluster lost = new Twice() {
            @Override
            public <T extends Serializable> List<T> run(List<? extends Job<T>> jobs) throws IOException {
                throw new IOException("gone");
            }
        };
        Search.Result result = remotely(lost, campaign, new Fake());
        assertThat(result.errors()).containsExactly("gone");
        assertThat(result.corpus()).isEqualTo(START.corpus());
    }
}
