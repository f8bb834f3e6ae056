package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.text.Wrap;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Labelled rows of text, printed in full or cut to a number of lines. */
final class SummaryRows {
    private static final int WIDTH = 78;
    private static final String CUT = " ... (--verbose)";

    private final Map<String, List<String>> rows = new LinkedHashMap<>();

    /** Texts with the same label form one row. */
    void add(String label, String text) {
        rows.computeIfAbsent(label, any -> new ArrayList<>()).add(Output.oneLine(text));
    }

    List<String> lines() {
        return lines(Integer.MAX_VALUE);
    }

    /** No row is left out. Spare lines are dealt out in turn, and a row that was cut says so. */
    List<String> lines(int limit) {
        Map<String, Integer> heights = new LinkedHashMap<>();
        rows.keySet().forEach(label -> heights.put(label, 1));
        Map<String, Integer> wanted = new LinkedHashMap<>();
        rows.keySet().forEach(label -> wanted.put(label, full(label).size()));
        int spare = limit - rows.size();
        for (int before = -1; before != spare; ) {
            before = spare;
            for (var row : heights.entrySet()) {
                if (spare > 0 && row.getValue() < wanted.getOrDefault(row.getKey(), 0)) {
                    row.setValue(row.getValue() + 1);
                    spare--;
                }
            }
        }
        List<String> lines = new ArrayList<>();
        heights.forEach((label, height) -> lines.addAll(row(label, height)));
        return lines;
    }

    private List<String> row(String label, int height) {
        List<String> full = full(label);
        if (full.size() <= height) {
            return full;
        }
        List<String> joined = wrap(label, String.join("; ", texts(label)));
        if (joined.size() <= height) {
            return joined;
        }
        List<String> lines = new ArrayList<>(joined.subList(0, height));
        String last = lines.get(height - 1);
        lines.set(height - 1, last.substring(0, Math.min(last.length(), WIDTH - CUT.length())) + CUT);
        return lines;
    }

    private List<String> full(String label) {
        List<String> lines = new ArrayList<>();
        texts(label).forEach(text -> lines.addAll(wrap(lines.isEmpty() ? label : "", text)));
        return lines;
    }

    private List<String> texts(String label) {
        return rows.getOrDefault(label, List.of());
    }

    private static List<String> wrap(String label, String text) {
        return Wrap.words(String.format(Locale.ROOT, "%-10s", label), text, WIDTH);
    }
}
