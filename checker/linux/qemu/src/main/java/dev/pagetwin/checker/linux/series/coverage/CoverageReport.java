package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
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

/** Which changed lines of a series ran in the tests, hunk by hunk. The most useful {@code gaps} come first. */
public record CoverageReport(List<HunkCoverage> hunks, List<Gap> gaps, List<Knob> knobs) {
    public static final CoverageReport EMPTY = new CoverageReport(List.of(), List.of(), List.of());

    private static final int MAX_FUNCTIONS_WITH_LINES = 3;

    /** Each gap keeps only the lines that the new hunks have. */
    CoverageReport withHunks(List<HunkCoverage> newHunks, List<Gap> moreGaps) {
        Set<ChangedLine> keptLines = new HashSet<>();
        newHunks.forEach(hunk -> keptLines.addAll(hunk.lines()));
        List<Gap> keptGaps = new ArrayList<>();
        for (Gap gap : Stream.concat(gaps.stream(), moreGaps.stream()).toList()) {
            List<ChangedLine> lines =
                    gap.lines().stream().filter(keptLines::contains).toList();
            if (!lines.isEmpty()) {
                keptGaps.add(gap.withLines(lines));
            }
        }
        return new CoverageReport(newHunks, keptGaps, knobs);
    }

    public List<ChangedLine> lines() {
        return hunks.stream().flatMap(hunk -> hunk.lines().stream()).toList();
    }

    public int count(Status status) {
        return hunks.stream().mapToInt(hunk -> hunk.count(status)).sum();
    }

    public int linesExpectedToRun() {
        return (int) lines().stream().filter(ChangedLine::isExpectedToRun).count();
    }

    /** A line that was optimised away may still have changed the kernel's behaviour. */
    public boolean hasLineOptimisedAway() {
        return lines().stream().anyMatch(line -> line.reason().kind() == Reason.Kind.OPTIMISED);
    }

    public boolean hasNoRunnableLine() {
        return !lines().isEmpty() && count(Status.NOT_BUILT) + count(Status.EXEMPT) == lines().size();
    }

    List<ChangedLine> linesBehindKnobs() {
        return gaps.stream()
                .filter(Gap::isBehindKnob)
                .flatMap(gap -> gap.lines().stream())
                .toList();
    }

    List<Knob> guardingKnobs() {
        return gaps.stream().flatMap(gap -> gap.knobs().stream()).distinct().toList();
    }

    List<Knob> knobsTestedBefore(Gap gap) {
        Condition condition = gap.condition();
        return knobs.stream()
                .filter(knob -> knob.writable() && condition != null && condition.tests(knob))
                .toList();
    }

    public String linesRan() {
        if (linesExpectedToRun() == 0) {
            return lines().isEmpty() ? "no executable line changed" : "no changed line is known to have run";
        }
        return String.format(
                Locale.ROOT, "%,d of %s ran", count(Status.RAN), Phrases.count(linesExpectedToRun(), "changed line"));
    }

    /** Returns one line such as {@code 14 of 16 changed lines ran, in 2 of 3 functions}. */
    public String summary() {
        Collection<List<ChangedLine>> functions = linesByFunction(ChangedLine::isExpectedToRun);
        long functionsRun = functions.stream()
                .filter(lines -> lines.stream().anyMatch(ChangedLine::ran))
                .count();
        String text = linesRan();
        if (!functions.isEmpty()) {
            text += String.format(
                    Locale.ROOT, ", in %,d of %s", functionsRun, Phrases.count(functions.size(), "function"));
        }
        if (count(Status.EXEMPT) > 0) {
            text += "; " + count(Status.EXEMPT) + " more cannot run in this guest";
        }
        return text;
    }

    /**
     * Lists the lines with a status, in one entry for each reason, such as
     * {@code other architecture: arch/x86/mm/a.c:3-5}.
     */
    public List<String> places(Status status) {
        List<String> places = new ArrayList<>();
        Collection<List<ChangedLine>> linesByReason =
                group(line -> line.status() == status, line -> line.reason().text());
        for (List<ChangedLine> lines : linesByReason) {
            // A folded line has no reason attached, so the name of the status is shown.
            String reason = status == Status.FOLDED
                    ? status.text()
                    : lines.get(0).reason().text();
            String locations = group(lines, ChangedLine::fileLabel).stream()
                    .map(ChangedLine::location)
                    .collect(Collectors.joining(", "));
            places.add(reason + ": " + locations);
        }
        return places;
    }

    /** Returns the numbers of the patches, from 1, that may have changed a line that ran. */
    public Set<Integer> patchesThatRan(Series series) {
        Set<Integer> patches = new HashSet<>();
        hunks.forEach(hunk -> patches.addAll(hunk.patchesThatRan(series)));
        return patches;
    }

    /**
     * A text such as {@code mm/a.c:3-5 in f()}, or only {@code f(), g(), ...} for many functions. Empty if none ran.
     */
    public String whereChangedCodeRan() {
        Collection<List<ChangedLine>> functions = linesByFunction(ChangedLine::ran);
        // Unlike the functions, the places also have a group for each file's lines outside functions.
        Collection<List<ChangedLine>> places =
                group(ChangedLine::ran, line -> line.fileLabel() + ":" + line.function());
        boolean showsOnlyNames = places.size() > MAX_FUNCTIONS_WITH_LINES && !functions.isEmpty();
        if (showsOnlyNames) {
            return functions.stream()
                    .map(lines -> lines.get(0).function() + "()")
                    .collect(Collectors.joining(", "));
        }
        return places.stream().map(CoverageReport::locationInFunction).collect(Collectors.joining(", "));
    }

    private static String locationInFunction(List<ChangedLine> lines) {
        String function = lines.get(0).function();
        return ChangedLine.location(lines) + (function.isEmpty() ? "" : " in " + function + "()");
    }

    /** An lcov tracefile. Lines that were not built are listed as run 0 times, so that tools show them as untested. */
    public String lcov() {
        // A line that is listed twice must have run both times.
        Map<String, Map<Integer, Boolean>> files = new LinkedHashMap<>();
        for (HunkCoverage hunk : hunks) {
            for (ChangedLine line : hunk.lines()) {
                if (line.isExpectedToRun()) {
                    // A deleted line has no number in the patched file, so it is reported at its hunk's line.
                    int number = line.deleted() ? hunk.line() : line.number();
                    files.computeIfAbsent(line.path(), _ -> new TreeMap<>())
                            .merge(number, line.ran(), Boolean::logicalAnd);
                }
            }
        }
        // In lcov's format, SF names a source file, and DA gives a line and how often it ran.
        StringBuilder text = new StringBuilder();
        files.forEach((path, lines) -> {
            text.append("SF:" + path + "\n");
            lines.forEach((line, ran) -> text.append("DA:" + line + (ran ? ",1\n" : ",0\n")));
            text.append("end_of_record\n");
        });
        return text.toString();
    }

    public Record json() {
        return CoverageJson.of(this);
    }

    Collection<List<ChangedLine>> linesByFunction(Predicate<ChangedLine> filter) {
        return group(filter.and(line -> !line.function().isEmpty()), line -> line.path() + ":" + line.function());
    }

    private Collection<List<ChangedLine>> group(Predicate<ChangedLine> filter, Function<ChangedLine, String> key) {
        return group(lines().stream().filter(filter).toList(), key);
    }

    private static Collection<List<ChangedLine>> group(List<ChangedLine> lines, Function<ChangedLine, String> key) {
        return lines.stream()
                .collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()))
                .values();
    }

    /**
     * A {@link CoverageReport} as {@code --json} prints it. The components are the keys, and {@code lines} counts those
     * expected to run.
     */
    record CoverageJson(
            int lines,
            int linesRan,
            List<FunctionJson> functions,
            List<GapJson> gaps,
            List<KnobJson> knobs,
            List<HunkJson> hunks) {
        static CoverageJson of(CoverageReport report) {
            return new CoverageJson(
                    report.linesExpectedToRun(),
                    report.count(ChangedLine.Status.RAN),
                    report.linesByFunction(_ -> true).stream()
                            .map(FunctionJson::of)
                            .toList(),
                    report.gaps().stream().map(GapJson::of).toList(),
                    report.knobs().stream().map(KnobJson::of).toList(),
                    report.hunks().stream().map(HunkJson::of).toList());
        }

        /** {@code line} is its first changed line, and {@code lines} counts those expected to run. */
        record FunctionJson(String path, int line, String name, long lines, long linesRan) {
            static FunctionJson of(List<ChangedLine> lines) {
                ChangedLine first = lines.get(0);
                return new FunctionJson(
                        first.path(),
                        first.number(),
                        first.function(),
                        lines.stream().filter(ChangedLine::isExpectedToRun).count(),
                        lines.stream().filter(ChangedLine::ran).count());
            }
        }

        record GapJson(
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
                        condition == null
                                ? null
                                : new ConditionJson(condition.path(), condition.line(), condition.text()),
                        gap.knobs().stream().map(KnobJson::of).toList());
            }
        }

        record ConditionJson(String path, int line, String text) {}

        record KnobJson(String path, int line, String name, String kind, boolean writable) {
            static KnobJson of(Knob knob) {
                return new KnobJson(
                        knob.path(), knob.line(), knob.name(), knob.kind().text(), knob.writable());
            }
        }

        /**
         * {@code lines} has each line's status by its number. A deleted line has its number in the unpatched file,
         * negated.
         */
        record HunkJson(String path, int line, int added, int deleted, String text, Map<String, String> lines) {
            static HunkJson of(HunkCoverage hunk) {
                Map<String, String> statuses = new LinkedHashMap<>();
                for (ChangedLine line : hunk.lines()) {
                    String number = (line.deleted() ? "-" : "") + line.number();
                    statuses.put(number, line.status().text());
                }
                return new HunkJson(
                        hunk.file().path(),
                        hunk.line(),
                        /* added= */ hunk.hunk().newCount(),
                        /* deleted= */ hunk.hunk().oldCount(),
                        hunk.text(),
                        statuses);
            }
        }
    }
}
