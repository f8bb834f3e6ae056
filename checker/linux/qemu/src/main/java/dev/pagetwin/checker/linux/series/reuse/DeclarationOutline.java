package dev.pagetwin.checker.linux.series.reuse;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Tells whether a top-level C declaration is <em>removable</em>: without effect on the object file unless other code
 * names it. If a patch changes only removable declarations that nothing names, the old object file can be reused.
 *
 * <p>The answer comes from the declaration's <em>outline</em>, which a {@link DeclarationBuilder} collects. The outline
 * is the tokens outside all brackets and attributes. Of each pair of brackets, only the opening bracket is kept. Only
 * three shapes are removable:
 *
 * <pre>
 * source                                    outline
 * static inline int f(int x) { ... }        static inline int f ( {
 * int *g(void);                             int * g ( ;
 * extern int v[4];                          extern int v [ ;
 * </pre>
 *
 * <p>Every other declaration is taken to affect the object. That is the safe answer: at worst, the object is compiled
 * again.
 */
final class DeclarationOutline {
    /** The outline of a prototype or a function definition, such as <code>int * g ( ;</code>. Group 1 is the name. */
    private static final Pattern FUNCTION = Pattern.compile("[\\w* ]+ (\\w+) \\( [;{]");
    /** The outline of an extern variable or array, such as {@code extern int v [ ;}. Group 1 is the name. */
    private static final Pattern EXTERN_VARIABLE = Pattern.compile("extern [\\w* ]+ (\\w+) (?:\\[ )?;");

    private static final Set<String> INLINE = Set.of("inline", "__inline", "__inline__");

    /** The keywords that precede a <em>tag</em>, which is C's term for the name {@code page} in {@code struct page}. */
    private static final Set<String> TAG_KEYWORDS = Set.of("struct", "union", "enum");

    /** The library functions that gcc may call although the source does not name them, so they are never removable. */
    private static final Pattern IMPLICITLY_CALLED =
            Pattern.compile("mem(cpy|pcpy|move|set|cmp|chr)|st[rp]n?cpy|str(len|chr|cmp)|__stack_chk_\\w+");

    private final List<String> tokens = new ArrayList<>();

    void add(String token) {
        tokens.add(token);
    }

    /** Whether the outline ends like <code>struct page {</code>. */
    boolean endsWithTagAndBrace() {
        return TAG_KEYWORDS.contains(fromEnd(3));
    }

    /** The name {@code page} in an outline that ends like <code>struct page {</code>. */
    String tagBeforeBrace() {
        return fromEnd(2);
    }

    /** Whether the outline ends in a parameter list and a body. With an "=", the brace would start an initial value. */
    boolean isFunctionDefinition() {
        return fromEnd(1).equals("{") && fromEnd(2).equals("(") && !tokens.contains("=");
    }

    /** The name {@code f} in the outline of a function definition, which ends like <code>f ( {</code>. */
    String functionName() {
        return fromEnd(3);
    }

    /** Whether the outline defines a struct, union or enum: it has a body, but no parameters and no initial value. */
    boolean isTypeDefinition() {
        return tokens.contains("{") && !tokens.contains("(") && !tokens.contains("=");
    }

    /** Returns the declared name if the declaration is removable, and otherwise an empty string. */
    String nameIfRemovable() {
        boolean hasBody = tokens.contains("{");
        boolean isStaticInline = tokens.contains("static") && tokens.stream().anyMatch(INLINE::contains);
        if (tokens.contains("typedef") || (hasBody && !isStaticInline)) {
            return "";
        }
        boolean hasParentheses = tokens.contains("(");
        // The variable "struct s (*p);" has the outline "struct s ( ;", which looks like a prototype of a function s.
        // But a function's name cannot directly follow "struct". The word before the name is the fourth from the end.
        String wordBeforeName = fromEnd(4);
        if (hasParentheses && TAG_KEYWORDS.contains(wordBeforeName)) {
            return "";
        }
        Matcher shape = (hasParentheses ? FUNCTION : EXTERN_VARIABLE).matcher(String.join(" ", tokens));
        String name = shape.matches() ? String.valueOf(shape.group(1)) : "";
        return IMPLICITLY_CALLED.matcher(name).matches() ? "" : name;
    }

    /**
     * Returns each word of the outline that follows "struct", "union" or "enum". In C, merely mentioning such a tag at
     * the top level declares it for the rest of the file.
     */
    List<String> tagsNamedAtTopLevel() {
        return IntStream.range(1, tokens.size())
                .filter(i -> TAG_KEYWORDS.contains(tokens.get(i - 1)))
                .mapToObj(tokens::get)
                .toList();
    }

    /** Returns a token of the outline, where 1 is the last; an empty string if the outline is too short. */
    private String fromEnd(int distance) {
        return distance <= tokens.size() ? tokens.get(tokens.size() - distance) : "";
    }
}
