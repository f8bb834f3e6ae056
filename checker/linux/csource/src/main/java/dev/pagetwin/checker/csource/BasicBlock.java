package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Statements of a C function that run together: from its start, a branch, a label or the end of a branch, up to the
 * next of these.
 *
 * @param before the unit that precedes the block in the text
 * @param guard the words of the branch or label that leads to the block; empty if there is none
 * @param isBody whether the block is the one statement of a branch without braces
 */
record BasicBlock(Unit before, List<String> guard, boolean isBody, List<Unit> units) {
    /** The blocks of a function. The first is its entry, which may be empty. */
    static List<BasicBlock> of(SourceFunction function) {
        List<Unit> body = function.body();
        List<BasicBlock> blocks = new ArrayList<>();
        blocks.add(new BasicBlock(body.get(0), List.of(), /* isBody= */ false, new ArrayList<>()));
        Deque<Integer> depthsOfDo = new ArrayDeque<>();
        List<String> guard = List.of();
        boolean continues = true;
        boolean afterControl = false;
        for (int i = 1; i < body.size(); i++) {
            Unit unit = body.get(i);
            String keyword = unit.words().get(0);
            boolean endsDo = keyword.equals("while") && depthsOfDo.remove(unit.depth());
            if (keyword.equals("do")) {
                depthsOfDo.push(unit.depth());
            }
            if (isCode(unit) && !keyword.equals("else") && !endsDo) {
                if (!continues) {
                    blocks.add(new BasicBlock(body.get(i - 1), guard, afterControl, new ArrayList<>()));
                }
                blocks.get(blocks.size() - 1).units().add(unit);
                guard = List.of();
                continues = !afterControl;
            }
            if (unit.is(Kind.CONTROL, Kind.LABEL)) {
                guard = unit.words();
            }
            if (unit.is(Kind.CONTROL, Kind.LABEL, Kind.CLOSE, Kind.CONDITIONAL)) {
                continues = false;
            }
            if (!keyword.equals("#")) {
                afterControl = unit.is(Kind.CONTROL);
            }
        }
        return blocks;
    }

    /** The nearest earlier block that is not nested more deeply than the one at this index. */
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
        return unit.is(Kind.CONTROL) || unit.is(Kind.STATEMENT) && !unit.structural() && !unit.doesNothing();
    }

    /** The text to insert after {@link #before}, so that the block begins with a call. */
    String prefix(String call) {
        // This form is one statement with what follows, and takes no else of an outer branch.
        return isBody ? " if (" + call + ", 0) ; else " : " " + call + ";";
    }

    /** The block and its condition, whatever their layout. */
    List<String> words() {
        List<String> words = new ArrayList<>(guard);
        units.forEach(unit -> words.addAll(unit.words()));
        return words;
    }

    /** Whether the block runs only after a warning or a crash. No run that passes reaches such code. */
    boolean followsAssertion() {
        return guard.stream().anyMatch(word -> word.matches("(VM_)?WARN(_\\w+)?"))
                || units.stream()
                        .anyMatch(unit -> unit.words().get(0).matches("BUG|BUILD_BUG|unreachable")
                                || isUnconditionalWarning(unit));
    }

    private static boolean isUnconditionalWarning(Unit unit) {
        List<String> words = unit.words();
        return words.get(0).matches("(VM_)?(WARN|BUG)(_\\w+)?")
                && words.size() > 2
                && words.get(2).matches("1|true");
    }

    /** The lines of a block that is not empty, such as {@code 57} or {@code 57-59}. */
    String lines() {
        int first = units.get(0).first();
        int last = units.get(units.size() - 1).last();
        return first == last ? String.valueOf(first) : first + "-" + last;
    }
}
