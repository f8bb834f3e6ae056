package dev.pagetwin.checker.linux.series.reuse;

/**
 * Counts the open brackets of all kinds in C code, for a {@link DeclarationBuilder}. Also knows whether the current
 * token belongs to an {@code __attribute__((...))} or to an {@code asm(...)} statement.
 */
final class BracketNesting {
    /**
     * The value of {@link #attributeDepth} and {@link #asmDepth} outside those constructs. It is greater than any real
     * depth, so a test such as {@code depth >= attributeDepth} is then false.
     */
    private static final int OUTSIDE = Integer.MAX_VALUE;

    /** The number of open brackets of any kind. */
    private int depth;
    /** While an {@code __attribute__} is being read, the depth inside its outer parentheses; else {@link #OUTSIDE}. */
    private int attributeDepth = OUTSIDE;
    /** While an {@code asm} statement is being read, the depth inside its parentheses; else {@link #OUTSIDE}. */
    private int asmDepth = OUTSIDE;

    /** Notes the keyword {@code __attribute__}, whose parenthesis opens next. */
    void beginAttribute() {
        // The minimum keeps the depth of the outer attribute if attributes are nested.
        attributeDepth = Math.min(attributeDepth, depth + 1);
    }

    /** Notes the keyword {@code asm}, whose parenthesis opens next. */
    void beginAsm() {
        asmDepth = depth + 1;
    }

    void openBracket() {
        depth++;
    }

    /** Leaves one level of brackets, which may end an attribute or an asm statement. */
    void closeBracket() {
        if (depth == attributeDepth) {
            attributeDepth = OUTSIDE;
        }
        if (depth == asmDepth) {
            asmDepth = OUTSIDE;
        }
        depth--;
    }

    /** Whether no bracket is open. */
    boolean isAtTopLevel() {
        return depth == 0;
    }

    /** Whether an attribute has begun and not ended. This includes its keyword and its outer parentheses. */
    boolean isAnywhereInAttribute() {
        return attributeDepth != OUTSIDE;
    }

    /** Whether the current token is inside the parentheses of an attribute. */
    boolean isInAttributeArguments() {
        return depth >= attributeDepth;
    }

    /** Whether the current token is inside the parentheses of an {@code asm} statement, and in no deeper bracket. */
    boolean isDirectlyInAsm() {
        return depth == asmDepth;
    }
}
