package dev.pagetwin.checker.linux.series.reuse;

/**
 * Counts the open brackets in C code, and knows whether a token is in an {@code __attribute__} or an {@code asm}
 * statement.
 */
final class BracketNesting {
    /** Greater than any real depth, so that {@code depth >= attributeDepth} is false. */
    private static final int OUTSIDE = Integer.MAX_VALUE;

    private int depth;
    private int attributeDepth = OUTSIDE;
    private int asmDepth = OUTSIDE;

    void beginAttribute() {
        // The minimum keeps the depth of the outer attribute if attributes are nested.
        attributeDepth = Math.min(attributeDepth, depth + 1);
    }

    void beginAsm() {
        asmDepth = depth + 1;
    }

    void openBracket() {
        depth++;
    }

    void closeBracket() {
        if (depth == attributeDepth) {
            attributeDepth = OUTSIDE;
        }
        if (depth == asmDepth) {
            asmDepth = OUTSIDE;
        }
        depth--;
    }

    boolean isAtTopLevel() {
        return depth == 0;
    }

    /** Includes its keyword and its outer parentheses. */
    boolean isAnywhereInAttribute() {
        return attributeDepth != OUTSIDE;
    }

    boolean isInAttributeArguments() {
        return depth >= attributeDepth;
    }

    boolean isDirectlyInAsm() {
        return depth == asmDepth;
    }
}
