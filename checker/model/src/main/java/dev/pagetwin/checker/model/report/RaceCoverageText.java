package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.search.ImpossibleRaces;
import dev.pagetwin.checker.model.search.InFlight;
import dev.pagetwin.checker.model.search.RaceCoverage;
import dev.pagetwin.checker.model.search.RaceCoverage.Race;
import dev.pagetwin.spec.op.Ops;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Formats race coverage: which operations ran while another was in progress. */
final class RaceCoverageText {
    private RaceCoverageText() {}

    /** A one-line summary. */
    static String summary(RaceCoverage races) {
        int[] possible = {0};
        races.forEach((race, n) -> possible[0] += ImpossibleRaces.why(race) == null ? 1 : 0);
        return races.reached() + " of " + possible[0] + " possible races were reached";
    }

    /** One row per in-progress activity, then the uncovered races, and the impossible ones with reasons. */
    static List<String> lines(RaceCoverage races) {
        Table table = new Table("in flight", ">operations taken", ">impossible", ">never reached");
        for (int i = 0; i < InFlight.ALL.size(); i++) {
            int taken = 0;
            int impossible = 0;
            int neverReached = 0;
            for (int j = 0; j < Ops.KINDS.size(); j++) {
                Race race = new Race(InFlight.ALL.get(i), Ops.KINDS.get(j));
                if (races.taken(i, j) > 0) {
                    taken++;
                } else if (ImpossibleRaces.why(race) != null) {
                    impossible++;
                } else {
                    neverReached++;
                }
            }
            table.row(InFlight.ALL.get(i).name(), taken, impossible, neverReached);
        }
        List<String> lines = new ArrayList<>(table.lines(Colours.PLAIN));
        lines.add("");
        lines.addAll(Wrap.words("never reached  ", words(races.neverReached())));
        lines.addAll(Wrap.words("reached but marked impossible  ", words(races.reachedThoughImpossible())));
        reasons(races).forEach((why, pairs) -> lines.addAll(Wrap.words("impossible  ", why + ": " + pairs)));
        return lines;
    }

    private static String words(List<Race> races) {
        return races.isEmpty()
                ? "none"
                : String.join(", ", races.stream().map(Race::toString).toList());
    }

    private static Map<String, String> reasons(RaceCoverage races) {
        Map<String, String> reasons = new TreeMap<>();
        races.forEach((race, n) -> {
            String why = ImpossibleRaces.why(race);
            if (why != null) {
                reasons.merge(why, race.toString(), (a, b) -> a + ", " + b);
            }
        });
        return reasons;
    }
}
