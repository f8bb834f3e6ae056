package dev.pagetwin.checker.linux.series.coverage.binary;

import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The rows of one compilation unit for which readelf's dump of the line table gives no path; see {@link LineDump}. Such
 * a row has only the base name of its file, such as {@code rmap.c}. When the unit ends, the path is guessed from that
 * name.
 */
final class RowsWithoutHeading {
    /** The path of the file that was compiled, such as {@code mm/rmap.c}. */
    private final String unitPath;

    /** The paths that readelf has printed for the unit's other rows. */
    private final Set<String> headings = new HashSet<>();

    /** The rows, as {@link LineTable#packRow} packs them. */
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

    /**
     * Guesses the path of the rows' file. Three sets are searched in turn for the base name: the unit's own file, the
     * files in its headings, and all sources of the kernel. The first set with exactly one match decides.
     *
     * @return empty if there is no such set, or if there are no rows
     */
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
