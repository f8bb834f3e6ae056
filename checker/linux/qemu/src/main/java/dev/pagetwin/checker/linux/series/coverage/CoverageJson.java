package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.linux.series.coverage.knob.Knob;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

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
                report.linesByFunction(_ -> true).stream().map(FunctionJson::of).toList(),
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
                    condition == null ? null : new ConditionJson(condition.path(), condition.line(), condition.text()),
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
     * {@code lines} has each line's status by its number. A deleted line has its number in the unpatched file, negated.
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
