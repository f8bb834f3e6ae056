package dev.pagetwin.checker.model.search.pair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.engine.Options;
import dev.pagetwin.checker.model.engine.SearchResult;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Every tiny preset, to the end; those that take longest are in {@link CountsLargeTest}. A count that changes is a change
 * of the specification or of the reference.
 */
public class CountsTest {

    /** The results that every engine must reproduce. */
    protected ExplorationResult answer(Question question, Options options) throws IOException {
        return Exploration.of(question, options);
    }

    ExplorationResult explored(String name, @Nullable Design design, boolean symmetry, Options options)
            throws IOException {
        Preset preset = Objects.requireNonNull(Presets.named(name));
        return answer(Question.all(preset, design, symmetry), options);
    }

    static void check(ExplorationResult explored, long states, long transitions, int depth) {
        SearchResult outcome = explored.outcome();
        assertThat(outcome.status()).isEqualTo(SearchResult.Status.EXHAUSTED);
        assertThat(explored.failing()).isNull();
        assertThat(List.of(outcome.distinct(), outcome.transitions(), (long) explored.depth()))
                .as("states, transitions, depth")
                .containsExactly(states, transitions, (long) depth);
        assertThat(explored.stuck()).as("stuck states").isZero();
        assertThat(explored.operationsNeverTaken())
                .as("left in but never taken")
                .isEmpty();
        assertThat(explored.rejections().keySet())
                .as("reasons that kinds declare")
                .containsAll(given(explored));
    }

    /** The rejections that were given, declared or not. */
    private static List<String> given(ExplorationResult explored) {
        String group = "rejected ";
        return explored.coverageCounts().entrySet().stream()
                .filter(entry -> entry.getKey().startsWith(group) && entry.getValue() > 0)
                .map(entry -> entry.getKey().substring(group.length()))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-unuse, 31472, 303986, 41",
        "tiny-adi-mremap, 9920, 105709, 25",
        "tiny-split-protect, 1847, 14267, 17",
        "tiny-contpte-remap, 3319, 28347, 12",
        "tiny-storage-contpte, 4928, 37267, 24"
    })
    void theReferenceAgreesInOnePresetOfEachFeature(String name, long states, long transitions, int depth)
            throws IOException {
        check(explored(name, Designs.reference(), true, Options.defaults()), states, transitions, depth);
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-swap, 85444, 729446, 38",
        "tiny-unuse-prot-none, 2093, 13089, 29",
        "tiny-unmap, 20878, 221642, 29",
        "tiny-split-zero, 168, 1268, 20",
        "tiny-zero, 11593, 81602, 26",
        "tiny-zero-fork, 25779, 282371, 32",
        "tiny-adi-migrate, 3290, 23250, 28",
        "tiny-adi-protect, 1836, 13876, 20",
        "tiny-shmem-migrate, 11804, 82174, 31",
        "tiny-split-order, 22205, 396763, 28",
        "tiny-unshare, 18936, 195707, 35",
        "tiny-pin-migrate, 11122, 97266, 33",
        "tiny-adi-pin, 452, 3399, 26",
        "tiny-willneed, 20739, 208764, 32",
        "tiny-shmem-madvise-fork, 3261, 28985, 26",
        "tiny-madvise-fork, 68126, 1023248, 34",
        "tiny-large-swap-in, 59542, 426541, 48",
        "tiny-large-swap-in-fork, 30546, 196804, 29",
        "tiny-pmd-free, 3368, 20272, 13",
        "tiny-pmd-migrate, 26932, 285310, 38",
        "tiny-adi-pmd, 16872, 196430, 29",
        "tiny-pmd-pin, 6327, 98926, 31",
        "tiny-pmd-mremap, 4869, 49359, 11",
        "tiny-pmd-apart, 25299, 276957, 21",
        "tiny-contpte, 6108, 64677, 11",
        "tiny-contpte-four, 4669, 61749, 12",
        "tiny-contpte-blocks, 14341, 154004, 28",
        "tiny-contpte-age, 7575, 89840, 13",
        "tiny-contpte-dontneed, 12747, 146384, 12",
        "tiny-contpte-mlock, 8650, 158810, 13",
        "tiny-contpte-swap, 16805, 156951, 32",
        "tiny-contpte-migrate, 12674, 128007, 35",
        "tiny-storage-large, 4669, 40026, 21",
        "tiny-storage-order, 169, 2904, 18",
        "tiny-storage-beside, 365, 4396, 23",
        "tiny-storage-end, 2646, 21847, 21",
        "tiny-storage-odd, 307, 2158, 10",
        "tiny-storage-start, 417, 2568, 14",
        "tiny-storage-two, 2221, 10226, 21",
        "tiny-storage-pinned, 122, 603, 11",
        "tiny-storage-swap, 20263, 126464, 43",
        "tiny-storage-ptrace, 92, 308, 12",
        "tiny-storage-eager, 26406, 159240, 41",
        "tiny-storage-carved, 3940, 24358, 33",
        "tiny-tag-lock, 12371, 91529, 29",
        "tiny-adi-pair, 23456, 221334, 27",
        "tiny-mremap-back, 19083, 217165, 30",
        "tiny-runs, 11272, 70804, 33",
        "tiny-swap-in-free, 2072, 16140, 29"
    })
    @Tag("slow")
    void theReferenceAgreesInEveryState(String name, long states, long transitions, int depth) throws IOException {
        check(explored(name, Designs.reference(), true, Options.defaults()), states, transitions, depth);
    }

    @ParameterizedTest
    @CsvSource({"tiny-reuse, 57536, 498324, 29", "tiny-shmem-migrate, 23572, 164162, 31"})
    @Tag("slow")
    void theReferenceAgreesInEveryStateWithoutSymmetry(String name, long states, long transitions, int depth)
            throws IOException {
        check(explored(name, Designs.reference(), false, Options.defaults()), states, transitions, depth);
    }

    @ParameterizedTest
    @CsvSource({"tiny-collapse, 63958, 509944, 26", "tiny-pmd-migrate, 54780, 584920, 38"})
    @Tag("slow")
    void foldedEntriesAgreeInEveryState(String name, long states, long transitions, int depth) throws IOException {
        check(explored(name, ContpteDesign.MERGED, false, Options.defaults()), states, transitions, depth);
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-contpte-remap, 3319, 28347, 12",
        "tiny-contpte-fork, 47781, 551162, 26",
        "tiny-contpte-blocks, 14211, 151904, 28",
        "tiny-contpte-mprotect, 24064, 177605, 19"
    })
    @Tag("slow")
    void entryByEntryIsAsRight(String name, long states, long transitions, int depth) throws IOException {
        check(explored(name, ContpteDesign.PER_PAGE, false, Options.defaults()), states, transitions, depth);
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-adi-mremap, 23072, 234068, 25",
        "tiny-adi-migrate, 6460, 46008, 28",
        "tiny-adi-protect, 3652, 27632, 20",
        "tiny-adi-shmem, 99680, 1139476, 32",
        "tiny-adi-pin, 578, 3857, 22"
    })
    @Tag("slow")
    void repairedAdiAgreesInEveryState(String name, long states, long transitions, int depth) throws IOException {
        Design repaired = AdiDesign.REPAIRED;
        check(explored(name, repaired, repaired.savesTagsBySlot(), Options.defaults()), states, transitions, depth);
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-swap, 31551, 259935, 34",
        "tiny-reuse, 14644, 134176, 29",
        "tiny-unmap, 15648, 170277, 29",
        "tiny-adi-mremap, 8280, 91967, 25",
        "tiny-adi-migrate, 2570, 18786, 28",
        "tiny-shmem-migrate, 5613, 40611, 24",
        "tiny-adi-shmem, 17805, 208240, 30",
        "tiny-collapse, 5234, 47749, 18",
        "tiny-unshare, 16722, 177179, 35",
        "tiny-pin-migrate, 8656, 74470, 32"
    })
    @Tag("slow")
    void theSpecificationAloneHolds(String name, long states, long transitions, int depth) throws IOException {
        check(explored(name, null, true, Options.defaults()), states, transitions, depth);
    }

    @Test
    @Tag("slow")
    protected void theNumberOfWorkersChangesNoCount() throws IOException {
        Options one = Options.defaults().withWorkers(1);
        ExplorationResult single = explored("tiny-unmap", Designs.reference(), true, one);
        for (int workers : new int[] {2, 5}) {
            ExplorationResult other = explored(
                    "tiny-unmap", Designs.reference(), true, Options.defaults().withWorkers(workers));
            check(other, 20878, 221642, 29);
            assertThat(other.outcome().levels()).isEqualTo(single.outcome().levels());
            assertThat(other.coverageCounts()).isEqualTo(single.coverageCounts());
            assertThat(other.taken()).isEqualTo(single.taken());
        }
    }

    @Test
    void stopsAtTheDepthLimitAndReportsIt() throws IOException {
        Preset preset = Objects.requireNonNull(Presets.named("tiny-unmap"));
        ExplorationResult cut =
                answer(Question.all(preset, Designs.reference(), true).within(5), Options.defaults());
        assertThat(cut.depth()).isEqualTo(5);
        assertThat(cut.isExhausted()).isFalse();
        assertThat(cut.cut()).isEqualTo(cut.outcome().levels().get(5)).isPositive();
    }

    @Test
    @Tag("slow")
    void reachesEnabledOperationsAndPreconditions() throws IOException {
        ExplorationResult fork = explored("tiny-fork", Designs.reference(), true, Options.defaults());
        assertThat(fork.taken()).containsKeys("fork", "fork.copy-pte").doesNotContainKey("swapoff");
        assertThat(fork.taken().get("fork.copy-pte")).isPositive();
        assertThat(fork.coverageCounts().get("precondition NoLostTags")).isPositive();
        assertThat(fork.coverageCounts().get("precondition FlagAfterTags")).isPositive();
        assertThat(fork.coverageCounts().get("precondition ContpteBlockIsWhole"))
                .isZero();
        assertThat(fork.coverageCounts().get("race swapping-in with swapping-in"))
                .isPositive();
        assertThat(fork.coverageCounts().get("race copying with swapoff")).isZero();
        assertThat(fork.coverageCounts().get("rejected fork mm-exists")).isPositive();
        assertThat(fork.coverageCounts().get("rejected store out-of-range")).isZero();
    }
}
