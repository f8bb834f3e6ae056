package dev.pagetwin.checker.linux.series.coverage.knob;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The variables, fields, macros and functions that a patch series introduces. A name is new if no changed file
 * contained it before the series. A field of a struct is written with a leading dot, as in {@code .enabled}.
 *
 * <p>The parser divides a file into {@link Unit}s, such as statements and definitions. A unit's words are its tokens.
 */
final class NewCode {
    /** The changed C and assembly files, after the series. */
    private final List<SourceFile> files = new ArrayList<>();

    /** Every name that occurs in those files before the series. */
    private final Set<String> oldNames = new HashSet<>();

    /** The variables, fields, constants and macros that the series defines. */
    private final Set<String> newNames = new HashSet<>();

    private NewCode() {}

    /** Collects the names that a series introduces in these C and assembly files. */
    static NewCode of(PatchedTree tree, List<Series.FileChange> changes) {
        NewCode code = new NewCode();
        changes.forEach(change -> code.addFile(tree, change.path()));
        code.newNames.removeAll(code.oldNames);
        return code;
    }

    private void addFile(PatchedTree tree, String path) {
        SourceFile file = tree.patchedFile(path);
        files.add(file);
        oldNames.addAll(Unit.names(tree.unpatchedFile(path).words()));
        for (Unit unit : file.units()) {
            if (unit.is(Unit.Kind.DEFINITION)) {
                newNames.add(unit.name());
                addFields(unit.words());
            }
        }
    }

    /**
     * Adds the fields that a struct declares to {@link #newNames}, each with a leading dot. A name is taken for a field
     * if it is followed by a semicolon, a comma, the colon of a bit field, or the bracket of an array.
     */
    private void addFields(List<String> words) {
        for (int i = 1; i < words.size(); i++) {
            boolean mayEndFieldName = words.get(i).matches("[;,:\\[]");
            if (mayEndFieldName && Token.isName(words.get(i - 1))) {
                newNames.add("." + words.get(i - 1));
            }
        }
    }

    /** Returns the new variables, fields, constants and macros. */
    Set<String> names() {
        return newNames;
    }

    /** Returns the definitions of the new macros. */
    List<Unit> macros() {
        return files.stream()
                .flatMap(file -> file.units().stream())
                .filter(unit -> newNames.contains(unit.name()) && unit.words().contains("define"))
                .toList();
    }

    /** Returns the new functions. */
    List<SourceFunction> functions() {
        return files.stream()
                .flatMap(file -> file.functions().stream())
                .filter(function -> !oldNames.contains(function.name()))
                .toList();
    }
}
