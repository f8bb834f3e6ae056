package dev.pagetwin.checker.linux.series.reuse;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds one {@link Declaration} from its tokens, by counting brackets and looking for a few patterns. It watches for
 * two things that would make reuse wrong: constructs that affect the object even if unused, such as
 * {@code __attribute__((used))}, and values of {@code __COUNTER__}, which the placeholder {@link Preprocessed#COUNTER}
 * hides.
 */
final class DeclarationBuilder {
    private static final Set<String> ASM = Set.of("asm", "__asm", "__asm__");

    /** The attributes with which even an unused declaration affects the object. */
    private static final Set<String> ATTRIBUTES_WITH_EFFECT = Set.of(
            "used retain alias weak weakref ifunc symver copy constructor destructor externally_visible".split(" "));

    /** How BUG and WARN put their line into the bug table: {@code 14472b - .; .short 123;}. */
    private static final Pattern BUG_LINE = Pattern.compile("(b - \\.; \\.short )(\\d{1,5});");

    private static final Pattern COUNTER_AS_VALUE = Pattern.compile("\\b(\\d\\w*)?" + Preprocessed.COUNTER);

    private final String file;

    private final int firstLine;
    private int lastLine;

    private final StringBuilder text = new StringBuilder();
    /** 0 until the top-level opening brace is read. */
    private int headLength;

    private final StringBuilder layout = new StringBuilder();

    private final Set<String> mentions = new HashSet<>();
    private final List<String> definedTags = new ArrayList<>();

    private final DeclarationOutline outline = new DeclarationOutline();

    private final BracketNesting nesting = new BracketNesting();
    /** Looks for a statement such as {@code extern int v;} in a function, which gcc applies to the whole file. */
    private final InnerDeclarationFinder innerDeclarations = new InnerDeclarationFinder();

    private boolean hasConstructWithEffect;
    private boolean usesCounter;

    DeclarationBuilder(String file, int line) {
        this.file = file;
        firstLine = line;
        lastLine = line;
    }

    void moveTo(String currentFile, int line) {
        if (!currentFile.equals(file)) {
            // For example "17 a.h:9 ": from offset 17 on, the text is from line 9 of a.h.
            layout.append(text.length())
                    .append(' ')
                    .append(currentFile)
                    .append(':')
                    .append(line)
                    .append(' ');
        } else if (line != lastLine) {
            // For example "17+2 ": from offset 17 on, the text is 2 lines below the declaration's first line.
            layout.append(text.length()).append('+').append(line - firstLine).append(' ');
            lastLine = line;
        }
    }

    void addPragma(String line) {
        text.append(line).append('\n');
        hasConstructWithEffect = true;
    }

    void addWord(String word) {
        if (word.equals("__attribute__") || word.equals("__attribute")) {
            nesting.beginAttribute();
        } else if (ASM.contains(word)) {
            nesting.beginAsm();
            // At the top level, asm either emits code or gives a symbol another name. Both affect the object even if
            // nothing uses the declaration.
            hasConstructWithEffect |= nesting.isAtTopLevel();
        } else if (nesting.isInAttributeArguments()) {
            // gcc accepts both "used" and "__used__".
            hasConstructWithEffect |= ATTRIBUTES_WITH_EFFECT.contains(word.replace("__", ""));
        }
        usesCounter |= hasCounterAsValue(word);
        if (!isNumber(word)) {
            mentions.add(word);
        }
        // __builtin_LINE() puts the line number into the object. On line 12, record it as "__builtin_LINE12", so that
        // the text changes when the line moves.
        append(word.equals("__builtin_LINE") ? word + lastLine : word);
    }

    /**
     * If the counter is 7, this holds for {@code 7}, {@code 7UL} and {@code 0x7}. In {@code __UNIQUE_ID_x7} it only
     * makes a name unique.
     */
    private static boolean hasCounterAsValue(String word) {
        return isNumber(word) ? word.contains(Preprocessed.COUNTER) : word.startsWith(Preprocessed.COUNTER);
    }

    private static boolean isNumber(String word) {
        return Character.isDigit(word.charAt(0));
    }

    void addLiteral(String literal) {
        if (nesting.isDirectlyInAsm()) {
            // The literal is the text of an asm statement, or a constraint or clobber.
            usesCounter |= asmUsesCounterAsValue(literal);
            // BUG and WARN write their line number into this text. Make it relative to the declaration's first line, so
            // that a function which has only moved keeps the same text.
            append(literal.contains("__bug_table") ? withRelativeBugLine(literal, firstLine) : literal);
            return;
        }
        if (nesting.isInAttributeArguments()) {
            // An attribute such as alias("f") names a function in a string. Such strings are for the compiler, so a
            // counter in one is no data.
            mentions.add(literal.substring(1, literal.length() - 1));
        } else {
            usesCounter |= literal.contains(Preprocessed.COUNTER);
        }
        append(literal);
    }

    /** Adds a bracket or an operator, and returns whether it ends the declaration. */
    boolean addPunctuation(String token) {
        append(token);
        char symbol = token.charAt(0);
        if (symbol == '{' && nesting.isAtTopLevel()) {
            beginBody();
        }
        if (symbol == '(' || symbol == '[' || symbol == '{') {
            nesting.openBracket();
        } else if (symbol == ')' || symbol == ']' || symbol == '}') {
            nesting.closeBracket();
        }
        // Only a function definition ends at its closing brace. After the closing brace of a type or an initial value,
        // the declaration goes on to a semicolon.
        return nesting.isAtTopLevel() && (symbol == ';' || (symbol == '}' && outline.isFunctionDefinition()));
    }

    private void beginBody() {
        headLength = text.length();
        if (outline.endsWithTagAndBrace()) {
            definedTags.add(outline.tagBeforeBrace());
        }
    }

    private void append(String token) {
        text.append(token).append(' ');
        if (!nesting.isAnywhereInAttribute()) {
            if (nesting.isAtTopLevel()) {
                outline.add(token);
            }
            innerDeclarations.add(token);
        }
    }

    /** Through {@code identifierPool}, equal identifiers share one string, which saves most of the memory. */
    Declaration build(Map<String, String> identifierPool) {
        List<String> pooledMentions = new ArrayList<>(mentions);
        pooledMentions.replaceAll(word -> identifierPool.computeIfAbsent(word, first -> first));
        // A function's name reaches the object, in kallsyms and through __func__. So does __COUNTER__ in that name.
        boolean counterInName =
                outline.isFunctionDefinition() && outline.functionName().contains(Preprocessed.COUNTER);
        int finalHeadLength = headLength == 0 ? text.length() : headLength;
        boolean affectsObjectIfUnused = hasConstructWithEffect || innerDeclarations.hasFoundExternOrPrototype();
        String nameIfRemovable = affectsObjectIfUnused ? "" : outline.nameIfRemovable();
        return new Declaration(
                text.toString(),
                layout.toString(),
                finalHeadLength,
                nameIfRemovable,
                pooledMentions,
                definedTags,
                outline.tagsNamedAtTopLevel(),
                outline.isTypeDefinition(),
                usesCounter || counterInName,
                new Declaration.Lines(file, firstLine, lastLine));
    }

    /** At the end of a label, the counter only makes the label unique. */
    private static boolean asmUsesCounterAsValue(String assembly) {
        return assembly.contains(Preprocessed.COUNTER)
                && COUNTER_AS_VALUE.matcher(assembly).find();
    }

    /** A function that has only moved then keeps its text, and {@link MovedLines} corrects the number in the object. */
    private static String withRelativeBugLine(String assembly, int firstLine) {
        return BUG_LINE.matcher(assembly).replaceAll(match -> {
            int line = Integer.parseInt(String.valueOf(match.group(2)));
            // For example, ".short 123;" becomes ".short +3".
            return "$1+" + (line - firstLine);
        });
    }

    /**
     * Looks in a C function for a statement such as {@code extern int v;} or {@code int f(void);}. gcc applies it to
     * the whole file, even if the function is never used.
     */
    private static final class InnerDeclarationFinder {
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

    /**
     * Counts the open brackets in C code, and knows whether a token is in an {@code __attribute__} or an {@code asm}
     * statement.
     */
    private static final class BracketNesting {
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

    /**
     * Tells whether a top-level declaration is <em>removable</em>: without effect on the object unless other code names
     * it.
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
    private static final class DeclarationOutline {
        private static final Pattern FUNCTION = Pattern.compile("[\\w* ]+ (\\w+) \\( [;{]");
        private static final Pattern EXTERN_VARIABLE = Pattern.compile("extern [\\w* ]+ (\\w+) (?:\\[ )?;");

        private static final Set<String> INLINE = Set.of("inline", "__inline", "__inline__");

        private static final Set<String> TAG_KEYWORDS = Set.of("struct", "union", "enum");

        /**
         * The library functions that gcc may call although the source does not name them, so they are never removable.
         */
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
            boolean isStaticInline =
                    tokens.contains("static") && tokens.stream().anyMatch(INLINE::contains);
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
}
