package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Statistics;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

final class SweepSummary {
    private SweepSummary() {}

    static List<String> lines(LitmusResults results, SweepPhases phases, boolean injectsFailures) {
        Statistics statistics = results.statistics();
        List<String> lines = new ArrayList<>();
        if (statistics.get(Counter.SCHEDULES) > 0) {
            lines.add(String.format(
                    Locale.ROOT,
                    "%s, %,d on two CPUs; the calls overlapped in %,d",
                    Phrases.count(statistics.get(Counter.SCHEDULES), "schedule"),
                    statistics.get(Counter.ON_TWO_CPUS),
                    statistics.get(Counter.OVERLAPPED)));
        }
        if (!phases.races().isEmpty()) {
            lines.add(phases.delaysDescription());
        } else if (results.neverOverlapped()) {
            lines.add("to make them overlap, put delay=* next to race=");
        }
        if (injectsFailures) {
            lines.add(Phrases.count(statistics.get(Counter.INJECTED), "injected failure"));
        }
        lines.add(Phrases.count(statistics.get(Counter.CHECKED_FOR_LEAKS), "run") + " checked for leaks");
        lines.addAll(results.describeRunsWithoutOutcome());
        lines.addAll(results.detourNotes());
        lines.addAll(phases.notes());
        return lines;
    }
}
