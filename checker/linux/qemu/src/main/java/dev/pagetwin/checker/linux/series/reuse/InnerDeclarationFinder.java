package dev.pagetwin.checker.linux.series.reuse;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Looks among the tokens of a C function for a statement that declares an external name, such as {@code extern int v;}
 * or {@code int f(void);}. gcc applies such a declaration to the whole file, even if the function around it is never
 * used. So the {@link DeclarationBuilder} must assume that this function affects the object file.
 */
final class InnerDeclarationFinder {
    /**
     * The keywords that cannot be part of a prototype. They tell a call, such as {@code return f(}, from a prototype,
     * such as {@code int f(}.
     */
    private static final Set<String> NOT_IN_PROTOTYPE = Set.of(
            "return else do case sizeof typeof __typeof __typeof__ __typeof_unqual__ asm __asm __asm__".split(" "));

    /**
     * The words and stars with which the current statement in a block begins, such as {@code extern int * f}. Any other
     * token sets this to null, until the next statement begins.
     */
    private @Nullable List<String> statementStart;

    private boolean found;

    /** Whether the tokens so far contain such a statement. */
    boolean hasFoundExternOrPrototype() {
        return found;
    }

    /** Takes the next token. The caller leaves out the tokens of attributes. */
    void add(String token) {
        List<String> leadingWords = statementStart;
        if (leadingWords != null) {
            boolean isWord = Character.isJavaIdentifierStart(token.charAt(0));
            boolean isPointerStar = token.equals("*") && !leadingWords.isEmpty();
            if (isWord || isPointerStar) {
                leadingWords.add(token);
                return;
            }
            // This token ends the leading words, so they can now be judged.
            found |= declaresExternalName(leadingWords, token);
        }
        // A new statement begins after a brace or a semicolon.
        boolean statementFollows = "{};".contains(token);
        statementStart = statementFollows ? new ArrayList<>() : null;
    }

    /** Whether a statement that begins with these words and this next token is a prototype or an extern variable. */
    private static boolean declaresExternalName(List<String> leadingWords, String nextToken) {
        // A declaration has at least a type and a name.
        if (leadingWords.size() < 2) {
            return false;
        }
        // A name made with __COUNTER__ is unique, so no other code can refer to it.
        String name = leadingWords.getLast();
        if (name.contains(Preprocessed.COUNTER)) {
            return false;
        }
        boolean isPrototype = nextToken.equals("(") && Collections.disjoint(leadingWords, NOT_IN_PROTOTYPE);
        return isPrototype || leadingWords.contains("extern");
    }
}
