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

/** Finds where a run turned away from code that it never reached: in the same function, or else in a caller. */
final class LastConditions {
    private static final int MAX_FILES = 10;
    private static final int MAX_CALL_DEPTH = 6;

    private final PatchedTree tree;
    private final LineTable table;
    private final BitSet executed;
    private final Map<String, Optional<Condition>> beforeCalls = new HashMap<>();
    private int callDepth;

    LastConditions(PatchedTree tree, LineTable table, BitSet executed) {
        this.tree = tree;
        this.table = table;
        this.executed = executed;
    }

    boolean entered(SourceFunction function) {
        return ran(function.path(), function.first(), function.last());
    }

    /** The last condition that ran on the way to a line that did not. */
    Optional<Condition> before(SourceFunction function, int line) {
        List<Unit> units = function.units();
        int index = IntStream.range(0, units.size())
                .filter(i -> units.get(i).last() >= line && !units.get(i).is(Kind.CLOSE))
                .findFirst()
                .orElse(units.size() - 1);
        return entered(function) ? within(function, index, new HashSet<>()) : beforeCalls(function);
    }

    /**
     * The statement on this line, if it tests one of these names and may then have skipped the rest of the line. The
     * line table does not tell operands apart.
     */
    Optional<Condition> shortCircuit(SourceFunction function, int line, Set<String> names) {
        List<Unit> units = function.units();
        for (int i = 1; i + 1 < units.size(); i++) {
            Unit unit = units.get(i);
            if (unit.overlaps(line, line)
                    && mayHaveRun(function, unit)
                    && firstSkippable(function, unit, names) <= line
                    && !allHeld(function, i)) {
                return Optional.of(condition(function, unit));
            }
        }
        return Optional.empty();
    }

    /** A condition that begins with an inlined call may have no instruction of its own. */
    private boolean mayHaveRun(SourceFunction function, Unit unit) {
        Set<Integer> own = table.instructions(function.path(), unit.first(), unit.last());
        return own.isEmpty() ? entered(function) : own.stream().anyMatch(executed::get);
    }

    /** The line of the first operand that is evaluated only for some values of one of the names. */
    private int firstSkippable(SourceFunction function, Unit unit, Set<String> names) {
        if (Collections.disjoint(names, unit.names())) {
            return Integer.MAX_VALUE;
        }
        return tree.file(function.path()).tokens().stream()
                .filter(token -> unit.overlaps(token.line(), token.line()))
                .dropWhile(token -> !names.contains(token.text()) && !names.contains("." + token.text()))
                .dropWhile(token -> !token.text().matches("&&|\\|\\||\\?"))
                .skip(1)
                .mapToInt(Token::line)
                .findFirst()
                .orElse(Integer.MAX_VALUE);
    }

    /** Whether the body of a condition without alternatives ran, which shows that every operand did. */
    private boolean allHeld(SourceFunction function, int index) {
        Unit control = function.units().get(index);
        return control.is(Kind.CONTROL)
                && Collections.disjoint(control.words(), List.of("||", "?"))
                && function.units().stream()
                        .skip(index + 1)
                        .takeWhile(unit -> unit.depth() > control.depth())
                        .anyMatch(unit ->
                                unit.first() > control.last() && ran(function.path(), unit.first(), unit.last()));
    }

    /**
     * Walks back from a unit to the nearest condition that ran and that can bypass the unit.
     *
     * @param labels the labels whose jumps were followed already
     */
    private Optional<Condition> within(SourceFunction function, int index, Set<String> labels) {
        List<Unit> units = function.units();
        int depth = units.get(index).depth();
        // Earlier arms of the same "if" or "switch" are not on the way.
        boolean otherArm = false;
        for (int i = index; i > 0; i--) {
            Unit unit = units.get(i);
            String word = unit.words().get(0);
            if (unit.is(Kind.LABEL) && unit.depth() <= depth && word.matches("case|default")) {
                otherArm = true;
            } else if (unit.is(Kind.LABEL) && !otherArm && labels.add(word)) {
                Optional<Condition> jump = beforeJumps(function, word, labels);
                if (jump.isPresent()) {
                    return jump;
                }
            } else if (unit.is(Kind.CONTROL) && i < index) {
                boolean encloses = unit.depth() < depth;
                if (word.equals("else")) {
                    // The "if" of this "else" is at the same depth, and has yet to be met.

                    if (encloses) {
                        otherArm = true;
                        depth = unit.depth() + 1;
                    }
                    continue;
                }
                boolean canBypass = encloses || !otherArm && leaves(units, i, depth);
                if (canBypass && !word.equals("do") && ran(function.path(), unit.first(), unit.last())) {
                    return Optional.of(condition(function, unit));
                }
                otherArm &= !encloses;
                depth = Math.min(depth, unit.depth());
            }
        }
        return Optional.empty();
    }

    private Optional<Condition> beforeJumps(SourceFunction function, String label, Set<String> labels) {
        List<Unit> units = function.units();
        for (int i = 0; i < units.size(); i++) {
            if (units.get(i).words().equals(List.of("goto", label, ";"))) {
                Optional<Condition> condition = within(function, i, labels);
                if (condition.isPresent()) {
                    return condition;
                }
            }
        }
        return Optional.empty();
    }

    /** Whether the body of a branch jumps past the code that follows it at this depth. */
    private static boolean leaves(List<Unit> units, int control, int depth) {
        int own = units.get(control).depth();
        return units.subList(control + 1, units.size()).stream()
                .takeWhile(unit -> unit.depth() > own)
                .filter(unit -> unit.depth() == own + 1 && unit.jumps())
                .anyMatch(jump -> own == depth || jump.words().get(0).matches("return|goto"));
    }

    /** The last condition that ran on the way to a call of a function that was never entered. */
    private Optional<Condition> beforeCalls(SourceFunction callee) {
        String key = callee.path() + ":" + callee.name();
        if (beforeCalls.containsKey(key) || callDepth == MAX_CALL_DEPTH) {
            return beforeCalls.getOrDefault(key, Optional.empty());
        }
        beforeCalls.put(key, Optional.empty());
        callDepth++;
        Optional<Condition> found = searchCallers(callee);
        callDepth--;
        beforeCalls.put(key, found);
        return found;
    }

    private Optional<Condition> searchCallers(SourceFunction callee) {
        for (SourceFunction caller : callersOf(callee)) {
            for (Unit call : caller.body()) {
                if (!call.words().contains(callee.name())) {
                    continue;
                }
                // The left side of "&&" may have decided.
                if (call.is(Kind.CONTROL) && ran(caller.path(), call.first(), call.last())) {
                    return Optional.of(condition(caller, call));
                }
                Optional<Condition> earlier = before(caller, call.first());
                if (earlier.isPresent()) {
                    return earlier;
                }
            }
        }
        return Optional.empty();
    }

    /** The callers that ran come first, since they are nearer than any condition above one that did not. */
    private List<SourceFunction> callersOf(SourceFunction callee) {
        List<SourceFile> files =
                callee.local() ? List.of(tree.file(callee.path())) : tree.mentioning(callee.name(), MAX_FILES);
        return files.stream()
                .flatMap(file -> file.functions().stream())
                .filter(caller -> caller.mentions(callee.name()))
                .sorted(Comparator.comparing((SourceFunction caller) -> !entered(caller)))
                .toList();
    }

    private Condition condition(SourceFunction function, Unit control) {
        Set<String> names = new HashSet<>(control.names());
        for (Unit unit : function.body()) {
            int assigns = unit.words().indexOf("=");
            if (assigns > 0
                    && unit.last() < control.first()
                    && control.names().contains(unit.words().get(assigns - 1))) {
                names.addAll(unit.names());
            }
        }
        return new Condition(function.path(), control.first(), textOf(function.path(), control), names);
    }

    /** The source of a condition on one line, without comments and braces. */
    private String textOf(String path, Unit control) {
        return Lexer.blank(tree.text(path), Lexer.Kind.COMMENT)
                .lines()
                .skip(control.first() - 1)
                .limit(control.last() - control.first() + 1)
                .collect(Collectors.joining(" "))
                .replaceAll("^[\\s}]+|[\\s{]+$", "")
                .replaceAll("\\s+", " ");
    }

    private boolean ran(String path, int first, int last) {
        return table.instructions(path, first, last).stream().anyMatch(executed::get);
    }
}
