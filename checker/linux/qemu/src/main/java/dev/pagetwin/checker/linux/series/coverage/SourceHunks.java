package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.HunkProbes.ProbedLine;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Decides which lines count for the coverage of a patch series, in one changed C or assembly file. Each line that
 * counts gets a {@link Probe}: the instructions that show that it ran.
 *
 * <ul>
 *   <li>A hunk does not count if it changes only comments, layout or the name of a static function, or if it only adds
 *       braces, labels or variables for another hunk.
 *   <li>In a hunk that adds code, the added lines count.
 *   <li>A hunk that only deletes code counts as one line, whose probe is the remaining code around the deletion.
 * </ul>
 *
 * <p>The file is read as {@link Unit}s, such as statements and definitions. A unit is <em>structural</em> if it has no
 * code of its own, like a brace, a label or a declaration. A line is <em>folded</em> if the compiler has merged it into
 * nearby code, so that it has no instruction of its own.
 */
final class SourceHunks {
    /**
     * Added lines of a macro or table that have the same key count as one line. Usually that is the whole definition.
     * But if an {@code #if} leaves out some of its lines, those get another key, and count as a further line.
     *
     * @param firstLine where the definition begins
     * @param whyNoInstructions why the line has no instructions, if it has none
     */
    private record DefinitionKey(int firstLine, Reason.Kind whyNoInstructions) {}

    private final Series.FileChange change;
    private final Probes probes;
    /** The file without the series. */
    private final SourceFile before;
    /** The file with the series. */
    private final SourceFile after;
    /** Whether the file is compiled into this kernel. */
    private final boolean fileIsBuilt;

    SourceHunks(Series.FileChange change, PatchedTree tree, Probes probes) {
        this.change = change;
        this.probes = probes;
        this.before = tree.unpatchedFile(change.path());
        this.after = tree.patchedFile(change.path());
        this.fileIsBuilt = tree.compiledPaths().contains(change.path());
    }

    /** False if only comments and white space differ. */
    boolean changesCode() {
        return !before.words().equals(after.words());
    }

    /** The probes of each hunk, in order. */
    List<HunkProbes> hunks() {
        // A file that the series deletes is empty afterwards, and has nothing to run.
        boolean hasNewCode = changesCode() && !change.after().isEmpty();
        Map<String, String> renames = renamedFunctions();
        List<HunkProbes> hunks = new ArrayList<>();
        for (int i = 0; i < change.hunks().size(); i++) {
            Series.Hunk hunk = change.hunks().get(i);
            boolean counts = hasNewCode && !onlySupportsOtherHunk(hunk) && changesTokens(i, renames);
            hunks.add(counts ? probesOf(hunk) : HunkProbes.withoutCode(change, hunk));
        }
        return hunks;
    }

    /**
     * Maps the old name of each renamed static function to its new name. A function that was really deleted maps to its
     * own name.
     */
    private Map<String, String> renamedFunctions() {
        // A function counts as renamed if its name has vanished, and a function with a new name has the same body.
        Map<List<String>, String> addedByBody = new HashMap<>();
        after.functionsMissingFrom(before).forEach((name, body) -> addedByBody.put(body, name));
        Map<String, String> renames = new HashMap<>();
        before.functionsMissingFrom(after)
                .forEach((name, body) -> renames.put(name, addedByBody.getOrDefault(body, name)));
        return renames;
    }

    /**
     * Whether the hunk at an index changes any token, apart from renamed functions. The comparison runs up to the next
     * hunk, since a hunk that opens or closes a comment also changes the meaning of the lines after it.
     */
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

    /**
     * Whether a hunk only prepares for another hunk in the same function. That is so if this hunk is structural, and
     * the other hunk changes real code.
     */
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

    /** Whether all the lines that a hunk deletes and adds are structural. */
    private boolean isStructural(Series.Hunk hunk) {
        return before.hasOnlyStructuralUnits(hunk.oldFirst(), hunk.oldLast())
                && after.hasOnlyStructuralUnits(hunk.newFirst(), hunk.newLast());
    }

    /** Returns the lines to measure for a hunk: its added lines, or else the code around what it deletes. */
    private HunkProbes probesOf(Series.Hunk hunk) {
        List<ProbedLine> lines = addedLines(hunk);
        if (lines.stream().anyMatch(probed -> probed.probe().hasInstructions())) {
            // The hunk has other lines that can be measured. So drop each line that was only reindented and has no
            // instruction: it is not new code, and nothing could show that it ran.
            lines.removeIf(
                    probed -> probed.probe().equals(Probe.OPTIMISED_AWAY) && isOnlyReindented(hunk, probed.line()));
        }
        if (!lines.isEmpty()) {
            return new HunkProbes(change, hunk, lines, /* onlyDeletes= */ false);
        }
        // No added line counts, so the hunk is treated as a deletion.
        DeletionProbes deletions = new DeletionProbes(before, after, probes);
        Probe probe = fileIsBuilt ? deletions.probeOf(hunk) : Probe.FILE_NOT_BUILT;
        // The probe is chosen for the line after the deletion, but the report may name the line before it.
        ProbedLine standIn = probedLine(hunk.newFirst(), probe);
        return HunkProbes.ofDeletion(
                change, hunk, new ProbedLine(deletions.reportedLine(hunk), standIn.probe(), standIn.folded()));
    }

    /** Whether an added line has the same tokens as a line that the hunk deletes. */
    private boolean isOnlyReindented(Series.Hunk hunk, int line) {
        List<String> words = after.words(line, line);
        return IntStream.rangeClosed(hunk.oldFirst(), hunk.oldLast())
                .anyMatch(oldLine -> before.words(oldLine, oldLine).equals(words));
    }

    /**
     * Returns the added lines that count. A definition of several lines counts once. Structural lines would inflate the
     * count, so they count only in a hunk that adds nothing else.
     */
    private List<ProbedLine> addedLines(Series.Hunk hunk) {
        List<ProbedLine> codeLines = new ArrayList<>();
        List<ProbedLine> structuralLines = new ArrayList<>();
        Set<DefinitionKey> definitions = new HashSet<>();
        for (int line : linesWithTokens(hunk)) {
            List<Unit> units = after.unitIndexesOnLines(line, line)
                    .mapToObj(after.units()::get)
                    .toList();
            Probe probe = fileIsBuilt ? probes.probeOfLine(after, line) : Probe.FILE_NOT_BUILT;
            boolean inDefinition = units.size() == 1 && units.get(0).is(Unit.Kind.DEFINITION);
            if (inDefinition) {
                DefinitionKey definition = new DefinitionKey(
                        units.get(0).first(), probe.whyNoInstructions().kind());
                boolean alreadyCounted = !definitions.add(definition);
                if (alreadyCounted) {
                    continue;
                }
            }
            if (probe.equals(Probe.NOTHING_TO_RUN)) {
                continue;
            }
            // A label without an instruction does not count if the code next to it has instructions.
            if (probe.equals(Probe.OPTIMISED_AWAY) && isFoldedLabel(units, line)) {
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

    private int[] linesWithTokens(Series.Hunk hunk) {
        return after.tokens().stream()
                .mapToInt(Token::line)
                .filter(line -> hunk.newFirst() <= line && line <= hunk.newLast())
                .distinct()
                .toArray();
    }

    /** Whether a line has only labels, which the compiler has merged into the code around them. */
    private boolean isFoldedLabel(List<Unit> units, int line) {
        return units.stream().allMatch(unit -> unit.is(Unit.Kind.LABEL))
                && probes.nearby().probeOfFoldedLine(after, line).hasInstructions();
    }

    /**
     * Pairs a line with its probe. If the compiler left no instruction for the line, nearby code may become the probe
     * instead, such as the condition that guards the line. The line is then marked as folded.
     */
    private ProbedLine probedLine(int line, Probe probe) {
        if (probe.equals(Probe.OPTIMISED_AWAY)) {
            Probe nearbyCode = probes.nearby().probeOfFoldedLine(after, line);
            if (nearbyCode.hasInstructions()) {
                return new ProbedLine(line, nearbyCode, /* folded= */ true);
            }
        }
        return new ProbedLine(line, probe, /* folded= */ false);
    }
}
