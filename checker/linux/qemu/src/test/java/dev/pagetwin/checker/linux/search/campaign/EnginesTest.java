package dev.pagetwin.checker.linux.search.campaign;

import static dev.pagetwin.checker.linux.search.FakeSearch.FEATURES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.setup.FakeCache;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.IndexTest;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.index.Index;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.strategy.SavedPrograms;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionJob;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.io.IOException;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A search is the same on threads, on a cluster, and when it resumes. */
@Tag("slow")
class EnginesTest {
    private static final Mirror MIRROR = new Mirror(null, Mirror.KEYRING, /* expired= */ false);
    private static final String OLD_BUGS = "warning old on mlock";
    private static final Kernels KERNELS = FakeSearch.kernels(
            OLD_BUGS + "; count made_up on madvise.cold; branch on fork, madvise.cold; lost-data on migrate, read",
            OLD_BUGS,
            CallType.COLD);
    private static final long STEPS = 4000;
    private static final List<Object> EXPECTED = search(threads(1), STEPS).result();
    private static final List<Job> JOBS = Stream.of("default", "default; fork", "default; mlock")
            .<Job>map(state -> new TransitionJob(
                    List.of(new TransitionPlan(State.parse(state), List.of(Move.NO_CALL), TransitionChecks.READ_BACK)),
                    1))
            .toList();

    @TempDir
    private Path temp;

    private VmConfig vm;
    private final List<String> problems = new ArrayList<>();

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

    /** Sends each job as text to a new worker, and its result back. */
    private record Wire(Deque<String> sent, Set<String> kinds) implements Engine {
        @Override
        public void submit(Job job) {
            sent.add(Codec.encode(new Codec.Jobs(List.of(job))));
        }

        @Override
        public JobResult take() {
            Job job = Codec.decode(sent.remove(), Codec.Jobs.class).jobs().get(0);
            kinds.add(job.getClass().getName().replaceFirst(".*\\.", ""));
            RemoteBatch.Reply reply = new RemoteBatch.Reply(new Worker(KERNELS, Stop.NEVER).run(job), "", null);
            return Codec.decode(Codec.encode(reply), RemoteBatch.Reply.class, FakeVm.PAGE_SIZE)
                    .orThrow();
        }

        @Override
        public void close() {}
    }

    @BeforeEach
    void prepare() throws IOException {
        FakeCache.fill(temp);
        vm = new Setup(KernelCache.at(temp), MIRROR, _ -> {}, _ -> {}, Stop.NEVER)
                .withoutSandbox()
                .prepare(List.of("6.12"), null)
                .vm();
    }

    private static Engine threads(int count) {
        return new Engine.Threads(KERNELS, count, Stop.NEVER);
    }

    private static FakeSearch search(Engine engine, long steps) {
        return new FakeSearch(KERNELS)
                .on(engine)
                .until(_ -> false)
                .replaying(FakeSearch.input("one", "setup; mmap; store data=1; madvise.cold; read"))
                .make(TransitionChecks.COMPARE, "default; madvise.cold", "default; mlock", "default; migrate")
                .check(steps, Strategy.values());
    }

    private Campaign campaign(String parameters) {
        return new Campaign(
                vm.withParameters(parameters),
                null,
                FakeSearch.without(FEATURES, Feature.BRD, "absent"),
                KERNELS.patch());
    }

    private Store store() {
        return new Store(temp.resolve("saved"), campaign(""), problems::add);
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> paths = Files.walk(temp.resolve("saved"))) {
            return paths.filter(Files::isRegularFile).toList();
        }
    }

    private static List<String> run(Engine engine) {
        try (engine) {
            JOBS.forEach(engine::submit);
            return JOBS.stream().map(_ -> Codec.encode(engine.take())).toList();
        }
    }

    private long reused(Stop stop) {
        Journal journal = new Journal(store(), threads(1), stop);
        run(journal);
        return journal.reusedSteps();
    }

    private List<String> remotely(Cluster cluster, String parameters) {
        return run(new ClusterEngine(cluster, 2, campaign(parameters), KernelCache.at(temp), MIRROR, Stop.NEVER));
    }

    @Test
    void theResultDoesNotDependOnTheThreads() {
        assertThat(search(threads(3), STEPS).result()).isEqualTo(EXPECTED);
    }

    @Test
    void everyKindOfJobAndResultCanBeSentAsText() {
        Wire wire = new Wire(new ArrayDeque<>(), new TreeSet<>());
        FakeSearch search = search(wire, STEPS);
        assertThat(search.result()).isEqualTo(EXPECTED);
        assertThat(wire.kinds)
                .contains("TransitionJob", "LeakCheck", "ManySchedules$Sample", "ManyStates$Batch")
                .contains("FailureSweep", "RandomProgramJob", "SavedPrograms$Batch");
        assertThat(search.results)
                .anyMatch(result -> !result.randomCalls().isEmpty())
                .anyMatch(result -> !result.schedules().isEmpty())
                .anyMatch(result -> !result.failures().isEmpty());
    }

    @Test
    void aStepLevelCounterexampleCanBeSentAsText() throws IOException, CexException {
        String text = Files.readString(Counterexamples.directory().resolve("mte/access/free-keeps-flag.cex"));
        KernelInput input = new KernelInput.Steps("a", Counterexamples.parse("a", text));
        String sent =
                Codec.encode(new Codec.Jobs(List.of(new SavedPrograms(List.of(input), Set.of(), new Dice(1)).next())));
        assertThat(Codec.encode(Codec.decode(sent, Codec.Jobs.class))).isEqualTo(sent);
    }

    @Test
    void anInterruptedSearchResumesToTheSameResult() throws IOException {
        search(new Journal(store(), threads(1), Stop.NEVER), STEPS / 2);
        Journal journal = new Journal(store(), threads(1), Stop.NEVER);
        FakeSearch resumed = search(journal, STEPS);
        assertThat(resumed.result()).isEqualTo(EXPECTED);
        // Near the end of a budget fewer jobs are planned ahead, so a larger one makes that part again.
        assertThat(journal.reusedSteps()).isBetween(STEPS / 4, resumed.count(Counter.STEPS) - 1);
        assertThat(Files.getPosixFilePermissions(files().get(0).getParent())).hasSize(3);
    }

    @Test
    void aResultIsNotUsedIfItWasCutShortIsDamagedOrIsOfAnotherKernel() throws IOException {
        reused(() -> true);
        assertThat(reused(Stop.NEVER)).isZero();
        for (Path file : files()) {
            Files.writeString(file, Files.readString(file).replace("default", "tags=none"));
        }
        assertThat(reused(Stop.NEVER)).isZero();
        assertThat(reused(Stop.NEVER)).isPositive();
        Files.writeString(vm.image(), "rebuilt");
        assertThat(reused(Stop.NEVER)).isZero();
    }

    @Test
    void aDirectoryThatCannotBeWrittenIsReportedOnce() throws IOException {
        Files.createFile(temp.resolve("saved"));
        reused(Stop.NEVER);
        assertThat(problems).singleElement().asString().contains("cannot be written");
    }

    @Test
    void anIndexRoundTripsThroughTheStore() {
        store().write("index", IndexTest.INDEX);
        assertThat(Codec.encode(store().read("index", Index.class))).isEqualTo(Codec.encode(IndexTest.INDEX));
    }

    @Test
    void remoteJobsSurviveAKilledQemuAndKeepTheirOrder() throws IOException {
        Campaign campaign = campaign("");
        List<String> expected;
        try (VmPool pool = new VmPool(campaign.vm())) {
            expected = run(
                    new Engine.Threads(new Kernels(campaign.kernel(), campaign.patch(), pool, null), 1, Stop.NEVER));
        }
        Files.delete(temp.resolve("arguments"));
        Path victim = Files.createFile(temp.resolve(FakeCache.KILL_NEXT));
        assertThat(remotely(new Twice(), "")).doesNotHaveDuplicates().isEqualTo(expected);
        assertThat(victim).doesNotExist();
        assertThat(temp.resolve("arguments"))
                .content()
                .doesNotContain(vm.image().toString(), vm.initramfs().toString());
    }

    @Test
    void aPanicAtBootOnAWorkerReachesTheDriver() {
        assertThatThrownBy(() -> remotely(new Twice(), "panic"))
                .isInstanceOfSatisfying(
                        Runner.Crash.class,
                        crash -> assertThat(crash.failure().detail()).contains("made_up_init"));
    }

    @Test
    void aLostClusterIsAnError() {
        Cluster lost = new Twice() {
            @Override
            public <T extends Serializable> List<T> run(List<? extends Job<T>> jobs) throws IOException {
                throw new IOException("gone");
            }
        };
        assertThatThrownBy(() -> remotely(lost, ""))
                .isInstanceOf(GuestException.class)
                .hasMessage("gone");
    }
}
