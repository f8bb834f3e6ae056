package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.ArrayList;
import java.util.List;

/**
 * The words of the declarations that only one version of a header has. Changes inside function bodies are ignored,
 * since compiling any file that includes the header tests those.
 */
public record HeaderEdit(List<List<String>> declarations) {
    public static HeaderEdit of(String path, String before, String after) {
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

    /** A changed function can break only files that name it. A changed type, macro or include can break any file. */
    public boolean mayBreak(String text) {
        return declarations.stream().anyMatch(words -> !isFunction(words) || text.contains(functionName(words)));
    }

    private static String functionName(List<String> words) {
        return words.get(words.indexOf("(") - 1);
    }

    private static boolean isFunction(List<String> words) {
        return String.join(" ", words).matches("(?!typedef )\\w[\\w *]* [a-z_0-9]+ \\([^()]*\\)( [;{])?");
    }
}
