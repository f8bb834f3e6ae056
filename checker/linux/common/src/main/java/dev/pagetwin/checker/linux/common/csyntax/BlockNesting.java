package dev.pagetwin.checker.linux.common.csyntax;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tracks how deeply {@link UnitParser} is nested in C code. The depth is 0 outside a function, and 1 in its body. Each
 * inner block, branch or loop adds 1, with or without braces. So in the body of a function, {@code b()} has depth 2
 * both in <code>if (a) b();</code> and in <code>if (a) { b(); }</code>.
 */
final class BlockNesting {
    /** The depth inside each open pair of braces, innermost first. */
    private final Deque<Integer> openBlocks = new ArrayDeque<>();

    private int depth;

    int depth() {
        return depth;
    }

    boolean isInFunction() {
        return depth > 0;
    }

    /** Call after a head such as {@code if (a)} or {@code else}. */
    void enterBranchOrLoop() {
        depth++;
    }

    /** Call after a semicolon, which ends the body of any branch or loop without braces. */
    void leaveBodiesWithoutBraces() {
        depth = openBlocks.element();
    }

    /** @param isBodyOfBranchOrLoop whether {@link #enterBranchOrLoop} has already raised the depth for this block */
    void enterBlock(boolean isBodyOfBranchOrLoop) {
        if (!isBodyOfBranchOrLoop) {
            depth++;
        }
        openBlocks.push(depth);
    }

    /** Leaves the block that a brace closes, and returns the depth inside that block. */
    int leaveBlock(Token closingBrace) {
        int depthInside = openBlocks.pop();
        // Counting braces is unreliable, because both arms of an #ifdef may open the same block. So a closing brace in
        // the first column of a line always ends the function.
        if (closingBrace.firstColumn()) {
            depthInside = 1;
            openBlocks.clear();
        }
        depth = openBlocks.isEmpty() ? 0 : openBlocks.element();
        return depthInside;
    }
}
