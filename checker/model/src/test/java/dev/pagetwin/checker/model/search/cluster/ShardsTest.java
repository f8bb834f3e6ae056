package dev.pagetwin.checker.model.search.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.Mte2020Design;
import dev.pagetwin.checker.model.search.Coverage;
import dev.pagetwin.checker.model.search.DesignName;
import dev.pagetwin.checker.model.search.Limit;
import dev.pagetwin.checker.model.search.PresetRow;
import dev.pagetwin.checker.model.search.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sharded random searches give the same results as unsharded ones. */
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

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 8})
    void shardedSearchHasTheSameCoverage(int shards) throws IOException {
        Preset preset = Objects.requireNonNull(Presets.named("tiny-swap"));
        DesignName reference = new DesignName(null, Designs.reference().name(), List.of());
        ShardedSearch campaign = new ShardedSearch(new Copies(shards), reference, List.of(preset, preset), 2);
        assertThat(campaign.steps(9_999, 1_000, found -> true, Progress.NONE)).isNull();
        long runs = 0;
        for (long max : new long[] {5_000, 4_999}) {
            RandomSearch search = new RandomSearch(preset, Designs.reference(), Compare.STATE);
            for (long left = max; left > 0; left -= 1_000) {
                assertThat(search.run(2, Limit.ofSteps(Math.min(1_000, left)), Progress.NONE))
                        .isNull();
            }
            PresetRow row = campaign.rows().get(max == 5_000 ? 0 : 1);
            assertThat(row.steps()).isEqualTo(search.coverage().steps()).isEqualTo(max);
            assertThat(row.runs()).isEqualTo(search.runs());
            runs += row.runs();
        }
        Coverage reached = campaign.coverage();
        assertThat(reached.steps()).isEqualTo(9_999);
        assertThat(runs).isGreaterThan(20);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 8})
    void theFirstDisagreementEndsACampaign(int shards) throws IOException {
        DesignName posted = new DesignName(null, Mte2020Design.POSTED.name(), List.of());
        Preset preset = DesignPresets.fitting(Objects.requireNonNull(Presets.named("tiny-swap")), Mte2020Design.POSTED);
        RandomSearch search = new RandomSearch(preset, Mte2020Design.POSTED, Compare.STATE);
        RandomSearch.Found local = search.run(1, Limit.ofSteps(20_000), Progress.NONE);
        ShardedSearch campaign = new ShardedSearch(new Copies(shards), posted, List.of(preset), 1);
        RandomSearch.Found sharded = campaign.steps(20_000, 20_000, found -> true, Progress.NONE);
        assertThat(sharded).isNotNull();
        assertThat(local).isNotNull();
        assertThat(sharded.ops()).isEqualTo(local.ops());
        assertThat(campaign.coverage().steps()).isEqualTo(search.coverage().steps());
        assertThat(campaign.rows().get(0).runs()).isEqualTo(search.runs());
    }
}
