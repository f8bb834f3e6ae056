package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Chooses the {@link Probe} for a piece of the patched kernel's source: the instructions whose execution shows that the
 * piece ran. The source is seen as a list of {@link Unit}s, each a statement, a declaration or a directive.
 *
 * <p>The line table gives most statements instructions of their own. For a unit without any, other code stands in:
 *
 * <ul>
 *   <li>for a macro, variable or type, the code that uses it;
 *   <li>for a function's signature, the function's body;
 *   <li>for an {@code #if}, the code that it encloses;
 *   <li>for a statement or a label, a neighbouring statement of the same block.
 * </ul>
 *
 * <p>If nothing can stand in, the probe is empty and says why. For example, {@link Probe#NO_CODE} means that there is
 * nothing to run, and {@link Probe#OPTIMISED} that the compiler has left no instruction. A probe is {@link Probe#built}
 * if it has instructions. An {@code index} is a position in the file's list of units, and a unit's depth is the number
 * of blocks around it. A unit's {@code first()} and {@code last()} are line numbers. An <em>arm</em> is one branch of
 * an {@code #if}.
 */
final class Probes {
    /** The most files that are searched for uses of a name. A missed use can only lower the reported coverage. */
    private static final int MAX_FILES = 60;

    /** The longest chain of definitions that is followed, as when one macro is used only by another. */
    private static final int MAX_NESTING = 4;

    /** The index of the fourth word of a directive, which is "(" in {@code # define NAME (}. */
    private static final int AFTER_MACRO_NAME = 3;

    private final LineTable table;
    private final PatchedTree tree;
    /** The {@code #if} arms of each file that has been looked at, by path. */
    private final Map<String, Conditionals> conditionalsByPath = new HashMap<>();
    /** The cached results of {@link #uses}, by {@code PATH:NAME}. */
    private final Map<String, Probe> usesByDefinition = new HashMap<>();
    /** The number of calls of {@link #uses} that are in progress. */
    private int nesting;

    Probes(LineTable table, PatchedTree tree) {
        this.table = table;
        this.tree = tree;
    }

    /** Returns the probe for a source line, which combines the probes of the units on it. Braces do not count. */
    Probe line(SourceFile file, int line) {
        List<Integer> indexes = new ArrayList<>();
        // Whether the line has a statement, a condition or a definition.
        boolean hasCode = false;
        for (int index : file.on(line, line).toArray()) {
            Unit unit = file.units().get(index);
            if (!unit.is(Kind.OPEN, Kind.CLOSE) && !unit.doesNothing()) {
                indexes.add(index);
                hasCode |= unit.is(Kind.STATEMENT, Kind.CONTROL, Kind.DEFINITION);
            }
        }
        // An #ifdef may leave out this line while the rest of its statement or initialiser is compiled.
        if (conditionals(file).excludes(line) && hasCode) {
            return conditionals(file).absence(line);
        }
        return Probe.any(indexes.stream().map(index -> probeOfUnit(file, index)));
    }

    /** Returns the instructions of the unit at an index or, if it has none, the code that stands in for it. */
    private Probe probeOfUnit(SourceFile file, int index) {
        Unit unit = file.units().get(index);
        // The units of the enclosing function; empty outside functions.
        List<Unit> function = file.function(index);
        if (unit.is(Kind.CONDITIONAL)) {
            return probeOfDirective(file, unit);
        }
        Probe own = ownCode(file.path(), unit.first(), unit.last());
        if (own.built() || unit.is(Kind.DECLARATION)) {
            return own;
        }
        boolean inEmptyFunction = !function.isEmpty()
                && function.stream().allMatch(part -> part.is(Kind.SIGNATURE, Kind.OPEN, Kind.CLOSE));
        if (inEmptyFunction) {
            return Probe.NO_CODE;
        }
        if (conditionals(file).excludes(unit.first())) {
            return conditionals(file).absence(unit.first());
        }
        if (unit.is(Kind.DEFINITION)) {
            return isAmbiguous(file, unit) ? Probe.AMBIGUOUS : uses(file, unit);
        }
        if (unit.is(Kind.SIGNATURE)) {
            return probeOfFunction(file, function);
        }
        // A label or a bare "else" runs when the unit after it does.
        boolean introducesNext = unit.is(Kind.LABEL) || unit.words().equals(List.of("else"));
        int start = introducesNext && index + 1 < file.units().size() ? index + 1 : index;
        return neighbour(file, start, unit.first(), /* deletion= */ false);
    }

    /** Returns the probe for {@code #if}, {@code #else} or the like: the code of the arms that it opens or closes. */
    private Probe probeOfDirective(SourceFile file, Unit unit) {
        return Probe.any(conditionals(file).arms().stream()
                .filter(arm -> arm.first() == unit.first() || arm.last() == unit.first())
                .map(arm -> ownCode(file.path(), arm.first(), arm.last())));
    }

    /**
     * Whether this definition may or may not have been compiled. That happens if another {@code #if} arm of the file
     * defines the same name, and it is not known which of the two arms was built.
     */
    private boolean isAmbiguous(SourceFile file, Unit unit) {
        Conditionals arms = conditionals(file);
        return file.units().stream()
                .anyMatch(other -> other.name().equals(unit.name())
                        && !arms.excludes(other.first())
                        && !arms.builtWith(unit.first(), other.first()));
    }

    /** Returns the probe for the whole function that contains a line. */
    Probe function(SourceFile file, int line) {
        OptionalInt index = unitsFrom(file, line).findFirst();
        return index.isPresent() ? probeOfFunction(file, file.function(index.getAsInt())) : Probe.NO_CODE;
    }

    /**
     * Returns the instructions of a function, given as its units. A function of at most one statement may have been
     * inlined without a trace; the code that calls it then stands in.
     */
    private Probe probeOfFunction(SourceFile file, List<Unit> function) {
        if (function.isEmpty()) {
            return Probe.OPTIMISED;
        }
        Unit signature = function.get(0);
        Probe body = ownCode(
                file.path(),
                signature.first(),
                function.get(function.size() - 1).last());
        long statements =
                function.stream().filter(unit -> unit.is(Kind.STATEMENT)).count();
        if (!body.built() && statements <= 1 && !isAmbiguous(file, signature)) {
            body = uses(file, signature);
        }
        return body.built() ? body : Probe.OPTIMISED;
    }

    /**
     * Returns the probe for a line that the compiler has folded, that is, merged into nearby code so that it has no
     * instruction. This happens to goto labels, jumps and assignments without a call. The probe shows only that the
     * line may have run. For any other line the result is {@link Probe#OPTIMISED}.
     */
    Probe folded(SourceFile file, int line) {
        List<Unit> units = file.units();
        int index = unitsFrom(file, line).findFirst().orElse(units.size() - 1);
        Unit own = units.get(index);
        boolean isGotoLabel = own.is(Kind.LABEL) && !own.words().get(0).matches("case|default");
        if (isGotoLabel) {
            return around(file, line);
        }
        boolean isStatementWithoutCall = own.is(Kind.STATEMENT) && !own.words().contains("(");
        boolean foldable = own.jumps() || isStatementWithoutCall;
        return foldable ? conditionBefore(file, index, line) : Probe.OPTIMISED;
    }

    /**
     * Walks back from the unit at an index to the condition that guards it, and returns that condition's instructions.
     * Gives up with {@link Probe#OPTIMISED} if other code or a label lies between them.
     */
    private Probe conditionBefore(SourceFile file, int index, int line) {
        List<Unit> units = file.units();
        Unit own = units.get(index);
        // Set once the walk has left an "else" branch. The earlier branches of its "if" are then skipped.
        boolean hasLeftElseBranch = false;
        for (int i = index - 1; i >= 0; i--) {
            Unit unit = units.get(i);
            Probe probe = standInCode(file, unit, line);
            if (hasLeftElseBranch && unit.depth() >= own.depth()) {
                continue;
            }
            if (unit.is(Kind.CONTROL) && !unit.words().contains("else")) {
                return isRemovedCondition(file, i, probe, line) ? Probe.OPTIMISED : probe;
            }
            // Any other head of a branch has returned above, so a CONTROL unit here is an "else" or "else if".
            hasLeftElseBranch |= unit.is(Kind.CONTROL) && unit.depth() < own.depth();
            if (probe.built() || unit.is(Kind.LABEL, Kind.SIGNATURE)) {
                break;
            }
        }
        return Probe.OPTIMISED;
    }

    /**
     * Whether the compiler has removed the condition at an index, as it does if the condition is constant. The line
     * table then gives the condition only instructions of the statements after it, which prove nothing about the
     * condition.
     *
     * @param probe the instructions that the line table gives the condition
     * @param line the line that the condition guards
     */
    private boolean isRemovedCondition(SourceFile file, int index, Probe probe, int line) {
        int lineAfterCondition = file.units().get(index).last() + 1;
        int endOfFunction =
                file.function(index).stream().mapToInt(Unit::last).max().orElse(line);
        return table.instructions(file.path(), lineAfterCondition, endOfFunction)
                .containsAll(probe.instructions());
    }

    /** Returns the probe for code that was deleted just before a line: the remaining code next to that place. */
    Probe around(SourceFile file, int line) {
        if (conditionals(file).excludes(line)) {
            return conditionals(file).absence(line);
        }
        for (int i : unitsFrom(file, line).toArray()) {
            Unit unit = file.units().get(i);
            if (unit.first() < line) {
                // The deletion was in the middle of this unit.
                return probeOfUnit(file, i);
            }
            if (unit.depth() > 0) {
                // The deletion was inside a block.
                return neighbour(file, headOfEmptiedBranch(file.units(), i), line, /* deletion= */ true);
            }
            if (unit.is(Kind.SIGNATURE)) {
                // The deletion was between two functions.
                break;
            }
        }
        return Probe.NO_CODE;
    }

    /**
     * Handles a deletion that leaves a branch empty, so that the compiler removes the branch with its condition.
     *
     * @return the index of that condition if the unit at {@code index} is in an empty branch; otherwise {@code index}
     */
    private static int headOfEmptiedBranch(List<Unit> units, int index) {
        int depth = units.get(index).depth();
        Predicate<Unit> empty = unit -> unit.doesNothing() || unit.is(Kind.OPEN, Kind.CLOSE);
        // Walk back over the empty units of this block, to what should be the branch's condition.
        int head = index;
        while (head > 0 && units.get(head).depth() == depth && empty.test(units.get(head))) {
            head--;
        }
        boolean isEmptyUpToIndex = head < index && units.get(head).is(Kind.CONTROL);
        if (!isEmptyUpToIndex) {
            return index;
        }
        boolean restOfBlockIsEmpty = units.subList(index, units.size()).stream()
                .takeWhile(unit -> unit.depth() >= depth)
                .allMatch(empty);
        return restOfBlockIsEmpty ? head : index;
    }

    /**
     * Returns the nearest compiled statement of the same block, looking first forwards and then backwards. The search
     * stops at a label and at the block's bounds, since code beyond them can run without this place.
     *
     * @param index the unit at which the search starts
     * @param line the line for which the neighbour will stand in
     * @param deletion whether that line was deleted; the backward search then goes on past a jump
     */
    private Probe neighbour(SourceFile file, int index, int line, boolean deletion) {
        Probe following = nextNeighbour(file, index, line);
        return following.built() ? following : previousNeighbour(file, index, line, deletion);
    }

    /** The forward half of {@link #neighbour}. The unit at {@code index} is included. */
    private Probe nextNeighbour(SourceFile file, int index, int line) {
        List<Unit> units = file.units();
        int depth = units.get(index).depth();
        for (Unit unit : units.subList(index, units.size())) {
            boolean closesBlock = unit.is(Kind.CLOSE) && unit.depth() == depth;
            if (endsStraightLine(unit, depth) || closesBlock) {
                break;
            }
            Probe probe = standInCode(file, unit, line);
            if (probe.built()) {
                return probe;
            }
        }
        return Probe.OPTIMISED;
    }

    /** The backward half of {@link #neighbour}. If it reaches the signature, the whole function stands in. */
    private Probe previousNeighbour(SourceFile file, int index, int line, boolean deletion) {
        List<Unit> units = file.units();
        int depth = units.get(index).depth();
        for (int i = index - 1; i >= 0; i--) {
            Unit unit = units.get(i);
            if (unit.is(Kind.SIGNATURE) && conditionals(file).builtWith(line, unit.first())) {
                return probeOfFunction(file, file.function(i));
            }
            if (endsStraightLine(unit, depth) || (!deletion && unit.jumps())) {
                break;
            }
            Probe probe = standInCode(file, unit, line);
            if (unit.depth() == depth && probe.built()) {
                return probe;
            }
        }
        return Probe.OPTIMISED;
    }

    /** Whether a unit is a jump target, or lies outside the block at this depth. */
    private static boolean endsStraightLine(Unit unit, int depth) {
        boolean isInOuterBlock = unit.depth() > 0 && unit.depth() < depth;
        return unit.is(Kind.LABEL, Kind.SIGNATURE) || isInOuterBlock;
    }

    /**
     * Returns the instructions of a statement or condition that is to stand in for a line. The result is {@link
     * Probe#NO_CODE} for any other kind of unit. It is also {@code NO_CODE} if an {@code #if} could leave out the line
     * and keep the unit, since the unit then proves nothing about the line.
     */
    private Probe standInCode(SourceFile file, Unit unit, int line) {
        boolean isCode = unit.is(Kind.STATEMENT, Kind.CONTROL) && !unit.doesNothing();
        if (isCode && conditionals(file).builtWith(line, unit.first())) {
            return ownCode(file.path(), unit.first(), unit.last());
        }
        return Probe.NO_CODE;
    }

    /**
     * Returns the probe for a macro, variable, type or function: the code that uses it, directly or through other
     * definitions.
     */
    Probe uses(SourceFile file, Unit definition) {
        String name = definition.name();
        String key = file.path() + ":" + name;
        if (name.isEmpty() || usesByDefinition.containsKey(key) || nesting == MAX_NESTING) {
            return usesByDefinition.getOrDefault(key, Probe.NO_CODE);
        }
        // This placeholder ends the recursion if definitions refer to each other.
        usesByDefinition.put(key, Probe.NO_CODE);
        nesting++;
        List<Probe> found = findUses(file, definition);
        nesting--;
        if (isMacroWithParameters(definition) && !name.equals("pr_fmt")) {
            // An unused constant is ignored, but an unused macro with parameters counts as untested code. pr_fmt is an
            // exception, because files define it for the printk macros and never name it again.
            found.add(Probe.OPTIMISED);
        }
        Probe probe = Probe.any(found.stream());
        usesByDefinition.put(key, probe);
        return probe;
    }

    /** Returns a probe for each unit that uses a definition of the file {@code home}. */
    private List<Probe> findUses(SourceFile home, Unit definition) {
        String name = definition.name();
        List<String> words = definition.words();
        boolean globalVariable = !words.contains("static") && words.contains("=") && words.contains(";");
        boolean visibleElsewhere = home.path().endsWith(".h") || globalVariable;
        // The deeper the chain of definitions, the fewer files are searched, which bounds the total work.
        List<SourceFile> users = visibleElsewhere ? tree.mentioning(name, MAX_FILES / nesting) : List.of(home);
        List<Probe> found = new ArrayList<>();
        for (SourceFile user : users) {
            boolean hasOwnDefinition = user != home
                    && user.units().stream().anyMatch(unit -> unit.name().equals(name));
            if (hasOwnDefinition) {
                continue;
            }
            for (int i = 0; i < user.units().size(); i++) {
                if (refersTo(user.units().get(i), name)) {
                    found.add(probeOfUnit(user, i));
                }
            }
        }
        return found;
    }

    private static boolean isMacroWithParameters(Unit definition) {
        return definition.words().contains("define") && definition.words().indexOf("(") == AFTER_MACRO_NAME;
    }

    /**
     * Whether a unit refers to a name. These do not count: the definition of the name, a struct field with the same
     * name, and an include guard.
     */
    private static boolean refersTo(Unit unit, String name) {
        int position = unit.words().indexOf(name);
        if (position < 0 || unit.name().equals(name)) {
            return false;
        }
        boolean isFieldOrIncludeGuard =
                position > 0 && unit.words().get(position - 1).matches("\\.|->|ifndef");
        return !isFieldOrIncludeGuard;
    }

    /** Returns all instructions of the files whose paths match, or {@link Probe#FILE} if none was compiled. */
    Probe files(Predicate<String> paths) {
        if (tree.inputs().stream().noneMatch(paths)) {
            return Probe.FILE;
        }
        return Probe.any(table.paths().stream().filter(paths).map(path -> ownCode(path, 1, Integer.MAX_VALUE)));
    }

    /** Whether the compiler may have seen a line. */
    boolean isCompiled(SourceFile file, int line) {
        return tree.inputs().contains(file.path()) && !conditionals(file).excludes(line);
    }

    /** Returns the indexes of the units on a line and on all later lines. */
    private static IntStream unitsFrom(SourceFile file, int line) {
        return file.on(line, Integer.MAX_VALUE);
    }

    /** Returns the instructions that the line table lists for a range of lines. */
    private Probe ownCode(String path, int first, int last) {
        return Probe.of(table.instructions(path, first, last));
    }

    /** Returns the {@code #if} arms of a file, which tell the lines that the preprocessor has left out. */
    Conditionals conditionals(SourceFile file) {
        return conditionalsByPath.computeIfAbsent(file.path(), unused -> Conditionals.of(file, table, tree.options()));
    }
}
