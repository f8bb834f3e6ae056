package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * A run of statements in a C function that execute together. {@link ProbeTable} inserts one call at the start of
 * each block, to record that the block ran.
 *
 * <p>A block begins at the start of the function, after a branch or a label, or after the end of a branch. A
 * {@link Unit} is one piece of parsed source, such as a statement, the header of an {@code if}, or a closing brace.
 *
 * @param precedingUnit the unit that precedes the block in the text
 * @param guard the tokens of the branch or label that leads to the block; empty if there is none
 * @param isBracelessBody whether the block is the one statement of a branch without braces
 */
record BasicBlock(Unit precedingUnit, List<String> guard, boolean isBracelessBody, List<Unit> units) {
    /** Splits a function into blocks. The first block is its entry, which may be empty. */
    static List<BasicBlock> of(SourceFunction function) {
        List<Unit> body = function.body();
        List<BasicBlock> blocks = new ArrayList<>();
        blocks.add(new BasicBlock(body.get(0), List.of(), /* isBracelessBody= */ false, new ArrayList<>()));
        // The nesting depths of the open do loops. The "while" that ends such a loop begins no block.
        Deque<Integer> depthsOfDo = new ArrayDeque<>();
        List<String> guard = List.of();
        // Whether the next statement continues the last block.
        boolean inSameBlock = true;
        boolean followsControlHeader = false;
        for (int i = 1; i < body.size(); i++) {
            Unit unit = body.get(i);
            String keyword = unit.words().get(0);
            boolean endsDo = keyword.equals("while") && depthsOfDo.remove(unit.depth());
            if (keyword.equals("do")) {
                depthsOfDo.push(unit.depth());
            }
            boolean belongsToBlock = isCode(unit) && !keyword.equals("else") && !endsDo;
            if (belongsToBlock) {
                if (!inSameBlock) {
                    blocks.add(new BasicBlock(body.get(i - 1), guard, followsControlHeader, new ArrayList<>()));
                }
                blocks.get(blocks.size() - 1).units().add(unit);
                guard = List.of();
                inSameBlock = !followsControlHeader;
            }
            if (unit.is(Kind.CONTROL, Kind.LABEL)) {
                guard = unit.words();
            }
            if (unit.is(Kind.CONTROL, Kind.LABEL, Kind.CLOSE, Kind.CONDITIONAL)) {
                inSameBlock = false;
            }
            // A preprocessor line between an "if" and its body does not separate the two.
            if (!keyword.equals("#")) {
                followsControlHeader = unit.is(Kind.CONTROL);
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

    /** Whether the block runs only after a warning or a crash. A passing test never reaches the block. */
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
                && words.get(2).matches("1|true");
    }

    /** The lines of a block that is not empty, such as {@code 57} or {@code 57-59}. */
    String lineRange() {
        int first = units.get(0).first();
        int last = units.get(units.size() - 1).last();
        return first == last ? String.valueOf(first) : first + "-" + last;
    }
}
