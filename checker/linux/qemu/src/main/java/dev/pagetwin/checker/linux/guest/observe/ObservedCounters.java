package dev.pagetwin.checker.linux.guest.observe;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads the numbers in the files that {@code observe} has reported. Unlike {@link Behaviour}, it leaves none out. */
public final class ObservedCounters {
    private ObservedCounters() {}

    /**
     * Returns each counter in a trace's text by its file and key, such as {@code vmstat.pswpin} or {@code smaps.Swap}.
     */
    public static Map<String, Long> parse(String text) {
        Map<String, Long> counters = new HashMap<>();
        String range = "";
        for (String section : text.split("\f")) {
            List<String> lines = section.lines().toList();
            if (lines.size() < 2) {
                continue;
            }
            String file = lines.get(0);
            List<String> body = lines.subList(1, lines.size());
            switch (file) {
                case "range" -> range = body.get(0);
                case "smaps" ->
                    Smaps.totals(range, body).forEach((key, total) -> counters.put(file + "." + key, total));
                default ->
                    body.forEach(line ->
                            counters.put(file + "." + ProcLine.key(line), CounterFiles.number(ProcLine.value(line))));
            }
        }
        return counters;
    }
}
