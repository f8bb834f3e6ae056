package dev.pagetwin.checker.audit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.bug.SeededBugs;
import dev.pagetwin.checker.cex.CexException;
import dev.pagetwin.checker.twin.OracleChecks;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Every part of the oracle finds something that no other finds at that step, or is kept for a reason. */
class RedundancyTest {
    private static OracleReport report;
    private static Redundancy redundancy;

    @BeforeAll
    static void switchOff() throws IOException, CexException {
        redundancy = Contributions.redundancy(SearchBudget.NONE);
        report = new OracleReport(
                redundancy.bugs(),
                true,
                SearchBudget.NONE,
                OracleChecks.ALL.stream().map(redundancy::contribution).toList());
    }

    @Test
    void eachOfThesePartsIsTheOnlyOneToFindSomeBugAtItsStep() {
        assertThat(report.rows().stream()
                        .filter(row -> !row.alone().isEmpty())
                        .map(row -> row.part().name()))
                .contains(
                        "results",
                        "vmas",
                        "pte-rights",
                        "pte-tagged",
                        "pte-dirty",
                        "pte-age",
                        "calls",
                        "folio-dirty",
                        "page-data",
                        "page-tag-state",
                        "slot-tags",
                        "representation",
                        "FlagAfterTags",
                        "BreakBeforeMake",
                        "NoStaleTranslation",
                        "CachesAreCleanAtChangeOfUse",
                        "TagsAreWrittenInStorage",
                        "NoSleepUnderSpinlock");
    }

    @Test
    void exactlyTheRedundantChecksHaveReasons() {
        assertThat(report.withoutReason()).isEmpty();
        assertThat(report.reasonsToDrop()).isEmpty();
        assertThat(report.holds()).isTrue();
        assertThat(report.sentence()).startsWith("PASS: ");
    }

    @Test
    void reportsMissingAndStaleReasons() {
        List<CheckContribution> rows = report.rows();
        CheckContribution useful = rows.get(0);
        CheckContribution idle = rows.stream()
                .filter(CheckContribution::changesNothing)
                .findFirst()
                .orElseThrow();
        OracleReport turned = new OracleReport(
                231,
                true,
                SearchBudget.NONE,
                List.of(
                        new CheckContribution(useful.part(), List.of(), List.of()),
                        new CheckContribution(idle.part(), useful.losses(), useful.own())));
        assertThat(turned.withoutReason()).containsExactly(useful.part().name());
        assertThat(turned.reasonsToDrop()).containsExactly(idle.part().name());
        assertThat(turned.holds()).isFalse();
        assertThat(turned.sentence())
                .startsWith("INCONCLUSIVE: ")
                .contains(useful.part().name(), idle.part().name());
    }

    @Test
    void propertiesAndComparisonsEachFindMostBugsAloneAndNeitherAll() {
        for (String half : List.of("properties", "comparisons")) {
            Map<Detection, Long> fates = fates(OracleChecks.expandName(half));
            assertThat(fates.getOrDefault(Detection.SAME, 0L))
                    .isBetween(SeededBugs.ALL.size() / 2L, SeededBugs.ALL.size() - 1L);
        }
    }

    @Test
    void withEverythingOffNothingIsFoundAndWithNothingOffEverythingIs() {
        List<String> all = OracleChecks.ALL.stream().map(part -> part.name()).toList();
        assertThat(fates(all)).isEqualTo(Map.of(Detection.LOST, (long) SeededBugs.ALL.size()));
        assertThat(fates(List.of())).isEqualTo(Map.of(Detection.SAME, (long) SeededBugs.ALL.size()));
    }

    private static Map<Detection, Long> fates(List<String> off) {
        return redundancy.losses(Set.copyOf(off)).stream()
                .collect(Collectors.groupingBy(DetectionChange::fate, Collectors.counting()));
    }
}
