package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.ArrayList;
import java.util.List;

/**
 * Statements of a C function that execute together. {@code guard} has the tokens of the header or label that leads to
 * them, such as {@code if (x)}, and is empty if there is none.
 */
record BasicBlock(Unit precedingUnit, List<String> guard, boolean isBracelessBody, List<Unit> units) {
    /** Returns the block that leads to block {@code index}: the nearest earlier block with the same or less nesting. */
    static BasicBlock leadingTo(List<BasicBlock> blocks, int index) {
        int earlier = index - 1;
        while (earlier > 0 && blocks.get(earlier).depth() > blocks.get(index).depth()) {
            earlier--;
        }
        return blocks.get(earlier);
    }

    private int depth() {
        return units.isEmpty() ? 0 : units.getFirst().depth();
    }

    String textToInsert(String call) {
        // A body without braces must stay one statement. "if (call, 0) ; else BODY" is one, always runs BODY, and
        // cannot capture an outer else.
        return isBracelessBody ? " if (" + call + ", 0) ; else " : " " + call + ";";
    }

    /** The tokens of the guard and of the statements, by which blocks are compared before and after a patch. */
    List<String> tokens() {
        List<String> words = new ArrayList<>(guard);
        units.forEach(unit -> words.addAll(unit.words()));
        return words;
    }

    /** No test is required to reach such a block. */
    boolean runsOnlyWithWarnOrBug() {
        boolean isGuardedByWarning = guard.stream().anyMatch(word -> word.matches("(VM_)?WARN(_\\w+)?"));
        return isGuardedByWarning || units.stream().anyMatch(unit -> isCrash(unit) || isUnconditionalWarning(unit));
    }

    private static boolean isCrash(Unit unit) {
        return unit.words().get(0).matches("BUG|BUILD_BUG|unreachable");
    }

    private static boolean isUnconditionalWarning(Unit unit) {
        List<String> words = unit.words();
        return words.get(0).matches("(VM_)?(WARN|BUG)(_\\w+)?")
                && words.size() > 2
                && words.get(2).matches("1|true");
    }

    String lineRange() {
        int first = units.getFirst().first();
        int last = units.getLast().last();
        return first == last ? String.valueOf(first) : first + "-" + last;
    }
}
