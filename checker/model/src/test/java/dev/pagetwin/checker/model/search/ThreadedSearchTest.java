package dev.pagetwin.checker.model.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ThreadedSearchTest {
    private static final List<Preset> PRESETS = Stream.of("fork+swapoff", "swapoff+shmem", "tiny-pair")
            .map(Presets::named)
            .toList();

    @Test
    void theThreadCountDoesNotChangeCoverage() {
        ThreadedSearch oneThread = new ThreadedSearch(PRESETS, Designs.reference(), Compare.STATE, 7, 1, Stop.NEVER);
        ThreadedSearch threeThreads = new ThreadedSearch(PRESETS, Designs.reference(), Compare.STATE, 7, 3, Stop.NEVER);
        assertThat(oneThread.steps(5_000, Progress.NONE)).isNull();
        assertThat(threeThreads.steps(5_000, Progress.NONE)).isNull();
        assertThat(oneThread.coverage().steps()).isEqualTo(5_000);
        assertThat(threeThreads.coverage()).usingRecursiveComparison().isEqualTo(oneThread.coverage());
        assertThat(threeThreads.rows())
                .usingRecursiveFieldByFieldElementComparatorIgnoringFields("nanos")
                .isEqualTo(oneThread.rows());
    }

    @Test
    void aDivergenceEndsTheSearch() {
        Design design = SeededBugs.named("unuse-forgets-restore").design();
        ThreadedSearch search = new ThreadedSearch(PRESETS.subList(0, 1), design, Compare.STATE, 7, 2, Stop.NEVER);
        assertThat(search.steps(1_000_000, Progress.NONE).divergence().broken()).contains("ProgramReadsItsTags");
        assertThat(search.coverage().steps()).isPositive().isLessThan(1_000_000);
    }

    @Test
    void anInterruptKeepsTheCoverage() {
        AtomicLong polls = new AtomicLong();
        ThreadedSearch search = new ThreadedSearch(
                PRESETS, Designs.reference(), Compare.STATE, 7, 1, () -> polls.incrementAndGet() > 20);
        assertThat(search.steps(10_000_000, Progress.NONE)).isNull();
        assertThat(search.coverage().steps()).isPositive().isLessThan(10_000_000);
    }
}
