package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the macros, constants and variables that a patch changes and no test has used. Line coverage cannot see them,
 * so one counts as tested when a block that mentions it, perhaps through others, has run.
 */
public final class ChangedDefinitions {
    private record Definition(Path file, Unit unit) {}

    private final List<Definition> changed = new ArrayList<>();

    private final List<Unit> allDefinitions = new ArrayList<>();

    /** The {@code #define} lines that no false {@code #if} hides, without white space. */
    private final Set<String> activeMacros = new HashSet<>();

    ChangedDefinitions(List<PatchedSources.Change> changes) {
        for (PatchedSources.Change change : changes) {
            List<List<String>> oldUnits = new ArrayList<>();
            change.before().units().forEach(unit -> oldUnits.add(unit.words()));
            List<Unit> units = change.after().units();
            for (int i = 0; i < units.size(); i++) {
                Unit unit = units.get(i);
                if (!unit.is(Unit.Kind.DEFINITION)) {
                    continue;
                }
                boolean isIncludeGuard = i > 0 && isIncludeGuard(units.get(i - 1), unit);
                // Each old unit can match only once, so a second copy of a definition counts as new.
                boolean existedBefore = oldUnits.remove(unit.words());
                if (!existedBefore && !isType(unit) && !isIncludeGuard) {
                    changed.add(new Definition(change.patchedCopy(), unit));
                }
            }
        }
    }

    private static boolean isMacro(Unit unit) {
        return unit.words().get(0).equals("#");
    }

    private static boolean isType(Unit unit) {
        List<String> words = unit.words();
        boolean hasMemberList = words.contains("{") && !words.contains("=");
        return !isMacro(unit) && (words.contains("typedef") || hasMemberList);
    }

    private static boolean isIncludeGuard(Unit previous, Unit unit) {
        return withoutSpaces(previous).equals("#ifndef" + unit.name())
                && withoutSpaces(unit).equals("#define" + unit.name());
    }

    private static String withoutSpaces(Unit unit) {
        return withoutSpaces(String.join("", unit.words()));
    }

    /** Removes white space and line continuations, so that texts can be compared whatever their layout. */
    private static String withoutSpaces(String code) {
        return code.replaceAll("[\\s\\\\]", "");
    }

    public boolean isEmpty() {
        return changed.isEmpty();
    }

    /** Learns the definitions of a file that is compiled, since they may use a changed definition. */
    void addDefinitionsOf(SourceFile file) {
        file.units().stream().filter(unit -> unit.is(Unit.Kind.DEFINITION)).forEach(allDefinitions::add);
    }

    /** Learns which macros are active, from preprocessor output that includes the {@code #define} lines. */
    public void addActiveMacros(String text) {
        text.lines().filter(line -> line.startsWith("#define")).forEach(line -> activeMacros.add(withoutSpaces(line)));
    }

    /** The names through which code can use a changed definition. */
    Set<String> names() {
        Set<String> names = new HashSet<>();
        changed.forEach(definition -> names.addAll(namesOf(definition)));
        return names;
    }

    /** The definition's name, and the names of all definitions that use it, directly or not. */
    private Set<String> namesOf(Definition definition) {
        Set<String> names = new HashSet<>(Set.of(definition.unit().name()));
        boolean grew = true;
        while (grew) {
            grew = false;
            for (Unit unit : allDefinitions) {
                if (unit.words().stream().anyMatch(names::contains)) {
                    grew |= names.add(unit.name());
                }
            }
        }
        return names;
    }

    /** The changed definitions of these files that no code has used, such as {@code PTE_MASK (pgtable.h:40)}. */
    List<String> describeUnused(Set<Path> files, Set<String> tokensThatRan) {
        List<String> labels = new ArrayList<>();
        for (Definition definition : changed) {
            Unit unit = definition.unit();
            // A macro behind a false #if was never compiled, even if code that ran mentions its name.
            boolean active = !isMacro(unit) || activeMacros.contains(withoutSpaces(unit));
            boolean used = active && !Collections.disjoint(namesOf(definition), tokensThatRan);
            if (!used && files.contains(definition.file())) {
                labels.add(unit.name() + " (" + definition.file().getFileName() + ":" + unit.first() + ")");
            }
        }
        return labels;
    }
}
