package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Tells which lines of the patched kernel's source were compiled, and which instructions they gave. The answers come
 * from the kernel's line table, and from the {@code #if} directives around each line.
 *
 * <p>A {@link Probe} is a set of instructions that stands for some source code. For coverage, that code counts as run
 * if any of the instructions has run. A {@link Unit} is a piece of source, such as a statement, a definition or the
 * head of a branch.
 */
final class CompiledCode {
    private final LineTable table;
    private final PatchedTree tree;
    /** The cached results of {@link #conditionals}. */
    private final Map<String, Conditionals> conditionalsByPath = new HashMap<>();

    CompiledCode(LineTable table, PatchedTree tree) {
        this.table = table;
        this.tree = tree;
    }

    /** Returns the instructions that the line table lists for a range of lines. */
    Probe probeOfLines(String path, int first, int last) {
        return Probe.of(table.instructions(path, first, last));
    }

    /**
     * Returns all instructions of the files whose paths match, or {@link Probe#FILE_NOT_BUILT} if none was compiled.
     */
    Probe probeOfFiles(Predicate<String> paths) {
        if (tree.compiledPaths().stream().noneMatch(paths)) {
            return Probe.FILE_NOT_BUILT;
        }
        return Probe.union(table.paths().stream().filter(paths).map(path -> probeOfLines(path, 1, Integer.MAX_VALUE)));
    }

    /** Whether a line's file was compiled, and no {@code #if} is known to have left the line out. */
    boolean isCompiled(SourceFile file, int line) {
        return tree.compiledPaths().contains(file.path()) && !isLeftOut(file, line);
    }

    /** Whether a line is in an {@code #if} arm that the preprocessor has left out. */
    boolean isLeftOut(SourceFile file, int line) {
        return conditionals(file).isLeftOut(line);
    }

    /** Returns an empty probe that carries the reason why the preprocessor has left out a line. */
    Probe probeOfLeftOutLine(SourceFile file, int line) {
        return conditionals(file).probeOfLeftOutLine(line);
    }

    /**
     * Assuming that {@code compiledUnit} was compiled, tells whether {@code line} must have been compiled too. False if
     * an {@code #if} could leave out the line and keep the unit.
     */
    boolean isCompiledWhenever(SourceFile file, Unit compiledUnit, int line) {
        return conditionals(file).isCompiledWhenever(line, compiledUnit.first());
    }

    /**
     * Lets a nearby unit stand in for a line that has no instructions: the line counts as run if the unit has run.
     * Returns the unit's instructions, or the empty probe {@link Probe#NOTHING_TO_RUN} in these two cases:
     *
     * <ul>
     *   <li>The unit is an empty statement, or is neither a statement nor the head of a branch or loop.
     *   <li>An {@code #if} could leave out the line and keep the unit.
     * </ul>
     */
    Probe standInCode(SourceFile file, Unit unit, int line) {
        boolean isCode = unit.is(Unit.Kind.STATEMENT, Unit.Kind.CONTROL) && !unit.doesNothing();
        if (isCode && isCompiledWhenever(file, unit, line)) {
            return probeOfLines(file.path(), unit.first(), unit.last());
        }
        // This unit cannot show whether the line has run.
        return Probe.NOTHING_TO_RUN;
    }

    /**
     * Whether the compiler may have used another definition of the same name in place of this one. For example, both
     * arms of an {@code #if} define the same macro, and the condition of the {@code #if} cannot be evaluated.
     */
    boolean isAmbiguousDefinition(SourceFile file, Unit unit) {
        for (Unit other : file.units()) {
            boolean mayDefineSameName = other.name().equals(unit.name()) && !isLeftOut(file, other.first());
            // Ambiguous if the other definition could be compiled without this one. The loop also visits this unit
            // itself, which never meets that condition.
            if (mayDefineSameName && !isCompiledWhenever(file, other, unit.first())) {
                return true;
            }
        }
        return false;
    }

    /** Returns the {@code #if} arms of a file, which tell the lines that the preprocessor has left out. */
    Conditionals conditionals(SourceFile file) {
        return conditionalsByPath.computeIfAbsent(
                file.path(), _ -> Conditionals.of(file, table, tree.enabledOptions()));
    }
}
