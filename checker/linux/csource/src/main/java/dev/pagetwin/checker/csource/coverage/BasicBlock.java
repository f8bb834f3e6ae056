package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.ArrayList;
import java.util.List;

/**
 * A sequence of statements in a C function that execute together. For coverage, {@link ProbeTable} inserts one call at
 * the start of each block, to record that the block ran.
 *
 * <p>A block consists of {@link Unit}s. A unit is one piece of parsed source, such as a statement, a brace, or the
 * header of a branch or loop. For example, {@link BlockSplitter} splits <code>a(); if (x) { b(); } c();</code> into
 * three blocks:
 *
 * <ol>
 *   <li>{@code a(); if (x)}
 *   <li>{@code b();}, with the guard {@code if (x)}
 *   <li>{@code c();}, without a guard
 * </ol>
 *
 * @param precedingUnit the unit that precedes the block in the text
 * @param guard the tokens of the header or label that leads to the block; empty if there is none
 * @param isBracelessBody whether the block is the one statement of a branch or loop without braces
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

    /** The text to insert after {@link #precedingUnit}, so that the block begins with a call. */
    String textToInsert(String call) {
        // A body without braces must stay one statement. "if (call, 0) ; else BODY" is a single statement. It always
        // runs BODY, and it cannot capture the else of an outer branch.
        return isBracelessBody ? " if (" + call + ", 0) ; else " : " " + call + ";";
    }

    /** The tokens of the guard and of the statements, by which blocks are compared before and after a patch. */
    List<String> tokens() {
        List<String> words = new ArrayList<>(guard);
        units.forEach(unit -> words.addAll(unit.words()));
        return words;
    }

    /** Whether the block runs only together with a {@code WARN} or a {@code BUG}. No test is required to reach it. */
    boolean runsOnlyWithWarnOrBug() {
        boolean isGuardedByWarning = guard.stream().anyMatch(word -> word.matches("(VM_)?WARN(_\\w+)?"));
        return isGuardedByWarning || units.stream().anyMatch(unit -> isCrash(unit) || isUnconditionalWarning(unit));
    }

    private static boolean isCrash(Unit unit) {
        return unit.words().get(0).matches("BUG|BUILD_BUG|unreachable");
    }

    /** Whether the unit is a statement such as {@code WARN_ON(1)} or {@code BUG_ON(true)}. */
    private static boolean isUnconditionalWarning(Unit unit) {
        List<String> words = unit.words();
        return words.get(0).matches("(VM_)?(WARN|BUG)(_\\w+)?")
                && words.size() > 2
                && words.get(2).matches("1|true"); // word 1 is the "(", and word 2 is the argument
    }

    /** The lines of a block that is not empty, such as {@code 57} or {@code 57-59}. */
    String lineRange() {
        int first = units.getFirst().first();
        int last = units.getLast().last();
        return first == last ? String.valueOf(first) : first + "-" + last;
    }
}
