package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Splits a C function into {@link BasicBlock}s. A header such as {@code if (x)} ends its block, and guards the next.
 */
final class BlockSplitter {
    private final List<BasicBlock> blocks = new ArrayList<>();

    private boolean blockHasEnded;

    private List<String> nextGuard = List.of();

    /** A statement right after a header such as {@code if (x)} is a body without braces. */
    private boolean isRightAfterHeader;

    private final Deque<Integer> depthsOfOpenDoLoops = new ArrayDeque<>();

    private BlockSplitter() {}

    /** The first block is its entry, which may be empty. */
    static List<BasicBlock> split(SourceFunction function) {
        List<Unit> body = function.body();
        BlockSplitter splitter = new BlockSplitter();
        splitter.startBlockAfter(body.get(0));
        for (int i = 1; i < body.size(); i++) {
            splitter.read(body.get(i), /* previous= */ body.get(i - 1));
        }
        return splitter.blocks;
    }

    private void read(Unit unit, Unit previous) {
        String firstToken = unit.words().get(0);
        if (firstToken.equals("do")) {
            depthsOfOpenDoLoops.push(unit.depth());
        }
        if (firstToken.equals("while") && depthsOfOpenDoLoops.contains(unit.depth())) {
            // The "while" that ends a do loop belongs to no block.
            depthsOfOpenDoLoops.remove(unit.depth());
        } else if (isCode(unit) && !firstToken.equals("else")) {
            addToBlock(unit, previous);
        }

        boolean isHeader = unit.is(Kind.CONTROL);
        if (isHeader || unit.is(Kind.LABEL)) {
            nextGuard = unit.words();
            blockHasEnded = true;
        } else if (unit.is(Kind.CLOSE, Kind.IF_DIRECTIVE)) {
            blockHasEnded = true;
        }
        // A preprocessor line between an "if" and its body does not separate the two.
        if (!firstToken.equals("#")) {
            isRightAfterHeader = isHeader;
        }
    }

    private static boolean isCode(Unit unit) {
        return unit.is(Kind.CONTROL) || (unit.is(Kind.STATEMENT) && !unit.isStructural() && !unit.doesNothing());
    }

    private void addToBlock(Unit unit, Unit previous) {
        if (blockHasEnded) {
            startBlockAfter(previous);
        }
        blocks.getLast().units().add(unit);
        nextGuard = List.of();
        blockHasEnded = isRightAfterHeader; // a body without braces ends after one statement
    }

    private void startBlockAfter(Unit previous) {
        blocks.add(new BasicBlock(previous, nextGuard, /* isBracelessBody= */ isRightAfterHeader, new ArrayList<>()));
    }
}
