package dev.pagetwin.checker.linux.common.csyntax;

import java.util.ArrayDeque;
import java.util.Deque;

/** The depth is 0 outside a function and 1 in its body. Each block, branch or loop adds 1, with or without braces. */
final class BlockNesting {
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

    void enterBlock(boolean isBodyOfBranchOrLoop) {
        if (!isBodyOfBranchOrLoop) {
            depth++;
        }
        openBlocks.push(depth);
    }

    int leaveBlock(Token closingBrace) {
        int depthInside = openBlocks.pop();
        // Both arms of an #ifdef may open the same block, so a closing brace in the first column ends the function.
        if (closingBrace.firstColumn()) {
            depthInside = 1;
            openBlocks.clear();
        }
        depth = openBlocks.isEmpty() ? 0 : openBlocks.element();
        return depthInside;
    }
}
