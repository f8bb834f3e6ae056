package dev.pagetwin.checker.linux.series.reuse;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Looks in a C function for a statement such as {@code extern int v;} or {@code int f(void);}. gcc applies it to the
 * whole file, even if the function is never used.
 */
final class InnerDeclarationFinder {
    /** The keywords that tell a call, such as {@code return f(}, from a prototype, such as {@code int f(}. */
    private static final Set<String> NOT_IN_PROTOTYPE = Set.of(
            "return else do case sizeof typeof __typeof __typeof__ __typeof_unqual__ asm __asm __asm__".split(" "));

    /** The statement's leading words and stars, such as {@code extern int * f}. Null after any other token. */
    private @Nullable List<String> statementStart;

    private boolean found;

    boolean hasFoundExternOrPrototype() {
        return found;
    }

    /** The caller leaves out the tokens of attributes. */
    void add(String token) {
        List<String> leadingWords = statementStart;
        if (leadingWords != null) {
            boolean isWord = Character.isJavaIdentifierStart(token.charAt(0));
            boolean isPointerStar = token.equals("*") && !leadingWords.isEmpty();
            if (isWord || isPointerStar) {
                leadingWords.add(token);
                return;
            }
            found |= declaresExternalName(leadingWords, token);
        }
        boolean statementFollows = "{};".contains(token);
        statementStart = statementFollows ? new ArrayList<>() : null;
    }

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
