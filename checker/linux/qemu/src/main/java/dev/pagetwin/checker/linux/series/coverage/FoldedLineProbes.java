package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.List;

/**
 * Chooses the {@link Probe} for a <em>folded</em> line, which has no instruction of its own: {@code if (err) return;}
 * may become a single branch, which belongs to the {@code if}. Such a probe shows only that the line may have run.
 */
record FoldedLineProbes(Probes probes, CompiledCode code, SourceFile file) {
    Probe probeOf(int line) {
        List<Unit> units = file.units();
        int index = file.unitIndexesOnLines(line, Integer.MAX_VALUE).findFirst().orElse(units.size() - 1);
        Unit target = units.get(index);
        boolean isGotoLabel = target.is(Kind.LABEL) && !target.words().get(0).matches("case|default");
        if (isGotoLabel) {
            return probes.probeOfCodeAround(file, line);
        }
        boolean isStatementWithoutCall =
                target.is(Kind.STATEMENT) && !target.words().contains("(");
        boolean mayBeFolded = target.jumps() || isStatementWithoutCall;
        return mayBeFolded ? probeOfGuardingCondition(index, line) : Probe.OPTIMISED_AWAY;
    }

    private Probe probeOfGuardingCondition(int statementIndex, int line) {
        List<Unit> units = file.units();
        int statementDepth = units.get(statementIndex).depth();
        // In "if (a) f(); else return;" the walk passes the "else", skips "f();", and ends at "if (a)".
        boolean hasPassedElse = false;
        for (int index = statementIndex - 1; index >= 0; index--) {
            Unit unit = units.get(index);
            // Empty for braces and the like, and if an #if could keep this unit and leave out the line.
            Probe probe = code.standInCode(file, unit, line);
            boolean isInEarlierBranch = hasPassedElse && unit.depth() >= statementDepth;
            if (isInEarlierBranch) {
                continue;
            }
            boolean isElse = unit.is(Kind.CONTROL) && unit.words().contains("else");
            if (unit.is(Kind.CONTROL) && !isElse) {
                return isRemovedCondition(index, probe, line) ? Probe.OPTIMISED_AWAY : probe;
            }
            if (probe.hasInstructions() || unit.is(Kind.LABEL, Kind.SIGNATURE)) {
                break;
            }
            hasPassedElse |= isElse && unit.depth() < statementDepth;
        }
        return Probe.OPTIMISED_AWAY;
    }

    /**
     * The line table may still list instructions for a condition that the compiler has removed. But each of them also
     * belongs to a later line of the function, and so proves nothing.
     */
    private boolean isRemovedCondition(int index, Probe probe, int line) {
        int lineAfterCondition = file.units().get(index).last() + 1;
        int endOfFunction = file.functionAroundUnit(index).stream()
                .mapToInt(Unit::last)
                .max()
                .orElse(line);
        Probe laterLines = code.probeOfLines(file.path(), lineAfterCondition, endOfFunction);
        return laterLines.instructions().containsAll(probe.instructions());
    }
}
