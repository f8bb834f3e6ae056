package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import dev.pagetwin.checker.linux.series.coverage.source.ExecutedSource;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the lines that short-circuit evaluation may have skipped. In {@code if (enabled && f())}, the line table cannot
 * show whether {@code f()} ran, because both operands belong to one statement.
 */
record ShortCircuits(PatchedTree tree, ExecutedSource executed) {
    /** Returns a condition that ran, tests one of the names, and has a later operand on the line. */
    Optional<Condition> conditionThatMaySkip(SourceFunction function, int line, Set<String> names) {
        List<Unit> units = function.units();
        // The first unit is the signature, and the last is the closing brace.
        for (int i = 1; i + 1 < units.size(); i++) {
            Unit unit = units.get(i);
            if (!unit.overlaps(line, line) || !executed.mayHaveRun(function, unit)) {
                continue;
            }
            OptionalInt firstSkippable = firstSkippableLine(function, unit, names);
            boolean isLineSkippable = firstSkippable.isPresent() && firstSkippable.getAsInt() <= line;
            if (isLineSkippable && !allOperandsRan(function, i)) {
                return Optional.of(Condition.of(tree, function, unit));
            }
        }
        return Optional.empty();
    }

    private OptionalInt firstSkippableLine(SourceFunction function, Unit unit, Set<String> names) {
        if (Collections.disjoint(names, unit.names())) {
            return OptionalInt.empty();
        }
        return tree.patchedFile(function.path()).tokens().stream()
                .filter(token -> unit.overlaps(token.line(), token.line()))
                .dropWhile(token -> !isAmong(token, names))
                .dropWhile(token -> !Set.of("&&", "||", "?").contains(token.text()))
                .skip(1)
                .mapToInt(Token::line)
                .findFirst();
    }

    /** In a set of names, a field of a struct has a leading dot. */
    private static boolean isAmong(Token token, Set<String> names) {
        return names.contains(token.text()) || names.contains("." + token.text());
    }

    /** Known only if the condition has no {@code ||} or {@code ?}, and its body ran. */
    private boolean allOperandsRan(SourceFunction function, int index) {
        Unit head = function.units().get(index);
        boolean hasOrOrTernary = head.words().contains("||") || head.words().contains("?");
        if (!head.is(Kind.CONTROL) || hasOrOrTernary) {
            return false;
        }
        Stream<Unit> body = function.units().stream().skip(index + 1).takeWhile(unit -> unit.depth() > head.depth());
        // A statement on the same line as the condition proves nothing, since the two share that line's instructions.
        return body.anyMatch(
                unit -> unit.first() > head.last() && executed.anyLineRan(function.path(), unit.first(), unit.last()));
    }
}
