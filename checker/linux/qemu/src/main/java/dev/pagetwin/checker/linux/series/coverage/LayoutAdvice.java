package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Advises a second run with another {@link PageTableLayout}, if changed code behaves differently under it. */
record LayoutAdvice(PatchedTree tree, List<HunkProbes> hunks) {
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

    private List<String> wordsOfHunk(String path, Series.Hunk hunk) {
        List<String> words = new ArrayList<>(tree.patchedFile(path).words(hunk.newFirst(), hunk.newLast()));
        words.addAll(tree.unpatchedFile(path).words(hunk.oldFirst(), hunk.oldLast()));
        tree.functionAt(path, hunk.newFirst()).ifPresent(function -> words.add(function.name()));
        return words;
    }
}
