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
 * Tells which hunks of a C or assembly file need no test: those of a deleted file, those that change only comments,
 * layout or the name of a static function, and structural ones in a function with a real change.
 */
public record HunkFilter(Series.FileChange change, SourceFile before, SourceFile after) {
    public boolean changesCode() {
        return !before.words().equals(after.words());
    }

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
