package dev.pagetwin.checker.linux.series.coverage.source;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tells which hunks of a changed C or assembly file need to be tested. These do not:
 *
 * <ul>
 *   <li>a hunk of a deleted file;
 *   <li>a hunk that changes only comments, layout or the name of a static function;
 *   <li>a hunk that changes only braces, labels, declarations and the like, if another hunk changes real code in the
 *       same function.
 * </ul>
 *
 * @param before the file without the patch series
 * @param after the file with the patch series
 */
public record HunkFilter(Series.FileChange change, SourceFile before, SourceFile after) {
    /** False if only comments and white space differ. */
    public boolean changesCode() {
        return !before.words().equals(after.words());
    }

    /** Returns the hunks that need to be tested, as indexes of {@code change.hunks()}. */
    public Set<Integer> indexesToTest() {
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

    /** Whether all the lines that a hunk deletes and adds are structural, such as braces, labels or declarations. */
    private boolean isStructural(Series.Hunk hunk) {
        return before.hasOnlyStructuralUnits(hunk.oldFirst(), hunk.oldLast())
                && after.hasOnlyStructuralUnits(hunk.newFirst(), hunk.newLast());
    }
}
