package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.coverage.ChangedLine.Status;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The measured coverage of a series, and its text formats.
 *
 * @param gaps those behind a knob first, then whole functions
 * @param knobs all that the series adds
 */
public record CoverageReport(List<HunkCoverage> hunks, List<Gap> gaps, List<Knob> knobs) {
    public static final CoverageReport EMPTY = new CoverageReport(List.of(), List.of(), List.of());

    /** Up to this many functions are named with their lines. */
    private static final int FEW_FUNCTIONS = 3;

    /** With other hunks, and further gaps. A gap keeps only the lines that the hunks have. */
    CoverageReport with(List<HunkCoverage> others, List<Gap> more) {
        Set<ChangedLine> kept = new HashSet<>(new CoverageReport(others, more, knobs).lines());
        List<Gap> all = Stream.concat(gaps.stream(), more.stream())
                .map(gap -> new Gap(
                        gap.lines().stream().filter(kept::contains).toList(),
                        gap.wholeFunction(),
                        gap.condition(),
                        gap.knobs()))
                .filter(gap -> !gap.lines().isEmpty())
                .toList();
        return new CoverageReport(others, all, knobs);
    }

    public List<ChangedLine> lines() {
        return hunks.stream().flatMap(hunk -> hunk.lines().stream()).toList();
    }

    public int count(Status status) {
        return hunks.stream().mapToInt(hunk -> hunk.count(status)).sum();
    }

    /** The number of lines that should run. */
    public int counted() {
        return (int) lines().stream().filter(ChangedLine::counts).count();
    }

    /** Whether the compiler saw a changed line, and left no instruction for it. The kernel may still have changed. */
    public boolean optimisedAway() {
        return lines().stream().anyMatch(line -> line.reason().kind() == Reason.Kind.OPTIMISED);
    }

    /** Whether there is changed code, but none that a program could run. */
    public boolean nothingBuilt() {
        return !lines().isEmpty() && count(Status.NOT_BUILT) + count(Status.EXEMPT) == lines().size();
    }

    /** Such as {@code 14 of 16 changed lines ran}. */
    public String linesRan() {
        if (counted() == 0) {
            return lines().isEmpty() ? "no executable line changed" : "no changed line is known to have run";
        }
        return String.format(Locale.ROOT, "%,d of %s ran", count(Status.RAN), Phrases.count(counted(), "changed line"));
    }

    /** {@link #linesRan}, with the functions. */
    public String summary() {
        Collection<List<ChangedLine>> functions = functions(ChangedLine::counts);
        long ran = functions.stream()
                .filter(lines -> lines.stream().anyMatch(ChangedLine::ran))
                .count();
        return linesRan()
                + (functions.isEmpty()
                        ? ""
                        : String.format(
                                Locale.ROOT, ", in %,d of %s", ran, Phrases.count(functions.size(), "function")))
                + (count(Status.EXEMPT) == 0 ? "" : "; " + count(Status.EXEMPT) + " more cannot run in this guest");
    }

    /** For each reason, the files with such lines: {@code other architecture: arch/x86/mm/a.c}. */
    public List<String> places(Status status) {
        return group(line -> line.status() == status, line -> line.reason().text()).stream()
                .map(lines -> (status == Status.FOLDED
                                ? status.text()
                                : lines.get(0).reason().text()) + ": "
                        + group(lines, ChangedLine::file).stream()
                                .map(ChangedLine::location)
                                .collect(Collectors.joining(", ")))
                .toList();
    }

    /** Where changed code ran. Empty if none did. */
    public String functionsThatRan() {
        Collection<List<ChangedLine>> ran = group(ChangedLine::ran, line -> line.path() + ":" + line.function());
        Collection<List<ChangedLine>> functions = functions(ChangedLine::ran);
        if (ran.size() <= FEW_FUNCTIONS || functions.isEmpty()) {
            return String.join(
                    ", ",
                    ran.stream()
                            .map(lines -> ChangedLine.location(lines)
                                    + (lines.get(0).function().isEmpty()
                                            ? ""
                                            : " in " + lines.get(0).function() + "()"))
                            .toList());
        }
        return String.join(
                ", ",
                functions.stream().map(lines -> lines.get(0).function() + "()").toList());
    }

    /** The lines that count. Those that were not built have a count of 0, so that no consumer overlooks them. */
    public String lcov() {
        Map<String, Map<Integer, Boolean>> files = new LinkedHashMap<>();
        for (HunkCoverage hunk : hunks) {
            // A deleted line has no number in the patched file.
            hunk.lines().stream()
                    .filter(ChangedLine::counts)
                    .forEach(line -> files.computeIfAbsent(line.path(), any -> new TreeMap<>())
                            .merge(line.deleted() ? hunk.line() : line.number(), line.ran(), Boolean::logicalAnd));
        }
        StringBuilder text = new StringBuilder();
        files.forEach((path, lines) -> {
            text.append("SF:" + path + "\n");
            lines.forEach((line, ran) -> text.append("DA:" + line + (ran ? ",1\n" : ",0\n")));
            text.append("end_of_record\n");
        });
        return text.toString();
    }

    public Record json() {
        return new Document(
                counted(),
                count(Status.RAN),
                functions(line -> true).stream().map(FunctionJson::of).toList(),
                gaps.stream().map(GapJson::of).toList(),
                knobs.stream().map(KnobJson::of).toList(),
                hunks.stream().map(HunkJson::of).toList());
    }

    private record Document(
            int lines,
            int linesRan,
            List<FunctionJson> functions,
            List<GapJson> gaps,
            List<KnobJson> knobs,
            List<HunkJson> hunks) {}

    private record FunctionJson(String path, int line, String name, long lines, long linesRan) {
        static FunctionJson of(List<ChangedLine> lines) {
            ChangedLine first = lines.get(0);
            return new FunctionJson(
                    first.path(),
                    first.number(),
                    first.function(),
                    lines.stream().filter(ChangedLine::counts).count(),
                    lines.stream().filter(ChangedLine::ran).count());
        }
    }

    private record GapJson(
            String path,
            int line,
            String function,
            boolean deleted,
            boolean wholeFunction,
            int lines,
            @Json.OmitNull @Nullable ConditionJson lastCondition,
            List<KnobJson> knobs) {
        static GapJson of(Gap gap) {
            ChangedLine first = gap.lines().get(0);
            Condition condition = gap.condition();
            return new GapJson(
                    first.path(),
                    first.number(),
                    gap.function(),
                    first.deleted(),
                    gap.wholeFunction(),
                    gap.lines().size(),
                    condition == null ? null : new ConditionJson(condition.path(), condition.line(), condition.text()),
                    gap.knobs().stream().map(KnobJson::of).toList());
        }
    }

    private record ConditionJson(String path, int line, String text) {}

    private record KnobJson(String path, int line, String name, String kind, boolean writable) {
        static KnobJson of(Knob knob) {
            return new KnobJson(
                    knob.path(), knob.line(), knob.name(), knob.kind().text(), knob.writable());
        }
    }

    private record HunkJson(String path, int line, int added, int deleted, String text, Map<String, String> lines) {
        static HunkJson of(HunkCoverage hunk) {
            Map<String, String> statuses = new LinkedHashMap<>();
            for (ChangedLine line : hunk.lines()) {
                statuses.put(
                        (line.deleted() ? "-" : "") + line.number(),
                        line.status().text());
            }
            return new HunkJson(
                    hunk.file().path(),
                    hunk.line(),
                    hunk.hunk().newCount(),
                    hunk.hunk().oldCount(),
                    hunk.text(),
                    statuses);
        }
    }

    private Collection<List<ChangedLine>> functions(Predicate<ChangedLine> filter) {
        return group(filter.and(line -> !line.function().isEmpty()), line -> line.path() + ":" + line.function());
    }

    private Collection<List<ChangedLine>> group(Predicate<ChangedLine> filter, Function<ChangedLine, String> key) {
        return group(lines().stream().filter(filter).toList(), key);
    }

    static Collection<List<ChangedLine>> group(List<ChangedLine> lines, Function<ChangedLine, String> key) {
        return lines.stream()
                .collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()))
                .values();
    }
}
