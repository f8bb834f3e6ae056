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
 * Chooses the {@link Probe} for a piece of the patched kernel's source. A <em>probe</em> is a set of instructions: the
 * piece counts as covered if at least one of them has run. The source is seen as a list of {@link Unit}s. A unit is a
 * statement, a declaration, a directive, a label, a brace, or the head of a branch or loop ({@code Kind.CONTROL}).
 *
 * <p>The line table, which maps source lines to instructions, gives most statements instructions of their own. For a
 * unit without instructions, other code stands in. A macro, variable or type is represented by the code that uses it,
 * and a function's signature by its body. An {@code #if} is represented by the code that it encloses, and a statement
 * or label by a neighbouring statement of the same block.
 *
 * <p>If nothing can stand in, the probe is empty and carries a reason. {@link Probe#NO_CODE} means that there is
 * nothing to run, so coverage ignores the piece. {@link Probe#OPTIMISED} means that the compiler has left no
 * instruction. A probe is {@link Probe#built} if it has instructions, and {@link Probe#any} is the union of probes.
 *
 * <p>An {@code index} is a position in the file's list of units, and a unit's depth is the number of blocks around it.
 * A unit's {@code first()} and {@code last()} are line numbers, and its {@code words()} are its tokens. An <em>arm</em>
 * is one branch of an {@code #if}.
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
    private int usesInProgress;

    Probes(LineTable table, PatchedTree tree) {
        this.table = table;
        this.tree = tree;
    }

    /**
     * Returns the probe for a source line: the union of the probes of the units on the line. Braces and empty
     * statements such as {@code (void)0;} do not count.
     */
    Probe line(SourceFile file, int line) {
        List<Integer> indexes = new ArrayList<>();
        // Whether the line has a statement, a condition or a definition.
        boolean hasCode = false;
        int[] indexesOnLine = file.on(line, line).toArray();
        for (int index : indexesOnLine) {
            Unit unit = file.units().get(index);
            if (!unit.is(Kind.OPEN, Kind.CLOSE) && !unit.doesNothing()) {
                indexes.add(index);
                hasCode |= unit.is(Kind.STATEMENT, Kind.CONTROL, Kind.DEFINITION);
            }
        }
        // An #ifdef may leave out this line while the rest of its statement or initialiser is compiled.
        if (isLeftOut(file, line) && hasCode) {
            return whyLeftOut(file, line);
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
        // A declaration, such as a prototype or an #include, has nothing to run and needs no stand-in.
        if (own.built() || unit.is(Kind.DECLARATION)) {
            return own;
        }
        boolean inEmptyFunction = !function.isEmpty()
                && function.stream().allMatch(part -> part.is(Kind.SIGNATURE, Kind.OPEN, Kind.CLOSE));
        if (inEmptyFunction) {
            return Probe.NO_CODE;
        }
        if (isLeftOut(file, unit.first())) {
            return whyLeftOut(file, unit.first());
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
        return file.units().stream()
                .anyMatch(other -> other.name().equals(unit.name())
                        && !isLeftOut(file, other.first())
                        && !provesCompiled(file, other, unit.first()));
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
     * Returns the probe for a line that the compiler has <em>folded</em>: merged into nearby code, so that the line has
     * no instruction of its own. The probe shows only that the line may have run.
     *
     * <p>For a goto label, the code next to the label stands in. For a jump or a statement without a call, the
     * condition that guards it stands in. For any other line the result is {@link Probe#OPTIMISED}.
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
        // If the unit is in an "else" branch, the walk first meets that "else". From there on, the walk skips the
        // bodies of the earlier branches, until it reaches the "if".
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

    /**
     * Returns the probe for the place just before a line, which is the code next to that place. The main use is for
     * code that the patch has deleted there.
     */
    Probe around(SourceFile file, int line) {
        if (isLeftOut(file, line)) {
            return whyLeftOut(file, line);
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
     * Returns the unit at which the search for the neighbour of a deletion starts. If the deletion leaves a branch
     * empty, the compiler removes the branch and its condition, so the search must start outside that branch.
     *
     * @return the index of that condition if the unit at {@code index} is in an empty branch; otherwise {@code index}
     */
    private static int headOfEmptiedBranch(List<Unit> units, int index) {
        int depth = units.get(index).depth();
        Predicate<Unit> isFiller = unit -> unit.doesNothing() || unit.is(Kind.OPEN, Kind.CLOSE);
        // Walk back over braces and empty statements. If the block has nothing else, this ends at its condition.
        int head = index;
        while (head > 0 && units.get(head).depth() == depth && isFiller.test(units.get(head))) {
            head--;
        }
        boolean isEmptyUpToIndex = head < index && units.get(head).is(Kind.CONTROL);
        if (!isEmptyUpToIndex) {
            return index;
        }
        boolean restOfBlockIsEmpty = units.subList(index, units.size()).stream()
                .takeWhile(unit -> unit.depth() >= depth)
                .allMatch(isFiller);
        return restOfBlockIsEmpty ? head : index;
    }

    /**
     * Returns the instructions of the nearest compiled statement of the same block, looking first forwards and then
     * backwards. The search stops at a label and at the bounds of the block, since code beyond them can run although
     * {@code line} does not.
     *
     * @param index the unit at which the search starts
     * @param line the line for which the neighbour will stand in
     * @param deletion whether the neighbour stands in for deleted code. Otherwise the backward search stops at a jump
     *     such as {@code return}, because the jump does not lead to the line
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
            if (stopsSearch(unit, depth) || closesBlock) {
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
            if (unit.is(Kind.SIGNATURE) && provesCompiled(file, unit, line)) {
                return probeOfFunction(file, file.function(i));
            }
            if (stopsSearch(unit, depth) || (!deletion && unit.jumps())) {
                break;
            }
            Probe probe = standInCode(file, unit, line);
            if (unit.depth() == depth && probe.built()) {
                return probe;
            }
        }
        return Probe.OPTIMISED;
    }

    /**
     * Whether the search for a neighbour must stop at a unit: a label, a function's signature, or a unit outside the
     * block at this depth.
     */
    private static boolean stopsSearch(Unit unit, int depth) {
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
        if (isCode && provesCompiled(file, unit, line)) {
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
        // Return the cached probe if there is one. Give up on a nameless definition, and on too long a chain.
        if (name.isEmpty() || usesByDefinition.containsKey(key) || usesInProgress == MAX_NESTING) {
            return usesByDefinition.getOrDefault(key, Probe.NO_CODE);
        }
        // This placeholder ends the recursion if definitions refer to each other.
        usesByDefinition.put(key, Probe.NO_CODE);
        usesInProgress++;
        List<Probe> found = findUses(file, definition);
        usesInProgress--;
        if (isMacroWithParameters(definition) && !name.equals("pr_fmt")) {
            // If no use has instructions, the union below yields this probe in place of NO_CODE. So an unused macro
            // with parameters is reported, while an unused constant is ignored. pr_fmt is an exception, because files
            // define it for the printk macros and never name it again.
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
        List<SourceFile> users = visibleElsewhere ? tree.mentioning(name, MAX_FILES / usesInProgress) : List.of(home);
        List<Probe> found = new ArrayList<>();
        for (SourceFile user : users) {
            // In a file with its own definition of the name, the name means something else.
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
        // The inputs are the source files and headers that the build has read.
        if (tree.inputs().stream().noneMatch(paths)) {
            return Probe.FILE;
        }
        return Probe.any(table.paths().stream().filter(paths).map(path -> ownCode(path, 1, Integer.MAX_VALUE)));
    }

    /** Whether the compiler may have seen a line. */
    boolean isCompiled(SourceFile file, int line) {
        return tree.inputs().contains(file.path()) && !isLeftOut(file, line);
    }

    /** Whether a line is in an {@code #if} arm that the preprocessor has left out. */
    private boolean isLeftOut(SourceFile file, int line) {
        return conditionals(file).excludes(line);
    }

    /** Returns an empty probe that carries the reason why the preprocessor has left out a line. */
    private Probe whyLeftOut(SourceFile file, int line) {
        return conditionals(file).absence(line);
    }

    /** Whether a line is certainly compiled if the witness is compiled: no {@code #if} can drop the line alone. */
    private boolean provesCompiled(SourceFile file, Unit witness, int line) {
        return conditionals(file).builtWith(line, witness.first());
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
