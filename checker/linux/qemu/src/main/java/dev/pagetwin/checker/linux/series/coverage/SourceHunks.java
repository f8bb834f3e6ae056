package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.HunkProbes.ProbedLine;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;

/** Decides which lines of a changed C or assembly file count for coverage, and gives each a {@link Probe}. */
final class SourceHunks {
    private final Series.FileChange change;
    private final Probes probes;
    private final SourceFile before;
    private final SourceFile after;
    private final boolean fileIsBuilt;

    SourceHunks(Series.FileChange change, PatchedTree tree, Probes probes) {
        this.change = change;
        this.probes = probes;
        SourceFile before = tree.unpatchedFile(change.path());
        SourceFile after = tree.patchedFile(change.path());
        this.before = before;
        this.after = after;
        this.fileIsBuilt = tree.compiledPaths().contains(change.path());
    }

    List<HunkProbes> hunks() {
        Set<Integer> indexesToTest = indexesToTest();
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
        Probe probe = fileIsBuilt ? probeOfDeletion(hunk) : Probe.FILE_NOT_BUILT;
        // The probe is chosen for the line after the deletion, but the report may name the line before it.
        ProbedLine standIn = probedLine(hunk.newFirst(), probe).reportedAt(reportedLineOfDeletion(hunk));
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

    // Chooses the Probe for a hunk that only deletes, from the code that remains. The newFirst() of such a hunk is the
    // line after the deletion.

    private Probe probeOfDeletion(Series.Hunk hunk) {
        List<Unit> deleted = before.unitIndexesOnLines(hunk.oldFirst(), hunk.oldLast())
                .mapToObj(before.units()::get)
                .toList();
        // Assembly has no blocks, so isInsideCode() cannot tell that a deleted instruction was inside code.
        boolean deletesAssembly =
                after.path().endsWith(".S") && deleted.stream().anyMatch(unit -> unit.is(Unit.Kind.STATEMENT));
        if (deletesAssembly || isInsideCode(hunk.newFirst())) {
            return probes.probeOfCodeAround(after, hunk.newFirst());
        }
        // A deleted definition leaves something to test only if its name is still in use.
        return Probe.union(
                deleted.stream().map(unit -> probes.probeOfUses(after, unit)).filter(Probe::hasInstructions));
    }

    private boolean isInsideCode(int line) {
        OptionalInt nextIndex =
                after.unitIndexesOnLines(line, Integer.MAX_VALUE).findFirst();
        if (nextIndex.isEmpty()) {
            return false;
        }
        int index = nextIndex.getAsInt();
        Unit next = after.units().get(index);
        boolean inBlock = next.depth() > 0 && !next.is(Unit.Kind.DECLARATION);
        boolean inUnit = next.first() < line;
        List<Unit> unitsOfFunction = after.functionAroundUnit(index);
        boolean inFunction = unitsOfFunction.stream().anyMatch(unit -> unit.first() < line);
        return inUnit || inBlock || inFunction;
    }

    /**
     * The line before the deletion, unless that is the head of a branch or loop, which runs even when its body does
     * not.
     */
    private int reportedLineOfDeletion(Series.Hunk hunk) {
        // For a hunk that adds no line, a diff gives the line before the deletion as the start.
        int previous = Math.max(1, hunk.newStart());
        boolean followsHead = after.unitIndexesOnLines(previous, previous)
                .anyMatch(i -> after.units().get(i).is(Unit.Kind.CONTROL));
        return followsHead ? hunk.newFirst() : previous;
    }

    // Some hunks need no test: those of a deleted file, those that change only comments,
    // layout or the name of a static function, and structural ones in a function with a real change.

    boolean changesCode() {
        return !before.words().equals(after.words());
    }

    private Set<Integer> indexesToTest() {
        // A file that the series deletes is empty afterwards, and has nothing to run.
        boolean hasNewCode = changesCode() && !change.after().isEmpty();
        Map<String, String> renames = renamedFunctions();
        Set<Integer> indexes = new HashSet<>();
        for (int i = 0; i < change.hunks().size(); i++) {
            if (hasNewCode && !onlySupportsOtherHunk(change.hunks().get(i)) && changesTokens(i, renames)) {
                indexes.add(i);
            }
        }
        return indexes;
    }

    /** A function that was really deleted maps to its own name. */
    private Map<String, String> renamedFunctions() {
        // A function counts as renamed if its name has vanished, and a function with a new name has the same body.
        Map<List<String>, String> addedByBody = new HashMap<>();
        after.functionsMissingFrom(before).forEach((name, body) -> addedByBody.put(body, name));
        Map<String, String> renames = new HashMap<>();
        before.functionsMissingFrom(after)
                .forEach((name, body) -> renames.put(name, addedByBody.getOrDefault(body, name)));
        return renames;
    }

    /** Compares up to the next hunk, since a hunk that opens or closes a comment changes the lines after it too. */
    private boolean changesTokens(int index, Map<String, String> renames) {
        List<Series.Hunk> hunks = change.hunks();
        boolean isLast = index + 1 == hunks.size();
        int oldLast = isLast ? Integer.MAX_VALUE : hunks.get(index + 1).oldFirst() - 1;
        int newLast = isLast ? Integer.MAX_VALUE : hunks.get(index + 1).newFirst() - 1;
        List<String> oldWords = before.words(hunks.get(index).oldFirst(), oldLast).stream()
                .map(word -> renames.getOrDefault(word, word))
                .toList();
        return !oldWords.equals(after.words(hunks.get(index).newFirst(), newLast));
    }

    private boolean onlySupportsOtherHunk(Series.Hunk hunk) {
        SourceFunction function = after.functionAt(hunk.newFirst()).orElse(null);
        if (function == null || !isStructural(hunk)) {
            return false;
        }
        for (Series.Hunk other : change.hunks()) {
            boolean inFunction = function.first() <= other.newFirst() && other.newFirst() <= function.last();
            if (inFunction && !isStructural(other)) {
                return true;
            }
        }
        return false;
    }

    private boolean isStructural(Series.Hunk hunk) {
        return before.hasOnlyStructuralUnits(hunk.oldFirst(), hunk.oldLast())
                && after.hasOnlyStructuralUnits(hunk.newFirst(), hunk.newLast());
    }
}
