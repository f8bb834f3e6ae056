package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A condition in the source that kept changed lines from running.
 *
 * @param text its source, on one line
 * @param names the variables, fields and functions that it tests, directly or through local variables
 */
public record Condition(String path, int line, String text, Set<String> names) {
    /** Follows earlier assignments: after {@code on = enabled;} the test {@code if (on)} also tests {@code enabled}. */
    static Condition of(PatchedTree tree, SourceFunction function, Unit control) {
        Set<String> names = new HashSet<>(control.names());
        for (Unit unit : function.body()) {
            int equalsSign = unit.words().indexOf("=");
            boolean isEarlierAssignment = equalsSign > 0 && unit.last() < control.first();
            if (isEarlierAssignment && control.names().contains(unit.words().get(equalsSign - 1))) {
                names.addAll(unit.names());
            }
        }
        return new Condition(function.path(), control.first(), textOf(tree, function.path(), control), names);
    }

    private static String textOf(PatchedTree tree, String path, Unit control) {
        String joinedLines = Lexer.blank(tree.text(path), Lexer.Kind.COMMENT)
                .lines()
                .skip(control.first() - 1)
                .limit(control.last() - control.first() + 1)
                .collect(Collectors.joining(" "));
        String withoutOuterBraces = joinedLines.replaceAll("^[\\s}]+|[\\s{]+$", "");
        return withoutOuterBraces.replaceAll("\\s+", " ");
    }

    boolean tests(Knob knob) {
        return !Collections.disjoint(knob.namesOfValue(), names);
    }

    @Override
    public String toString() {
        return path + ":" + line + ": " + text;
    }
}
