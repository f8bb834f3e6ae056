package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.ArrayList;
import java.util.List;

/**
 * What one patch changes in a header, outside the bodies of its functions. Any file that includes the header tests
 * those.
 *
 * @param declarations the words of each declaration that only one version has
 */
record HeaderEdit(List<List<String>> declarations) {
    static HeaderEdit of(String path, String before, String after) {
        List<List<String>> differing = declarationsOf(SourceFile.of(path, before));
        List<List<String>> added = new ArrayList<>();
        for (List<String> declaration : declarationsOf(SourceFile.of(path, after))) {
            if (!differing.remove(declaration)) {
                added.add(declaration);
            }
        }
        differing.addAll(added);
        return new HeaderEdit(differing);
    }

    private static List<List<String>> declarationsOf(SourceFile header) {
        List<Unit> units = new ArrayList<>(header.units());
        header.functions().forEach(function -> units.removeAll(function.body()));
        return new ArrayList<>(units.stream().map(Unit::words).toList());
    }

    /**
     * Whether a C file needs a compile test. A function concerns the files that name it; a type, macro or include
     * concerns all.
     */
    boolean concerns(String text) {
        return declarations.stream()
                .anyMatch(words -> !isFunction(words) || text.contains(words.get(words.indexOf("(") - 1)));
    }

    /** Matches only the plain form: a type, a name, and one list of parameters. */
    private static boolean isFunction(List<String> words) {
        return String.join(" ", words).matches("(?!typedef )\\w[\\w *]* [a-z_0-9]+ \\([^()]*\\)( [;{])?");
    }
}
