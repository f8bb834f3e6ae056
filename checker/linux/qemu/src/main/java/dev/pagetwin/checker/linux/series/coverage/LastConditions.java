package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Explains why a line never ran, by finding the last condition that did run on the way to it. The report shows that
 * condition, so that the user knows what a test would have to make true. {@link GapFinder} is the caller.
 *
 * <p>The search reads the source as {@link Unit}s (statements, labels, and heads of branches or loops), and asks the
 * line table which of them ran:
 *
 * <ol>
 *   <li>If the line's function was entered, it walks back from the line to the nearest condition that ran and that can
 *       bypass the line. At a label it also follows each {@code goto} that leads there.
 *   <li>Otherwise it repeats the search at each call of the function.
 * </ol>
 *
 * <p>A unit's {@code first()} and {@code last()} are line numbers, and its depth is the number of blocks around it. A
 * {@code CONTROL} unit is the head of a branch or loop, such as {@code if (x)} or {@code else}. A unit's
 * {@code words()} are its tokens, and its {@code names()} are the identifiers among them. The line table maps source
 * lines to instructions.
 */
final class LastConditions {
    /** The most files that are searched for the callers of one function. */
    private static final int MAX_FILES = 10;
    /** The most levels of callers that are searched. */
    private static final int MAX_CALL_DEPTH = 6;

    private final PatchedTree tree;
    private final LineTable table;
    /** The instructions that ran, numbered as in the {@link LineTable}. */
    private final BitSet executed;
    /** The cached results of {@link #beforeCalls}, by {@code PATH:FUNCTION}. */
    private final Map<String, Optional<Condition>> conditionByCallee = new HashMap<>();
    /** The number of calls of {@link #beforeCalls} that are in progress. */
    private int callDepth;

    LastConditions(PatchedTree tree, LineTable table, BitSet executed) {
        this.tree = tree;
        this.table = table;
        this.executed = executed;
    }

    /** Whether any instruction of a function ran. */
    boolean entered(SourceFunction function) {
        return ran(function.path(), function.first(), function.last());
    }

    /** Returns the last condition that ran on the way to a line that did not run. Empty if no condition is found. */
    Optional<Condition> before(SourceFunction function, int line) {
        List<Unit> units = function.units();
        // The first unit that ends on or after the line, apart from closing braces.
        int index = IntStream.range(0, units.size())
                .filter(i -> units.get(i).last() >= line && !units.get(i).is(Kind.CLOSE))
                .findFirst()
                .orElse(units.size() - 1);
        return entered(function) ? searchBackwards(function, index, new HashSet<>()) : beforeCalls(function);
    }

    /**
     * Finds out whether a line may have been skipped by short-circuit evaluation. In {@code if (enabled && f())}, the
     * line table cannot show whether {@code f()} ran, because both operands belong to one statement.
     *
     * @param names the variables and functions of interest, such as {@code enabled}
     * @return the statement that covers this line, if the statement ran and one of the names may have made it skip the
     *     operands on this line; otherwise empty
     */
    Optional<Condition> shortCircuit(SourceFunction function, int line, Set<String> names) {
        List<Unit> units = function.units();
        // The first unit is the signature, and the last is the closing brace.
        for (int i = 1; i + 1 < units.size(); i++) {
            Unit unit = units.get(i);
            boolean reached = unit.overlaps(line, line) && mayHaveRun(function, unit);
            if (reached && firstSkippableLine(function, unit, names) <= line && !allOperandsRan(function, i)) {
                return Optional.of(toCondition(function, unit));
            }
        }
        return Optional.empty();
    }

    /**
     * Whether a unit ran. A condition that begins with an inlined call may have no instruction of its own, and is
     * assumed to have run if its function was entered.
     */
    private boolean mayHaveRun(SourceFunction function, Unit unit) {
        Set<Integer> instructions = table.instructions(function.path(), unit.first(), unit.last());
        return instructions.isEmpty()
                ? entered(function)
                : instructions.stream().anyMatch(executed::get);
    }

    /**
     * Returns the first line of a unit whose operands one of the names can cause to be skipped. Returns {@link
     * Integer#MAX_VALUE} if there is no such line.
     *
     * <p>For the name {@code enabled} and the unit {@code if (enabled && f())}, this is the line of {@code f}.
     */
    private int firstSkippableLine(SourceFunction function, Unit unit, Set<String> names) {
        if (Collections.disjoint(names, unit.names())) {
            return Integer.MAX_VALUE;
        }
        // Among the tokens on the lines of the unit, go to the first of the names, then to the next &&, || or ?, and
        // take the token after that operator. A set of names writes a field of a struct with a leading dot.
        return tree.file(function.path()).tokens().stream()
                .filter(token -> unit.overlaps(token.line(), token.line()))
                .dropWhile(token -> !names.contains(token.text()) && !names.contains("." + token.text()))
                .dropWhile(token -> !token.text().matches("&&|\\|\\||\\?"))
                .skip(1)
                .mapToInt(Token::line)
                .findFirst()
                .orElse(Integer.MAX_VALUE);
    }

    /**
     * Whether every operand of the condition at an index is known to have been evaluated. That is so if the condition
     * has no {@code ||} or {@code ?}, and its body ran.
     */
    private boolean allOperandsRan(SourceFunction function, int index) {
        Unit control = function.units().get(index);
        if (!control.is(Kind.CONTROL) || !Collections.disjoint(control.words(), List.of("||", "?"))) {
            return false;
        }
        Stream<Unit> body = function.units().stream().skip(index + 1).takeWhile(unit -> unit.depth() > control.depth());
        // A statement on the same line as the condition proves nothing, since the two share that line's instructions.
        return body.anyMatch(unit -> unit.first() > control.last() && ran(function.path(), unit.first(), unit.last()));
    }

    /**
     * Walks back from the unit at an index to the nearest condition that ran and that can bypass the unit. Such a
     * condition either encloses the unit, or comes before it and jumps away, as {@code if (err) return;} does.
     *
     * @param followedLabels the goto labels whose jumps the search has followed already, so that it does not loop
     */
    private Optional<Condition> searchBackwards(SourceFunction function, int index, Set<String> followedLabels) {
        List<Unit> units = function.units();
        // The depth of the block that the walk is in. It falls as the walk leaves blocks.
        int depth = units.get(index).depth();
        // Whether the walk is passing an earlier branch of the same "if" or "switch". Execution does not go through
        // that branch on its way to the unit, so its labels and jumps are ignored.
        boolean inEarlierBranch = false;
        for (int i = index; i > 0; i--) {
            Unit unit = units.get(i);
            String firstWord = unit.words().get(0);
            boolean isEnclosingCase = unit.is(Kind.LABEL) && unit.depth() <= depth && firstWord.matches("case|default");
            if (isEnclosingCase) {
                // The code above this label belongs to other cases of the switch.
                inEarlierBranch = true;
            } else if (unit.is(Kind.LABEL) && !inEarlierBranch && followedLabels.add(firstWord)) {
                // A goto may lead here, so the condition that guards that goto is a candidate.
                Optional<Condition> jump = beforeJumps(function, firstWord, followedLabels);
                if (jump.isPresent()) {
                    return jump;
                }
            } else if (unit.is(Kind.CONTROL) && i < index) {
                // This is the head of a branch or loop, other than the unit at which the walk began.
                boolean encloses = unit.depth() < depth;
                if (firstWord.equals("else")) {
                    // An "else" tests nothing, so the walk goes on to its "if". If the unit is inside this "else", the
                    // depth is set to that of the "else" body. The "if" is then one level less deep, and encloses.
                    if (encloses) {
                        inEarlierBranch = true;
                        depth = unit.depth() + 1;
                    }
                    continue;
                }
                boolean canBypass = encloses || (!inEarlierBranch && jumpsAway(units, i, depth));
                // The body of a "do" loop always runs.
                if (canBypass && !firstWord.equals("do") && ran(function.path(), unit.first(), unit.last())) {
                    return Optional.of(toCondition(function, unit));
                }
                if (encloses) {
                    // The walk has reached the head of the "if" or "switch", and so has left its branches.
                    inEarlierBranch = false;
                }
                depth = Math.min(depth, unit.depth());
            }
        }
        return Optional.empty();
    }

    /** Searches back from each {@code goto} to a label, and returns the first condition that is found. */
    private Optional<Condition> beforeJumps(SourceFunction function, String label, Set<String> followedLabels) {
        List<Unit> units = function.units();
        for (int i = 0; i < units.size(); i++) {
            if (units.get(i).words().equals(List.of("goto", label, ";"))) {
                Optional<Condition> condition = searchBackwards(function, i, followedLabels);
                if (condition.isPresent()) {
                    return condition;
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Whether a branch has a jump that skips the code after the branch, as in {@code if (err) return;}. {@code control}
     * is the index of the branch's head, and {@code depth} is the depth of that later code.
     *
     * <p>If the branch is at the same depth as the later code, any jump counts. If the branch is deeper, a {@code
     * break} or {@code continue} may only leave an inner loop, so only {@code return} and {@code goto} count.
     */
    private static boolean jumpsAway(List<Unit> units, int control, int depth) {
        int branchDepth = units.get(control).depth();
        // Look at the branch's body, and there only at the jumps that no further branch encloses.
        return units.subList(control + 1, units.size()).stream()
                .takeWhile(unit -> unit.depth() > branchDepth)
                .filter(unit -> unit.depth() == branchDepth + 1 && unit.jumps())
                .anyMatch(jump -> branchDepth == depth || jump.words().get(0).matches("return|goto"));
    }

    /** The last condition that ran on the way to a call of a function that was never entered. */
    private Optional<Condition> beforeCalls(SourceFunction callee) {
        String key = callee.path() + ":" + callee.name();
        if (conditionByCallee.containsKey(key) || callDepth == MAX_CALL_DEPTH) {
            return conditionByCallee.getOrDefault(key, Optional.empty());
        }
        // This placeholder ends the search in recursive functions.
        conditionByCallee.put(key, Optional.empty());
        callDepth++;
        Optional<Condition> found = searchCallers(callee);
        callDepth--;
        conditionByCallee.put(key, found);
        return found;
    }

    /** Does the search of {@link #beforeCalls}, without its cache. */
    private Optional<Condition> searchCallers(SourceFunction callee) {
        for (SourceFunction caller : callersOf(callee)) {
            for (Unit call : caller.body()) {
                if (!call.words().contains(callee.name())) {
                    continue;
                }
                // If the call is in a condition that ran, an earlier operand of that condition must have skipped the
                // call.
                if (call.is(Kind.CONTROL) && ran(caller.path(), call.first(), call.last())) {
                    return Optional.of(toCondition(caller, call));
                }
                Optional<Condition> earlier = before(caller, call.first());
                if (earlier.isPresent()) {
                    return earlier;
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the functions that name a callee. Callers that have run come first, since their conditions are the
     * nearest to the callee.
     */
    private List<SourceFunction> callersOf(SourceFunction callee) {
        // A local function, such as a static function in a C file, can be called only from its own file.
        List<SourceFile> files =
                callee.local() ? List.of(tree.file(callee.path())) : tree.mentioning(callee.name(), MAX_FILES);
        return files.stream()
                .flatMap(file -> file.functions().stream())
                .filter(caller -> caller.mentions(callee.name()))
                // False sorts before true, so the callers that were entered come first.
                .sorted(Comparator.comparing((SourceFunction caller) -> !entered(caller)))
                .toList();
    }

    /**
     * Describes a unit as a {@link Condition}. If it tests a variable that the function has assigned earlier, the names
     * in that assignment count as tested too. For example, after {@code on = enabled;} the test {@code if (on)} also
     * tests {@code enabled}.
     */
    private Condition toCondition(SourceFunction function, Unit control) {
        Set<String> names = new HashSet<>(control.names());
        for (Unit unit : function.body()) {
            int equalsSign = unit.words().indexOf("=");
            boolean isEarlierAssignment = equalsSign > 0 && unit.last() < control.first();
            if (isEarlierAssignment && control.names().contains(unit.words().get(equalsSign - 1))) {
                names.addAll(unit.names());
            }
        }
        return new Condition(function.path(), control.first(), textOf(function.path(), control), names);
    }

    /** Returns the source text of a condition, joined into one line, without comments and outer braces. */
    private String textOf(String path, Unit control) {
        String joinedLines = Lexer.blank(tree.text(path), Lexer.Kind.COMMENT)
                .lines()
                .skip(control.first() - 1)
                .limit(control.last() - control.first() + 1)
                .collect(Collectors.joining(" "));
        String withoutOuterBraces = joinedLines.replaceAll("^[\\s}]+|[\\s{]+$", "");
        return withoutOuterBraces.replaceAll("\\s+", " ");
    }

    /** Whether any instruction of the lines {@code first} to {@code last} ran. */
    private boolean ran(String path, int first, int last) {
        return table.instructions(path, first, last).stream().anyMatch(executed::get);
    }
}
