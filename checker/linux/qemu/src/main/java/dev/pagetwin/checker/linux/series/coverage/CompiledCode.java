package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Tells which lines of the patched kernel's source were compiled, and which instructions they gave. {@link Probes}
 * builds on these facts. They come from the line table, and from the {@code #if} directives around each line.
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

    /** Whether the compiler may have seen a line. */
    boolean isCompiled(SourceFile file, int line) {
        return tree.compiledPaths().contains(file.path()) && !isLeftOut(file, line);
    }

    /** Whether a line is in an {@code #if} arm that the preprocessor has left out. */
    boolean isLeftOut(SourceFile file, int line) {
        return conditionals(file).isLeftOut(line);
    }

    /** Returns an empty probe that carries the reason why the preprocessor has left out a line. */
    Probe whyLeftOut(SourceFile file, int line) {
        return conditionals(file).probeOfLeftOutLine(line);
    }

    /** Whether a line is certainly compiled if the witness is compiled: no {@code #if} can drop the line alone. */
    boolean isCompiledWhenever(SourceFile file, Unit witness, int line) {
        return conditionals(file).isCompiledWhenever(line, witness.first());
    }

    /**
     * Returns the instructions of a statement or condition that is to stand in for a line. The result is {@link
     * Probe#NOTHING_TO_RUN} for any other kind of unit. It is also {@code NOTHING_TO_RUN} if an {@code #if} could leave
     * out the line and keep the unit, since the unit then proves nothing about the line.
     */
    Probe standInCode(SourceFile file, Unit unit, int line) {
        boolean isCode = unit.is(Unit.Kind.STATEMENT, Unit.Kind.CONTROL) && !unit.doesNothing();
        if (isCode && isCompiledWhenever(file, unit, line)) {
            return probeOfLines(file.path(), unit.first(), unit.last());
        }
        return Probe.NOTHING_TO_RUN;
    }

    /**
     * Whether it is unknown if a definition was compiled. For example, both arms of an {@code #if} define the same
     * macro, and the condition of the {@code #if} cannot be evaluated.
     */
    boolean isAmbiguousDefinition(SourceFile file, Unit unit) {
        return file.units().stream()
                .anyMatch(other -> other.name().equals(unit.name())
                        && !isLeftOut(file, other.first())
                        && !isCompiledWhenever(file, other, unit.first()));
    }

    /** Returns the {@code #if} arms of a file, which tell the lines that the preprocessor has left out. */
    Conditionals conditionals(SourceFile file) {
        return conditionalsByPath.computeIfAbsent(
                file.path(), unused -> Conditionals.of(file, table, tree.enabledOptions()));
    }
}
