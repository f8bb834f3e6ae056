package dev.pagetwin.checker.model.random.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.Mte2020Design;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A random search gives the same results on one thread, on several, and on a cluster. */
class ShardsTest {
    /** Runs jobs sequentially, serialising each job and result. */
    private record Copies(int shards) implements Cluster {
        @Override
        public String words() {
            return "copies";
        }

        @Override
        public int cores() {
            throw new UnsupportedOperationException();
        }

        @Override
        public Job<byte[]> share(byte[] data) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Callback callback(UnaryOperator<String> handler) {
            throw new UnsupportedOperationException();
        }

        @Override
        public <T extends Serializable> List<T> run(List<? extends Job<T>> jobs) throws IOException {
            List<T> results = new ArrayList<>();
            for (Job<T> job : jobs) {
                results.add(copy(copy(job).run()));
            }
            return results;
        }

        @SuppressWarnings("unchecked") // a copy has the type of the original
        private static <T> T copy(T object) throws IOException {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
                out.writeObject(object);
            }
            try (ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray()))) {
                return (T) in.readObject();
            } catch (ClassNotFoundException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void close() {}
    }

    private static final List<String> PRESETS = List.of("tiny-swap", "fork+swapoff");

    /** A search on one thread, on three, and on a cluster. */
    private static List<RandomSearch> searches(Design design) {
        RunSchedule schedule = new RunSchedule(
                design, Compare.STATE, PresetSelection.expandNames("preset", PRESETS), SeededBugRun.committed());
        BatchWorkers cluster =
                new ClusterWorkers(new Copies(3), new DesignName(null, design.name(), List.of()), design, PRESETS);
        return Stream.of(BatchWorkers.threads(1), BatchWorkers.threads(3), cluster)
                .map(workers -> new RandomSearch(schedule, workers))
                .toList();
    }

    private static void assertSameCounts(RandomSearch search, RandomSearch expected) {
        assertThat(search.coverage()).usingRecursiveComparison().isEqualTo(expected.coverage());
        assertThat(search.rows())
                .usingRecursiveFieldByFieldElementComparatorIgnoringFields("nanos")
                .isEqualTo(expected.rows());
    }

    @Test
    @Tag("slow")
    void theWorkersChangeNoCount() {
        List<RandomSearch> searches = searches(Designs.reference());
        for (RandomSearch search : searches) {
            assertThat(search.run(2, Limit.ofSteps(44_999), Progress.NONE)).isNull();
            assertThat(search.coverage().steps()).isEqualTo(44_999);
            assertSameCounts(search, searches.get(0));
        }
    }

    @Test
    void theWorkersChangeNoFailureAndGoOnPastKnownOnes() {
        List<RandomSearch> searches = searches(Mte2020Design.POSTED);
        Set<RandomSearch.FailingRun> failures = new HashSet<>();
        for (RandomSearch search : searches) {
            failures.add(search.run(
                    1,
                    Limit.ofSteps(100_000),
                    Progress.NONE,
                    found -> found.ops().size() > 30
                            && PRESETS.contains(found.preset().name())));
            assertThat(search.coverage().steps()).isPositive();
            assertSameCounts(search, searches.get(0));
        }
        assertThat(failures).hasSize(1).doesNotContainNull();
    }

    @Test
    void anInterruptKeepsTheCoverage() {
        RandomSearch search = searches(Designs.reference()).get(0);
        assertThat(search.run(
                        7,
                        Limit.ofSteps(10_000_000)
                                .withStopSignal(() -> search.coverage().steps() > 0),
                        Progress.NONE))
                .isNull();
        assertThat(search.coverage().steps()).isBetween(1L, 100_000L);
    }
}
