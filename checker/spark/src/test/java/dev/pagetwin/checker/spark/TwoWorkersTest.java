package dev.pagetwin.checker.spark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.cluster.ClusterException;
import dev.pagetwin.checker.common.cluster.ClusterOptions;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.PairModelSource;
import dev.pagetwin.checker.model.explore.engine.ModelSource;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.ProgressListener;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import dev.pagetwin.checker.model.twin.Compare;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerStageSubmitted;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two workers, each a process: the same outcome, though executors are killed. */
class TwoWorkersTest {
    private static final int SHARDS = 3;

    @TempDir
    private static Path temp;

    private static Standalone standalone;

    @BeforeAll
    static void start() throws IOException {
        standalone = new Standalone(temp);
    }

    @AfterAll
    static void stop() {
        standalone.close();
    }

    private static SearchCluster connect(Duration checkpointInterval) throws IOException {
        ClusterOptions terms = new ClusterOptions(
                standalone.master(), SHARDS, saved().toUri().toString(), checkpointInterval, Standalone.conf());
        return new SparkEngine().connect(terms);
    }

    private static Path saved() {
        return temp.resolve("saved");
    }

    private static PairModelSource recipe(String preset, @Nullable String bug) {
        DesignName reference = new DesignName(null, Designs.reference().name(), List.of());
        DesignName design = bug == null ? reference : new DesignName(bug, "", List.of());
        return new PairModelSource(
                preset,
                design,
                reference,
                /* symmetry= */ true,
                ExplorationSettings.NO_DEPTH_LIMIT,
                Long.MAX_VALUE,
                bug);
    }

    private static String searchLocally(ModelSource source) throws IOException {
        return new Search(source.model(), Options.defaults()).run().toString();
    }

    @Test
    void presetsBugsAndJobsGiveTheSameResultsAsLocally() throws IOException {
        try (SearchCluster cluster = connect(Duration.ofSeconds(1))) {
            for (PairModelSource recipe : List.of(
                    recipe("mremap+adi", null),
                    recipe("mprotect+adi", null),
                    recipe("fork+swapoff", "unuse-forgets-restore"),
                    recipe("swap+fork", "cow-reuses-shared-page"))) {
                SearchResult found = cluster.explore(recipe, ProgressListener.NONE);
                assertThat(found).as(recipe.toString()).hasToString(searchLocally(recipe));
                assertThat(found.violation() != null).isEqualTo(recipe.bugId() != null);
            }
            List<Cluster.Job<Integer>> jobs = List.of(() -> 1, () -> 2, () -> 3);
            assertThat(cluster.run(jobs)).containsExactly(1, 2, 3);
            Cluster.Job<byte[]> shared = cluster.share(new byte[] {7});
            try (Cluster.Callback driver = cluster.callback(
                    text -> text + " at " + ProcessHandle.current().pid())) {
                Cluster.Job<String> job = () -> driver.call("got " + shared.run()[0]);
                assertThat(cluster.run(List.of(job)))
                        .containsExactly("got 7 at " + ProcessHandle.current().pid());
            }
        }
        try (Stream<Path> left = Files.list(saved())) {
            assertThat(left).as("checkpoints").isEmpty();
        }
    }

    @Test
    void workersGetADesignThatTheyCannotRead() throws IOException {
        Path classes = Files.createDirectory(temp.resolve("classes"));
        Path source = Path.of(System.getProperty("pagetwin.root"), "checker/example/src/main/java/example/BySlot.java");
        ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-d", classes.toString(), source.toString());
        try (SearchCluster cluster = connect(Duration.ofHours(1))) {
            DesignName design = new DesignName(null, "example.BySlot", List.of(classes.toString()), Compare.REFINEMENT)
                    .shippedTo(cluster);
            Files.delete(classes.resolve("example/BySlot.class"));
            PairModelSource recipe =
                    new PairModelSource("swap+zap", design, design, /* symmetry= */ false, 6, Long.MAX_VALUE, null);
            assertThat(cluster.explore(recipe, ProgressListener.NONE)).hasToString(searchLocally(recipe));
            Cluster.Job<Boolean> loadsOnce = () -> design.design() == design.design();
            assertThat(cluster.run(List.of(loadsOnce))).containsExactly(true);

            Cluster.Job<Integer> passesOnRetry = () -> {
                if (TaskContext.get().attemptNumber() == 0) {
                    throw new Unsupported("not deterministic");
                }
                return 0;
            };
            assertThatThrownBy(() -> cluster.run(List.of(passesOnRetry)))
                    .isInstanceOf(Unsupported.class)
                    .hasMessage("not deterministic");
        }
    }

    @ParameterizedTest
    @CsvSource({"spark.executor.memory, 64g", "spark.executor.extraJavaOptions, -XX:+NoSuchOption"})
    void executorsThatCannotStartAreAnError(String setting, String value) {
        Map<String, String> conf = Map.of(
                setting,
                value,
                "spark.driver.host",
                "127.0.0.1",
                "spark.scheduler.maxRegisteredResourcesWaitingTime",
                "5s");
        assertThatThrownBy(() ->
                        new SparkEngine().connect(new ClusterOptions(standalone.master(), SHARDS, null, null, conf)))
                .isInstanceOf(ClusterException.class)
                .hasMessageContaining("see the workers' logs");
    }

    @Test
    void shardsFollowTheSizeOfALevelAndSurviveAKill() throws IOException {
        ClusterOptions terms = new ClusterOptions(
                standalone.master(), 0, saved().toUri().toString(), Duration.ofHours(1), Standalone.conf());
        try (SearchCluster cluster = new SparkEngine().connect(terms)) {
            PairModelSource small = recipe("mremap+swapoff", null);
            assertThat(mostShards(cluster, small)).isEqualTo(1);
            PairModelSource growing = recipe("swap+fork", null);
            assertThat(mostShards(cluster, growing)).isBetween(4, 32);
            assertThat(killing(cluster, growing, Set.of(14))).hasToString(searchLocally(growing));
        }
    }

    /** The largest number of tasks in a stage of the search. */
    private static int mostShards(SearchCluster cluster, ModelSource source) throws IOException {
        AtomicInteger most = new AtomicInteger();
        SparkContext.getOrCreate().addSparkListener(new SparkListener() {
            @Override
            public void onStageSubmitted(SparkListenerStageSubmitted stage) {
                most.accumulateAndGet(stage.stageInfo().numTasks(), Math::max);
            }
        });
        assertThat(cluster.explore(source, ProgressListener.NONE)).hasToString(searchLocally(source));
        return most.get();
    }

    @Test
    void executorsKilledAtThreeLevelsChangeNothing() throws IOException {
        PairModelSource holds = recipe("mprotect+adi", null);
        PairModelSource fails = recipe("fork+swapoff", "unuse-forgets-restore");
        for (Duration checkpointInterval : List.of(Duration.ZERO, Duration.ofHours(1))) {
            try (SearchCluster cluster = connect(checkpointInterval)) {
                assertThat(killing(cluster, holds, Set.of(4, 10, 16))).hasToString(searchLocally(holds));
                assertThat(killing(cluster, fails, Set.of(2, 5, 8))).hasToString(searchLocally(fails));
            }
        }
    }

    private static SearchResult killing(SearchCluster cluster, ModelSource source, Set<Integer> levels)
            throws IOException {
        List<Integer> killed = new ArrayList<>();
        SearchResult found = cluster.explore(source, progress -> {
            // The search reports its last depth twice.
            if (levels.contains(progress.depth()) && !killed.contains(progress.depth())) {
                standalone.killExecutor(killed.size() % 2);
                killed.add(progress.depth());
            }
        });
        assertThat(killed).as("levels at which an executor was killed").containsExactlyInAnyOrderElementsOf(levels);
        return found;
    }
}
