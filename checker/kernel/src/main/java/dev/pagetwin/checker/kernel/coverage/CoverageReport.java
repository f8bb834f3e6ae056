package dev.pagetwin.checker.kernel.coverage;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The measured coverage of a series, and its text formats. */
public record CoverageReport(List<HunkCoverage> hunks) {
    private static final int COLUMNS = 78;

    /** The hunks with executable code that is not known to have run. */
    public List<HunkCoverage> untested() {
        return hunks.stream().filter(HunkCoverage::untested).toList();
    }

    public int lines() {
        return hunks.stream().mapToInt(hunk -> hunk.lines().size()).sum();
    }

    public int linesRan() {
        return hunks.stream().mapToInt(HunkCoverage::linesRan).sum();
    }

    public String summary() {
        long code = hunks.stream()
                .filter(hunk -> hunk.status() != HunkCoverage.Status.NO_CODE)
                .count();
        return code == 0
                ? "no executable code changed"
                : (code - untested().size()) + " of " + code + " hunks"
                        + (lines() == 0 ? "" : " and " + linesRan() + " of " + lines() + " changed lines") + " ran";
    }

    /** An indented line for each hunk, untested ones first. The last of {@code limit} lines counts the rest. */
    public List<String> terminal(int limit) {
        List<HunkCoverage> sorted = hunks.stream()
                .sorted(Comparator.comparing(HunkCoverage::status))
                .toList();
        List<HunkCoverage> shown = sorted.size() <= limit ? sorted : sorted.subList(0, Math.max(0, limit - 1));
        int widest =
                shown.stream().mapToInt(hunk -> hunk.location().length()).max().orElse(0);
        List<String> lines = new ArrayList<>();
        for (HunkCoverage hunk : shown) {
            int width = Math.min(widest, COLUMNS - 4 - hunk.text().length());
            int excess = hunk.location().length() - width;
            lines.add("  "
                    + (excess > 0
                            ? "..." + hunk.location().substring(excess + 3)
                            : hunk.location() + " ".repeat(-excess))
                    + "  " + hunk.text());
        }
        if (shown.size() < sorted.size() && limit > 0) {
            lines.add("  and " + (sorted.size() - shown.size()) + " more hunks, "
                    + Math.max(0, untested().size() - shown.size()) + " of them untested");
        }
        return lines;
    }

    /** For each file, the changed lines that ran, as {@code file:1-3,7}. A deletion counts as the line before it. */
    public List<String> ranLines() {
        List<String> texts = new ArrayList<>();
        byFile().forEach((path, lines) -> {
            BitSet ran = new BitSet();
            lines.forEach((line, status) -> ran.set(line, status == HunkCoverage.Status.RAN));
            if (!ran.isEmpty()) {
                texts.add(path + ":"
                        + ran.stream()
                                .filter(line -> !ran.get(line - 1))
                                .mapToObj(line -> line + (ran.get(line + 1) ? "-" + (ran.nextClearBit(line) - 1) : ""))
                                .collect(Collectors.joining(",")));
            }
        });
        return texts;
    }

    /** Lines that were not built have a count of 0, so that no consumer overlooks them. */
    public String lcov() {
        StringBuilder text = new StringBuilder();
        byFile().forEach((path, lines) -> text.append(lcov(
                path,
                lines.keySet().stream().mapToInt(Integer::intValue),
                line -> lines.get(line) == HunkCoverage.Status.RAN)));
        return text.toString();
    }

    /** The lcov record of one file. */
    public static String lcov(String path, IntStream lines, IntPredicate ran) {
        return lines.mapToObj(line -> "DA:" + line + (ran.test(line) ? ",1\n" : ",0\n"))
                .collect(Collectors.joining("", "SF:" + path + "\n", "end_of_record\n"));
    }

    public JsonObject json() {
        JsonObject json = new JsonObject();
        json.addProperty("lines", lines());
        json.addProperty("linesRan", linesRan());
        json.addProperty("untestedHunks", untested().size());
        JsonArray array = new JsonArray();
        for (HunkCoverage hunk : hunks) {
            JsonObject entry = new JsonObject();
            entry.addProperty("path", hunk.file().path());
            entry.addProperty("line", hunk.line());
            entry.addProperty("added", hunk.hunk().newCount());
            entry.addProperty("deleted", hunk.hunk().oldCount());
            entry.addProperty("status", hunk.status().text());
            entry.addProperty("text", hunk.text());
            JsonObject lines = new JsonObject();
            hunk.lines().forEach((line, status) -> lines.addProperty(line.toString(), status.text()));
            entry.add("lines", lines);
            array.add(entry);
        }
        json.add("hunks", array);
        return json;
    }

    private Map<String, Map<Integer, HunkCoverage.Status>> byFile() {
        Map<String, Map<Integer, HunkCoverage.Status>> files = new TreeMap<>();
        for (HunkCoverage hunk : hunks) {
            if (hunk.status() != HunkCoverage.Status.NO_CODE) {
                files.computeIfAbsent(hunk.file().path(), any -> new TreeMap<>())
                        .putAll(hunk.lines().isEmpty() ? Map.of(hunk.line(), hunk.status()) : hunk.lines());
            }
        }
        return files;
    }
}
