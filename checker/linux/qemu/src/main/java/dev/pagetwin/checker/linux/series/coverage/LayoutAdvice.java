package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Advises a second run with another {@link PageTableLayout}, if changed code behaves differently under that layout. A
 * note reads like {@code mm/a.c:12 depends on the page size; also try --config FILE with CONFIG_ARM64_16K_PAGES=y}.
 *
 * @param hunks every hunk of the series
 */
record LayoutAdvice(PatchedTree tree, List<HunkProbes> hunks) {
    /** Returns one note for each layout that matters, which points to the first hunk that depends on it. */
    List<String> notes() {
        List<String> notes = new ArrayList<>();
        for (PageTableLayout layout : PageTableLayout.values()) {
            firstLineDependingOn(layout).ifPresent(line -> notes.add(line + " " + layout.advice()));
        }
        return notes;
    }

    private Optional<SourceLine> firstLineDependingOn(PageTableLayout layout) {
        for (HunkProbes hunk : hunks) {
            boolean hasChangedCode = hunk.isInCOrAssembly() && !hunk.lines().isEmpty();
            if (hasChangedCode && layout.mattersTo(wordsOfHunk(hunk.path(), hunk.hunk()), tree.enabledOptions())) {
                return Optional.of(
                        new SourceLine(hunk.path(), hunk.lines().get(0).line()));
            }
        }
        return Optional.empty();
    }

    /** Returns the tokens of a hunk's new and old lines, and the name of the function that the hunk is in. */
    private List<String> wordsOfHunk(String path, Series.Hunk hunk) {
        List<String> words = new ArrayList<>(tree.patchedFile(path).words(hunk.newFirst(), hunk.newLast()));
        words.addAll(tree.unpatchedFile(path).words(hunk.oldFirst(), hunk.oldLast()));
        tree.functionAt(path, hunk.newFirst()).ifPresent(function -> words.add(function.name()));
        return words;
    }
}
