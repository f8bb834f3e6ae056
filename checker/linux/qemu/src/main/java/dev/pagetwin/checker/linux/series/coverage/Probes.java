package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * Chooses the {@link Probe} for a line or function of the patched kernel. Other code stands in for a unit without
 * instructions: a definition's uses, a signature's body, the code that an {@code #if} encloses, or a neighbouring
 * statement.
 */
final class Probes {

    private final CompiledCode code;
    private final DefinitionUses definitionUses;

    Probes(CompiledCode code, PatchedTree tree) {
        this.code = code;
        this.definitionUses = new DefinitionUses(tree);
    }

    Probe probeOfLine(SourceFile file, int line) {
        List<Integer> countedUnitIndexes = new ArrayList<>();
        boolean hasExecutableUnit = false;
        for (int index : file.unitIndexesOnLines(line, line).toArray()) {
            Unit unit = file.units().get(index);
            if (!unit.is(Kind.OPEN, Kind.CLOSE) && !unit.doesNothing()) {
                countedUnitIndexes.add(index);
                hasExecutableUnit |= unit.is(Kind.STATEMENT, Kind.CONTROL, Kind.DEFINITION);
            }
        }
        // An #ifdef may leave out this line while the rest of its statement or initialiser is compiled.
        if (code.isLeftOut(file, line) && hasExecutableUnit) {
            return code.probeOfLeftOutLine(file, line);
        }
        return Probe.union(countedUnitIndexes.stream().map(index -> probeOfUnit(file, index)));
    }

    Probe probeOfUnit(SourceFile file, int index) {
        Unit unit = file.units().get(index);
        if (unit.is(Kind.IF_DIRECTIVE)) {
            return probeOfDirective(file, unit);
        }
        Probe ownInstructions = code.probeOfLines(file.path(), unit.first(), unit.last());
        if (ownInstructions.hasInstructions()) {
            return ownInstructions;
        }
        // The unit has no instructions. It needs a stand-in only if it does something, and the compiler has seen it.
        if (unit.is(Kind.DECLARATION) || isInEmptyFunction(file, index)) {
            return Probe.NOTHING_TO_RUN;
        }
        if (code.isLeftOut(file, unit.first())) {
            return code.probeOfLeftOutLine(file, unit.first());
        }
        return standInFor(file, index);
    }

    private static boolean isInEmptyFunction(SourceFile file, int index) {
        List<Unit> function = file.functionAroundUnit(index);
        return !function.isEmpty()
                && function.stream().allMatch(unit -> unit.is(Kind.SIGNATURE, Kind.OPEN, Kind.CLOSE));
    }

    private Probe standInFor(SourceFile file, int index) {
        Unit unit = file.units().get(index);
        if (unit.is(Kind.DEFINITION)) {
            return code.isAmbiguousDefinition(file, unit) ? Probe.AMBIGUOUS_DEFINITION : probeOfUses(file, unit);
        }
        if (unit.is(Kind.SIGNATURE)) {
            return probeOfFunction(file, file.functionAroundUnit(index));
        }
        // A label or a bare "else" runs when the unit after it does, so the search starts at that unit.
        boolean isLabelOrElse = unit.is(Kind.LABEL) || unit.words().equals(List.of("else"));
        int start = isLabelOrElse && index + 1 < file.units().size() ? index + 1 : index;
        return new NeighbourSearch(this, code, file, unit.first(), /* isForDeletedCode= */ false).startingAt(start);
    }

    private Probe probeOfDirective(SourceFile file, Unit directive) {
        List<Probe> probesOfArms = new ArrayList<>();
        for (Conditionals.Arm arm : code.conditionals(file).arms()) {
            boolean opensArm = directive.first() == arm.first();
            boolean closesArm = directive.first() == arm.last();
            if (opensArm || closesArm) {
                probesOfArms.add(code.probeOfLines(file.path(), arm.first(), arm.last()));
            }
        }
        return Probe.union(probesOfArms.stream());
    }

    Probe probeOfFunctionAt(SourceFile file, int line) {
        OptionalInt nextUnitIndex =
                file.unitIndexesOnLines(line, /* last= */ Integer.MAX_VALUE).findFirst();
        return nextUnitIndex.isPresent()
                ? probeOfFunction(file, file.functionAroundUnit(nextUnitIndex.getAsInt()))
                : Probe.NOTHING_TO_RUN;
    }

    /**
     * A function of at most one statement may be inlined without any instruction listed for its lines. Its callers then
     * stand in.
     */
    Probe probeOfFunction(SourceFile file, List<Unit> function) {
        if (function.isEmpty()) {
            return Probe.OPTIMISED_AWAY;
        }
        Unit signature = function.getFirst();
        Probe body = code.probeOfLines(
                file.path(), signature.first(), function.getLast().last());
        long statements =
                function.stream().filter(unit -> unit.is(Kind.STATEMENT)).count();
        if (!body.hasInstructions() && statements <= 1 && !code.isAmbiguousDefinition(file, signature)) {
            body = probeOfUses(file, signature);
        }
        return body.hasInstructions() ? body : Probe.OPTIMISED_AWAY;
    }

    Probe probeOfUses(SourceFile file, Unit definition) {
        return definitionUses.probeOfUses(file, definition, this);
    }

    Probe probeOfFoldedLine(SourceFile file, int line) {
        return new FoldedLineProbes(this, code, file).probeOf(line);
    }

    Probe probeOfCodeAround(SourceFile file, int line) {
        return new DeletionSiteProbes(this, code, file).probeBefore(line);
    }
}
