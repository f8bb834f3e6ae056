package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.HunkProbes.ProbedLine;
import dev.pagetwin.checker.linux.series.coverage.source.HunkFilter;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Decides which lines of a changed C or assembly file count for coverage, and gives each a {@link Probe}. */
final class SourceHunks {
    private final Series.FileChange change;
    private final Probes probes;
    private final SourceFile before;
    private final SourceFile after;
    private final boolean fileIsBuilt;

    private final HunkFilter filter;

    SourceHunks(Series.FileChange change, PatchedTree tree, Probes probes) {
        this.change = change;
        this.probes = probes;
        SourceFile before = tree.unpatchedFile(change.path());
        SourceFile after = tree.patchedFile(change.path());
        this.before = before;
        this.after = after;
        this.fileIsBuilt = tree.compiledPaths().contains(change.path());
        this.filter = new HunkFilter(change, before, after);
    }

    boolean changesCode() {
        return filter.changesCode();
    }

    List<HunkProbes> hunks() {
        Set<Integer> indexesToTest = filter.indexesToTest();
        List<HunkProbes> hunks = new ArrayList<>();
        for (int i = 0; i < change.hunks().size(); i++) {
            Series.Hunk hunk = change.hunks().get(i);
            hunks.add(indexesToTest.contains(i) ? probesOf(hunk) : HunkProbes.withoutCode(change, hunk));
        }
        return hunks;
    }

    private HunkProbes probesOf(Series.Hunk hunk) {
        List<ProbedLine> lines = addedLines(hunk);
        if (lines.stream().anyMatch(probed -> probed.probe().hasInstructions())) {
            // A reindented line without instructions is not new code, and nothing could show that it ran.
            lines.removeIf(
                    probed -> probed.probe().equals(Probe.OPTIMISED_AWAY) && isOnlyReindented(hunk, probed.line()));
        }
        return lines.isEmpty() ? probesOfDeletion(hunk) : new HunkProbes(change, hunk, lines, /* onlyDeletes= */ false);
    }

    private HunkProbes probesOfDeletion(Series.Hunk hunk) {
        DeletionProbes deletions = new DeletionProbes(before, after, probes);
        Probe probe = fileIsBuilt ? deletions.probeOf(hunk) : Probe.FILE_NOT_BUILT;
        // The probe is chosen for the line after the deletion, but the report may name the line before it.
        ProbedLine standIn = probedLine(hunk.newFirst(), probe).reportedAt(deletions.reportedLine(hunk));
        return HunkProbes.ofStandInLine(change, hunk, standIn);
    }

    private boolean isOnlyReindented(Series.Hunk hunk, int line) {
        List<String> words = after.words(line, line);
        return IntStream.rangeClosed(hunk.oldFirst(), hunk.oldLast())
                .anyMatch(oldLine -> before.words(oldLine, oldLine).equals(words));
    }

    /** Braces, labels and declarations would inflate the count, so they count only in a hunk that adds nothing else. */
    private List<ProbedLine> addedLines(Series.Hunk hunk) {
        List<ProbedLine> codeLines = new ArrayList<>();
        List<ProbedLine> structuralLines = new ArrayList<>();
        CountedDefinitions definitions = new CountedDefinitions();
        for (int line : linesWithTokens(hunk)) {
            List<Unit> units = after.unitIndexesOnLines(line, line)
                    .mapToObj(after.units()::get)
                    .toList();
            Probe probe = fileIsBuilt ? probes.probeOfLine(after, line) : Probe.FILE_NOT_BUILT;
            boolean repeatsDefinition = isInsideDefinition(units) && !definitions.countOnce(units.get(0), probe);
            if (repeatsDefinition || probe.equals(Probe.NOTHING_TO_RUN) || isLabelMergedIntoCode(line, units, probe)) {
                continue;
            }
            if (units.stream().allMatch(Unit::isStructural)) {
                structuralLines.add(probedLine(line, probe));
            } else {
                codeLines.add(probedLine(line, probe));
            }
        }
        return codeLines.isEmpty() ? structuralLines : codeLines;
    }

    private static boolean isInsideDefinition(List<Unit> unitsOnLine) {
        return unitsOnLine.size() == 1 && unitsOnLine.get(0).is(Unit.Kind.DEFINITION);
    }

    /** A macro or table counts as one line. What an {@code #if} leaves out of it is a second, reported as not built. */
    private static final class CountedDefinitions {
        private record Part(int firstLineOfDefinition, Reason.Kind whyNoInstructions) {}

        private final Set<Part> counted = new HashSet<>();

        boolean countOnce(Unit definition, Probe probeOfLine) {
            Reason reason = probeOfLine.whyNoInstructions();
            return counted.add(new Part(definition.first(), reason.kind()));
        }
    }

    private int[] linesWithTokens(Series.Hunk hunk) {
        return after.tokens().stream()
                .mapToInt(Token::line)
                .filter(line -> hunk.newFirst() <= line && line <= hunk.newLast())
                .distinct()
                .toArray();
    }

    /** Not counted: a label does nothing itself, and no instruction could show that it was reached. */
    private boolean isLabelMergedIntoCode(int line, List<Unit> units, Probe probe) {
        return probe.equals(Probe.OPTIMISED_AWAY)
                && units.stream().allMatch(unit -> unit.is(Unit.Kind.LABEL))
                && probes.probeOfFoldedLine(after, line).hasInstructions();
    }

    private ProbedLine probedLine(int line, Probe probe) {
        if (probe.equals(Probe.OPTIMISED_AWAY)) {
            Probe nearbyCode = probes.probeOfFoldedLine(after, line);
            if (nearbyCode.hasInstructions()) {
                return new ProbedLine(line, nearbyCode, /* folded= */ true);
            }
        }
        return new ProbedLine(line, probe, /* folded= */ false);
    }
}
