package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The names that a series introduces: no changed file had them before. A field has a leading dot, as in
 * {@code .enabled}.
 */
final class NewCode {
    private final List<SourceFile> files = new ArrayList<>();

    private final Set<String> oldNames = new HashSet<>();

    private final Set<String> newNames = new HashSet<>();

    private NewCode() {}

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

    private void addFields(List<String> words) {
        for (int i = 1; i < words.size(); i++) {
            boolean mayEndFieldName = words.get(i).matches("[;,:\\[]");
            if (mayEndFieldName && Token.isName(words.get(i - 1))) {
                newNames.add("." + words.get(i - 1));
            }
        }
    }

    Set<String> names() {
        return newNames;
    }

    List<Unit> macros() {
        return files.stream()
                .flatMap(file -> file.units().stream())
                .filter(unit -> newNames.contains(unit.name()) && unit.words().contains("define"))
                .toList();
    }

    List<SourceFunction> functions() {
        return files.stream()
                .flatMap(file -> file.functions().stream())
                .filter(function -> !oldNames.contains(function.name()))
                .toList();
    }
}
