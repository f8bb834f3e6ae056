package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * A sequence of statements in a C function that execute together. For coverage, {@link ProbeTable} inserts one call at
 * the start of each block, to record that the block ran.
 *
 * <p>A block consists of {@link Unit}s. A unit is one piece of parsed source, such as a statement, a brace, or the
 * header of a branch or loop. A block begins at the start of the function, after such a header or a label, or where a
 * branch or loop has ended. For example, <code>a(); if (x) { b(); } c();</code> has three blocks:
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
    /** Splits a function into blocks. The first block is its entry, which may be empty. */
    static List<BasicBlock> of(SourceFunction function) {
        List<Unit> body = function.body();
        List<BasicBlock> blocks = new ArrayList<>();
        Unit openingBrace = body.get(0);
        blocks.add(new BasicBlock(
                openingBrace, /* guard= */ List.of(), /* isBracelessBody= */ false, new ArrayList<>()));
        // The nesting depths of the open do loops. The "while" that ends such a loop begins no block.
        Deque<Integer> depthsOfDo = new ArrayDeque<>();
        // The guard of the next block.
        List<String> guard = List.of();
        // Whether the next statement continues the last block.
        boolean inSameBlock = true;
        // Whether the previous unit is the header of a branch or loop, and so not an opening brace.
        boolean isBracelessBody = false;
        for (int i = 1; i < body.size(); i++) {
            Unit unit = body.get(i);
            String keyword = unit.words().get(0);
            boolean endsDo = false;
            if (keyword.equals("while")) {
                endsDo = depthsOfDo.remove(unit.depth()); // true if a do loop was open at this depth
            }
            if (keyword.equals("do")) {
                depthsOfDo.push(unit.depth());
            }
            boolean belongsToBlock = isCode(unit) && !keyword.equals("else") && !endsDo;
            if (belongsToBlock) {
                if (!inSameBlock) {
                    blocks.add(new BasicBlock(body.get(i - 1), guard, isBracelessBody, new ArrayList<>()));
                }
                blocks.get(blocks.size() - 1).units().add(unit);
                guard = List.of();
                inSameBlock = !isBracelessBody; // a body without braces ends after one statement
            }
            // CONTROL is the header of a branch or loop, CLOSE is a closing brace, and CONDITIONAL is #if or the like.
            if (unit.is(Kind.CONTROL, Kind.LABEL)) {
                guard = unit.words();
            }
            if (unit.is(Kind.CONTROL, Kind.LABEL, Kind.CLOSE, Kind.CONDITIONAL)) {
                inSameBlock = false;
            }
            // A preprocessor line between an "if" and its body does not separate the two.
            if (!keyword.equals("#")) {
                isBracelessBody = unit.is(Kind.CONTROL);
            }
        }
        return blocks;
    }

    /** Returns the block that leads to block {@code index}: the nearest earlier block with the same or less nesting. */
    static BasicBlock leadingTo(List<BasicBlock> blocks, int index) {
        int earlier = index - 1;
        while (earlier > 0 && blocks.get(earlier).depth() > blocks.get(index).depth()) {
            earlier--;
        }
        return blocks.get(earlier);
    }

    private int depth() {
        return units.isEmpty() ? 0 : units.get(0).depth();
    }

    /** Whether the unit does something at run time. A brace or a declaration without a value does not. */
    private static boolean isCode(Unit unit) {
        if (unit.is(Kind.CONTROL)) {
            return true;
        }
        return unit.is(Kind.STATEMENT) && !unit.isStructural() && !unit.doesNothing();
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

    /** Whether the block runs only together with a {@code WARN} or a {@code BUG}. A passing test never reaches it. */
    boolean followsAssertion() {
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
        int first = units.get(0).first();
        int last = units.get(units.size() - 1).last();
        return first == last ? String.valueOf(first) : first + "-" + last;
    }
}
