package dev.pagetwin.checker.audit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cex.CexException;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** With the usual patience: which bugs nothing finds any more where one part of the oracle is off. */
class RedundancyNightly {
    @Test
    void disablingACheckLosesOnlyTheListedBugs() throws IOException, CexException {
        OracleReport report = Contributions.report(SearchBudget.DEFAULT);
        Map<String, String> lost = report.rows().stream()
                .filter(row -> row.count(Detection.LOST) > 0)
                .collect(Collectors.toMap(
                        row -> row.part().name(), RedundancyNightly::lost, String::concat, TreeMap::new));
        assertThat(lost)
                .isEqualTo(new TreeMap<>(Map.of(
                        "results",
                                "tagstorage-maps-unreserved tagstorage-peek-unreserved tagstorage-tags-storage "
                                        + "zero-page-keeps-old-tags",
                        "pte-age", "convert-forgets-young ptep-get-forgets-young reference-clears-one",
                        "folio-dirty", "zap-takes-first-only",
                        "representation", "fold-accepts-prot-none",
                        "FlagAfterTags", "copy-sets-flag-early migrate-sets-flag-early restore-sets-flag-early",
                        "NoStaleTranslation", "flags-forget-flush",
                        "CachesAreCleanAtChangeOfUse", "tagstorage-dirty-data-lines tagstorage-dirty-tag-lines",
                        "TagsAreWrittenInStorage", "tagstorage-restore-writes-tags tagstorage-tags-before-flag",
                        "NoSleepUnderSpinlock", "tagstorage-park-sleeps")));
        assertThat(report.holds()).isTrue();
    }

    private static String lost(CheckContribution row) {
        return String.join(
                " ",
                row.alone().stream()
                        .filter(loss -> loss.fate() == Detection.LOST)
                        .map(loss -> loss.bug().id())
                        .collect(Collectors.toCollection(TreeSet::new)));
    }
}
