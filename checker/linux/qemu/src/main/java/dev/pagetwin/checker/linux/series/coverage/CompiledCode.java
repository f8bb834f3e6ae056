package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Tells which source lines were compiled, and to which instructions, from the line table and the {@code #if}
 * directives.
 */
final class CompiledCode {
    private final LineTable table;
    private final PatchedTree tree;
    private final Map<String, Conditionals> conditionalsByPath = new HashMap<>();

    CompiledCode(LineTable table, PatchedTree tree) {
        this.table = table;
        this.tree = tree;
    }

    Probe probeOfLines(String path, int first, int last) {
        return Probe.of(table.instructions(path, first, last));
    }

    Probe probeOfFiles(Predicate<String> paths) {
        if (tree.compiledPaths().stream().noneMatch(paths)) {
            return Probe.FILE_NOT_BUILT;
        }
        return Probe.union(table.paths().stream().filter(paths).map(path -> probeOfLines(path, 1, Integer.MAX_VALUE)));
    }

    boolean isCompiled(SourceFile file, int line) {
        return tree.compiledPaths().contains(file.path()) && !isLeftOut(file, line);
    }

    boolean isLeftOut(SourceFile file, int line) {
        return conditionals(file).isLeftOut(line);
    }

    Probe probeOfLeftOutLine(SourceFile file, int line) {
        return conditionals(file).probeOfLeftOutLine(line);
    }

    /**
     * Assumes that {@code compiledUnit} was compiled. False if an {@code #if} could leave out the line and keep the
     * unit.
     */
    boolean isCompiledWhenever(SourceFile file, Unit compiledUnit, int line) {
        return conditionals(file).isCompiledWhenever(line, compiledUnit.first());
    }

    /**
     * Lets a nearby unit stand in for a line without instructions. {@link Probe#NOTHING_TO_RUN} if the unit cannot show
     * whether the line has run.
     */
    Probe standInCode(SourceFile file, Unit unit, int line) {
        boolean isCode = unit.is(Unit.Kind.STATEMENT, Unit.Kind.CONTROL) && !unit.doesNothing();
        if (isCode && isCompiledWhenever(file, unit, line)) {
            return probeOfLines(file.path(), unit.first(), unit.last());
        }
        return Probe.NOTHING_TO_RUN;
    }

    /** For example, both arms of an {@code #if} define the same macro, and its condition cannot be evaluated. */
    boolean isAmbiguousDefinition(SourceFile file, Unit unit) {
        for (Unit other : file.units()) {
            boolean mayDefineSameName = other.name().equals(unit.name()) && !isLeftOut(file, other.first());
            // The loop also visits this unit itself, which never meets that condition.
            if (mayDefineSameName && !isCompiledWhenever(file, other, unit.first())) {
                return true;
            }
        }
        return false;
    }

    Conditionals conditionals(SourceFile file) {
        return conditionalsByPath.computeIfAbsent(
                file.path(), _ -> Conditionals.of(file, table, tree.enabledOptions()));
    }
}
