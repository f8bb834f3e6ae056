package dev.pagetwin.checker.model.bug;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

class BugCatalogueTest {
    private static final long BUDGET = 3_000_000;

    private static List<String> properties() {
        return Stream.of(
                        Invariants.ALL.stream().map(Invariant::name),
                        Monitors.ALL.stream().map(Monitor::name),
                        Stream.of(Liveness.values()).map(Liveness::property))
                .flatMap(names -> names)
                .toList();
    }

    @Test
    void everyPropertyIsBrokenByABug() {
        Set<String> broken = SeededBugs.ALL.stream().map(SeededBug::property).collect(Collectors.toSet());
        assertThat(broken).containsAll(properties());
    }

    @Test
    void nineInTenCounterexamplesStateTheirImpact() throws IOException, CexException {
        int telling = 0;
        for (SeededBug bug : SeededBugs.ALL) {
            telling += Counterexamples.load(bug.file()).impact() == null ? 0 : 1;
        }
        assertThat(10 * telling).isGreaterThanOrEqualTo(9 * SeededBugs.ALL.size());
    }

    @Test
    void everyRowOfTheCatalogueIsWellFormed() {
        assertThat(SeededBugs.ALL)
                .extracting(SeededBug::id)
                .doesNotHaveDuplicates()
                .isSorted();
        for (SeededBug bug : SeededBugs.ALL) {
            assertThat(bug.id()).matches("[a-z]+(-[a-z0-9]+)*");
            assertThat(bug.title()).as(bug.id()).isNotBlank();
            assertThat(bug.origin()).as(bug.id()).isNotBlank();
            assertThat(Presets.named(bug.preset())).as(bug.id()).isNotNull();
            assertThat(bug.propertiesToBreak()).as(bug.id()).isSubsetOf(properties());
            assertThat(SeededBugs.named(bug.id())).isSameAs(bug);
        }
    }

    /** Searches from the initial state, with a random seed that no committed counterexample used. */
    @TestFactory
    @Tag("slow")
    Stream<DynamicTest> everyBugIsFoundWithoutItsCounterexample() {
        return SeededBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.id(), () -> {
                    var preset = Objects.requireNonNull(Presets.named(bug.preset()));
                    var search = new RandomSearch(preset, bug.design(), bug.compare());
                    var found = search.run(
                            79, Limit.ofSteps(BUDGET), Progress.NONE, run -> bug.isShownBy(run.divergence()));
                    assertThat(found).as("not found in " + BUDGET + " steps").isNotNull();
                }));
    }
}
