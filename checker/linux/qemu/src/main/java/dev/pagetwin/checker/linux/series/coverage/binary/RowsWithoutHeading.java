package dev.pagetwin.checker.linux.series.coverage.binary;

import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The rows of one compilation unit for which readelf gives only a base name, from which their path is guessed. */
final class RowsWithoutHeading {
    private final String unitPath;

    private final Set<String> headings = new HashSet<>();

    private final List<Long> rows = new ArrayList<>();

    /** The base name in the latest row. All the rows are taken to be from that file. */
    private String baseName = "";

    RowsWithoutHeading(String unitPath) {
        this.unitPath = unitPath;
    }

    void noteHeading(String path) {
        headings.add(path);
    }

    void add(String baseNameInRow, long row) {
        baseName = baseNameInRow;
        rows.add(row);
    }

    List<Long> rows() {
        return rows;
    }

    Optional<String> guessPath(Build build) {
        if (rows.isEmpty()) {
            return Optional.empty();
        }
        String suffix = "/" + baseName;
        for (Set<String> candidates : List.of(Set.of(unitPath), headings, build.inputs())) {
            List<String> matches = candidates.stream()
                    .filter(path -> ("/" + path).endsWith(suffix))
                    .toList();
            if (matches.size() == 1) {
                return Optional.of(matches.get(0));
            }
        }
        return Optional.empty();
    }
}
