package dev.pagetwin.checker.linux.series.reuse;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Tells whether a top-level declaration is <em>removable</em>: without effect on the object unless other code names it.
 *
 * <p>Its <em>outline</em> is its tokens outside all brackets and attributes, with the opening brackets. Only three
 * shapes are removable:
 *
 * <pre>
 * source                                    outline
 * static inline int f(int x) { ... }        static inline int f ( {
 * int *g(void);                             int * g ( ;
 * extern int v[4];                          extern int v [ ;
 * </pre>
 *
 * <p>Any other is taken to affect the object, which is safe: at worst, the object is compiled again.
 */
final class DeclarationOutline {
    private static final Pattern FUNCTION = Pattern.compile("[\\w* ]+ (\\w+) \\( [;{]");
    private static final Pattern EXTERN_VARIABLE = Pattern.compile("extern [\\w* ]+ (\\w+) (?:\\[ )?;");

    private static final Set<String> INLINE = Set.of("inline", "__inline", "__inline__");

    private static final Set<String> TAG_KEYWORDS = Set.of("struct", "union", "enum");

    /** The library functions that gcc may call although the source does not name them, so they are never removable. */
    private static final Pattern IMPLICITLY_CALLED =
            Pattern.compile("mem(cpy|pcpy|move|set|cmp|chr)|st[rp]n?cpy|str(len|chr|cmp)|__stack_chk_\\w+");

    private final List<String> tokens = new ArrayList<>();

    void add(String token) {
        tokens.add(token);
    }

    boolean endsWithTagAndBrace() {
        return TAG_KEYWORDS.contains(fromEnd(3));
    }

    String tagBeforeBrace() {
        return fromEnd(2);
    }

    /** With an "=", the brace would start an initial value. */
    boolean isFunctionDefinition() {
        return fromEnd(1).equals("{") && fromEnd(2).equals("(") && !tokens.contains("=");
    }

    String functionName() {
        return fromEnd(3);
    }

    boolean isTypeDefinition() {
        return tokens.contains("{") && !tokens.contains("(") && !tokens.contains("=");
    }

    String nameIfRemovable() {
        boolean hasBody = tokens.contains("{");
        boolean isStaticInline = tokens.contains("static") && tokens.stream().anyMatch(INLINE::contains);
        if (tokens.contains("typedef") || (hasBody && !isStaticInline)) {
            return "";
        }
        boolean hasParentheses = tokens.contains("(");
        // The variable "struct s (*p);" has the outline "struct s ( ;", like a prototype. But no function's name
        // follows "struct".
        String wordBeforeName = fromEnd(4);
        if (hasParentheses && TAG_KEYWORDS.contains(wordBeforeName)) {
            return "";
        }
        Matcher shape = (hasParentheses ? FUNCTION : EXTERN_VARIABLE).matcher(String.join(" ", tokens));
        String name = shape.matches() ? String.valueOf(shape.group(1)) : "";
        return IMPLICITLY_CALLED.matcher(name).matches() ? "" : name;
    }

    /** In C, merely mentioning a tag at the top level declares it for the rest of the file. */
    List<String> tagsNamedAtTopLevel() {
        return IntStream.range(1, tokens.size())
                .filter(i -> TAG_KEYWORDS.contains(tokens.get(i - 1)))
                .mapToObj(tokens::get)
                .toList();
    }

    /** 1 is the last token. Empty if the outline is too short. */
    private String fromEnd(int distance) {
        return distance <= tokens.size() ? tokens.get(tokens.size() - distance) : "";
    }
}
