package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    /** Chooses the {@link Probe} for a place where a series has deleted code, from the code around it. */
    private record DeletionSiteProbes(Probes probes, CompiledCode code, SourceFile file) {
        Probe probeBefore(int line) {
            if (code.isLeftOut(file, line)) {
                return code.probeOfLeftOutLine(file, line);
            }
            int[] laterUnits = file.unitIndexesOnLines(line, Integer.MAX_VALUE).toArray();
            for (int i : laterUnits) {
                Unit unit = file.units().get(i);
                if (unit.first() < line) {
                    // The deletion was in the middle of this unit.
                    return probes.probeOfUnit(file, i);
                }
                if (unit.depth() > 0) {
                    // The deletion was inside a block, so a neighbouring statement stands in.
                    int start = startOfNeighbourSearch(i);
                    return new NeighbourSearch(probes, code, file, line, /* isForDeletedCode= */ true)
                            .startingAt(start);
                }
                if (unit.is(Kind.SIGNATURE)) {
                    // The deletion was between two functions.
                    break;
                }
            }
            return Probe.NOTHING_TO_RUN;
        }

        /**
         * If a deletion leaves a branch empty, the compiler removes it with its condition. The search then starts at
         * its head, to find a neighbour outside the branch.
         */
        private int startOfNeighbourSearch(int next) {
            List<Unit> units = file.units();
            int depth = units.get(next).depth();
            // If the block has no code up to the deletion, this walk ends at its head.
            int head = next;
            while (head > 0 && units.get(head).depth() == depth && isBraceOrEmptyStatement(units.get(head))) {
                head--;
            }
            boolean isEmptyBeforeDeletion = head < next && units.get(head).is(Kind.CONTROL);
            if (!isEmptyBeforeDeletion) {
                return next;
            }
            boolean isEmptyAfterDeletion = units.subList(next, units.size()).stream()
                    .takeWhile(unit -> unit.depth() >= depth)
                    .allMatch(DeletionSiteProbes::isBraceOrEmptyStatement);
            return isEmptyAfterDeletion ? head : next;
        }

        private static boolean isBraceOrEmptyStatement(Unit unit) {
            return unit.doesNothing() || unit.is(Kind.OPEN, Kind.CLOSE);
        }
    }

    /**
     * Chooses the {@link Probe} for a <em>folded</em> line, which has no instruction of its own: {@code if (err)
     * return;} may become a single branch, which belongs to the {@code if}. Such a probe shows only that the line may
     * have run.
     */
    private record FoldedLineProbes(Probes probes, CompiledCode code, SourceFile file) {
        Probe probeOf(int line) {
            List<Unit> units = file.units();
            int index =
                    file.unitIndexesOnLines(line, Integer.MAX_VALUE).findFirst().orElse(units.size() - 1);
            Unit target = units.get(index);
            boolean isGotoLabel =
                    target.is(Kind.LABEL) && !target.words().get(0).matches("case|default");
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
         * The line table may still list instructions for a condition that the compiler has removed. But each of them
         * also belongs to a later line of the function, and so proves nothing.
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

    /**
     * A definition without instructions counts as run if one of its uses has run. If the macro {@code A} is used only
     * by the macro {@code B}, the uses of {@code B} count as uses of {@code A}.
     */
    private static final class DefinitionUses {
        /** A missed use never makes a line count as run. */
        private static final int MAX_FILES = 60;

        private static final int MAX_NESTING = 4;

        /** The index of "(" in a macro with parameters, whose tokens begin with "#", "define", the name and "(". */
        private static final int AFTER_MACRO_NAME = 3;

        private final PatchedTree tree;

        /** Keyed by {@code PATH:NAME}. */
        private final Map<String, Probe> usesByDefinition = new HashMap<>();

        private int nestingDepth;

        DefinitionUses(PatchedTree tree) {
            this.tree = tree;
        }

        Probe probeOfUses(SourceFile file, Unit definition, Probes probes) {
            String name = definition.name();
            String key = file.path() + ":" + name;
            Probe cached = usesByDefinition.get(key);
            if (cached != null) {
                return cached;
            }
            if (name.isEmpty() || nestingDepth == MAX_NESTING) {
                return Probe.NOTHING_TO_RUN;
            }
            // This placeholder ends the recursion if definitions refer to each other.
            usesByDefinition.put(key, Probe.NOTHING_TO_RUN);
            nestingDepth++;
            List<Probe> found = findUses(file, definition, probes);
            nestingDepth--;
            // An unused macro with parameters is reported as optimised away, except pr_fmt: files define it for the
            // printk macros and never name it again.
            if (isMacroWithParameters(definition) && !name.equals("pr_fmt")) {
                // This is a fallback: union() ignores it if any use has instructions.
                found.add(Probe.OPTIMISED_AWAY);
            }
            Probe probe = Probe.union(found.stream());
            usesByDefinition.put(key, probe);
            return probe;
        }

        private List<Probe> findUses(SourceFile definingFile, Unit definition, Probes probes) {
            String name = definition.name();
            List<String> words = definition.words();
            boolean isGlobalVariable = !words.contains("static") && words.contains("=") && words.contains(";");
            boolean isVisibleElsewhere = definingFile.path().endsWith(".h") || isGlobalVariable;
            // The deeper the chain of definitions, the fewer files are searched, which bounds the total work.
            List<SourceFile> files =
                    isVisibleElsewhere ? tree.filesMentioning(name, MAX_FILES / nestingDepth) : List.of(definingFile);
            List<Probe> found = new ArrayList<>();
            for (SourceFile file : files) {
                // In a file with its own definition of the name, the name means something else.
                boolean hasOwnDefinition = file != definingFile
                        && file.units().stream().anyMatch(unit -> unit.name().equals(name));
                if (hasOwnDefinition) {
                    continue;
                }
                for (int i = 0; i < file.units().size(); i++) {
                    if (refersTo(file.units().get(i), name)) {
                        found.add(probes.probeOfUnit(file, i));
                    }
                }
            }
            return found;
        }

        private static boolean isMacroWithParameters(Unit definition) {
            return definition.words().contains("define") && definition.words().indexOf("(") == AFTER_MACRO_NAME;
        }

        private static boolean refersTo(Unit unit, String name) {
            int position = unit.words().indexOf(name);
            if (position < 0 || unit.name().equals(name)) {
                return false;
            }
            boolean isFieldOrIncludeGuard =
                    position > 0 && unit.words().get(position - 1).matches("\\.|->|ifndef");
            return !isFieldOrIncludeGuard;
        }
    }
}
