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
 * Collects the tokens of one top-level {@link Declaration} of preprocessed C, as {@link Preprocessed} feeds them in,
 * and notices where the declaration ends. It is no C parser: it only counts brackets and looks for a few patterns.
 * The purpose is to reuse an object file after a header has changed, if the change is only in declarations that the
 * object does not use.
 *
 * <p>Its main question is whether the declaration is <em>removable</em>, which means that it has no effect on the
 * object unless other code names it. That is judged from the <em>outline</em>: the tokens outside all brackets and
 * attributes, with each opening bracket standing for all that it encloses. Only three shapes are removable:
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
 *
 * <p>The builder also watches the macro {@code __COUNTER__}, which expands to a new number at each use. A changed
 * header can shift all those numbers. So that declarations can still be compared, the macro has been replaced by the
 * fixed word {@link Preprocessed#COUNTER}, called the <em>counter</em> below. That hides nothing if the number only
 * makes a name unique. But if the number reaches the object's code or data, the builder must report it.
 */
final class DeclarationBuilder {
    /** The outline of a prototype or a function definition, such as <code>int * g ( ;</code>. Group 1 is the name. */
    private static final Pattern FUNCTION = Pattern.compile("[\\w* ]+ (\\w+) \\( [;{]");
    /** The outline of an extern variable or array, such as {@code extern int v [ ;}. Group 1 is the name. */
    private static final Pattern EXTERN_VARIABLE = Pattern.compile("extern [\\w* ]+ (\\w+) (?:\\[ )?;");

    private static final Set<String> INLINE = Set.of("inline", "__inline", "__inline__");
    private static final Set<String> ASM = Set.of("asm", "__asm", "__asm__");
    /** The keywords that precede a <em>tag</em>, which is C's term for the name {@code page} in {@code struct page}. */
    private static final Set<String> TAG_KEYWORDS = Set.of("struct", "union", "enum");

    /** The attributes with which a declaration has an effect although nothing names it. */
    private static final Set<String> ATTRIBUTES_WITH_EFFECT = Set.of(
            "used retain alias weak weakref ifunc symver copy constructor destructor externally_visible".split(" "));

    /** The library functions that gcc may call although the source does not name them, so they are never removable. */
    private static final Pattern IMPLICITLY_CALLED =
            Pattern.compile("mem(cpy|pcpy|move|set|cmp|chr)|st[rp]n?cpy|str(len|chr|cmp)|__stack_chk_\\w+");

    /**
     * The keywords that cannot be part of a prototype. They tell a call, such as {@code return f(}, from a prototype,
     * such as {@code int f(}.
     */
    private static final Set<String> NOT_IN_PROTOTYPE = Set.of(
            "return else do case sizeof typeof __typeof __typeof__ __typeof_unqual__ asm __asm __asm__".split(" "));

    /**
     * The assembly with which BUG and WARN put their line number into the bug table, such as
     * {@code 14472b - .; .short 123;}. The second group is the line number.
     */
    private static final Pattern BUG_LINE = Pattern.compile("(b - \\.; \\.short )(\\d{1,5});");

    /**
     * Matches the counter on its own, or in a word that starts with a digit. Does not match it at the end of a name.
     */
    private static final Pattern COUNTER_AS_VALUE = Pattern.compile("\\b(\\d\\w*)?" + Preprocessed.COUNTER);
    /**
     * The value of {@link #attributeDepth} and {@link #asmDepth} outside those constructs. It is greater than any real
     * depth, so a test such as {@code depth >= attributeDepth} is then false.
     */
    private static final int OUTSIDE = Integer.MAX_VALUE;

    /** The source file in which the declaration begins. */
    private final String file;

    private final int firstLine;
    /** All tokens so far, each followed by a space. */
    private final StringBuilder text = new StringBuilder();
    /**
     * Records where the source lines begin in {@link #text}, so that declarations with other line breaks can be told
     * apart. {@code "17+2 "} means that the text from offset 17 on is 2 lines below the first line. {@code "17 a.h:9 "}
     * means that it is from line 9 of another file.
     */
    private final StringBuilder layout = new StringBuilder();
    /** All identifiers so far. */
    private final Set<String> mentions = new HashSet<>();
    /** The tags of the structs, unions and enums that the declaration defines. */
    private final List<String> tags = new ArrayList<>();

    /** The outline so far; see the class comment. */
    private final List<String> outline = new ArrayList<>();

    /**
     * The words and stars with which the current statement begins, such as {@code extern int * f}. Null from the first
     * other token until the next statement begins. See {@link #watchForExternalDeclaration}.
     */
    private @Nullable List<String> statementStart;

    /** The latest line of {@link #file} that has given a token. */
    private int lastLine;
    /**
     * The length of the <em>head</em>: the {@link #text} up to the top-level opening brace. 0 if there is no brace yet.
     */
    private int headLength;
    /** The number of open brackets of any kind. */
    private int depth;
    /** While an {@code __attribute__} is being read, the depth inside its outer parentheses; else {@link #OUTSIDE}. */
    private int attributeDepth = OUTSIDE;
    /** While an {@code asm} statement is being read, the depth inside its parentheses; else {@link #OUTSIDE}. */
    private int asmDepth = OUTSIDE;

    /** Whether something was seen that affects the object even if no code names this declaration. */
    private boolean hasEffect;
    /** Whether a value of {@code __COUNTER__} may reach the object's code or data. */
    private boolean usesCounter;

    DeclarationBuilder(String file, int line) {
        this.file = file;
        firstLine = line;
        lastLine = line;
    }

    /** Notes in the {@link #layout} that the next tokens come from this source line. */
    void moveTo(String currentFile, int line) {
        if (!currentFile.equals(file)) {
            layout.append(text.length())
                    .append(' ')
                    .append(currentFile)
                    .append(':')
                    .append(line)
                    .append(' ');
        } else if (line != lastLine) {
            layout.append(text.length()).append('+').append(line - firstLine).append(' ');
            lastLine = line;
        }
    }

    /** Adds a whole {@code #pragma} line. */
    void addPragma(String line) {
        text.append(line).append('\n');
        hasEffect = true;
    }

    /** Adds an identifier, a keyword or a number. */
    void addWord(String word) {
        if (word.equals("__attribute__") || word.equals("__attribute")) {
            // The minimum keeps the depth of the outer attribute if attributes are nested.
            attributeDepth = Math.min(attributeDepth, depth + 1);
        } else if (ASM.contains(word)) {
            asmDepth = depth + 1;
            // At the top level, asm either emits code or gives a symbol another name. Both affect the object even if
            // nothing uses the declaration.
            hasEffect |= depth == 0;
        } else if (isInAttribute()) {
            // gcc accepts both "used" and "__used__".
            hasEffect |= ATTRIBUTES_WITH_EFFECT.contains(word.replace("__", ""));
        }
        // In a number, or at the start of a word, the counter is a value. Later in a name, it only makes the name
        // unique.
        if (Character.isDigit(word.charAt(0))) {
            usesCounter |= word.contains(Preprocessed.COUNTER);
        } else {
            usesCounter |= word.startsWith(Preprocessed.COUNTER);
            mentions.add(word);
        }
        // __builtin_LINE() puts the line number into the object. Append that number to the word, so that the
        // declaration counts as changed when its line moves.
        append(word.equals("__builtin_LINE") ? word + lastLine : word);
    }

    /** Adds a string or character literal, with its quotes. */
    void addLiteral(String literal) {
        if (depth == asmDepth) {
            // The literal is the text of an asm statement.
            usesCounter |= usesCounterAsValue(literal);
            append(literal.contains("__bug_table") ? withRelativeBugLine(literal) : literal);
            return;
        }
        if (isInAttribute()) {
            // An attribute such as alias("f") names a function in a string. Record the string without its quotes.
            mentions.add(literal.substring(1, literal.length() - 1));
        } else {
            usesCounter |= literal.contains(Preprocessed.COUNTER);
        }
        append(literal);
    }

    /** Whether the current token is inside the parentheses of an {@code __attribute__}. */
    private boolean isInAttribute() {
        return depth >= attributeDepth;
    }

    /** Whether assembly uses the counter as a value. At the end of a label it only makes the label unique. */
    private static boolean usesCounterAsValue(String token) {
        return token.contains(Preprocessed.COUNTER)
                && COUNTER_AS_VALUE.matcher(token).find();
    }

    /**
     * Makes the line number in a bug table entry relative to the declaration's first line. A function that has only
     * moved then keeps its text, and {@link MovedLines} corrects the number in the object.
     */
    private String withRelativeBugLine(String assembly) {
        return BUG_LINE.matcher(assembly).replaceAll(match -> {
            int line = Integer.parseInt(String.valueOf(match.group(2)));
            // $1 keeps the text before the number. For example, ".short 123;" becomes ".short +3".
            return "$1+" + (line - firstLine);
        });
    }

    /** Adds a bracket or an operator, and returns whether it ends the declaration. */
    boolean addPunctuation(String token) {
        append(token);
        char symbol = token.charAt(0);
        if (symbol == '{' && depth == 0) {
            beginBody();
        }
        if (symbol == '(' || symbol == '[' || symbol == '{') {
            depth++;
        } else if (symbol == ')' || symbol == ']' || symbol == '}') {
            closeBracket();
        }
        // Only a function definition ends at its closing brace. After the closing brace of a type or an initial value,
        // the declaration goes on to a semicolon.
        return depth == 0 && (symbol == ';' || (symbol == '}' && isFunctionDefinition()));
    }

    /** Handles a top-level opening brace. If the outline now ends in "struct TAG" and the brace, it defines TAG. */
    private void beginBody() {
        headLength = text.length();
        String keyword = outlineFromEnd(3);
        String tag = outlineFromEnd(2);
        if (TAG_KEYWORDS.contains(keyword)) {
            tags.add(tag);
        }
    }

    /** Leaves one level of brackets, which may end an attribute or an asm statement. */
    private void closeBracket() {
        if (depth == attributeDepth) {
            attributeDepth = OUTSIDE;
        }
        if (depth == asmDepth) {
            asmDepth = OUTSIDE;
        }
        depth--;
    }

    /** Adds any token to the text and, unless it belongs to an attribute, to the outline or the current statement. */
    private void append(String token) {
        text.append(token).append(' ');
        if (attributeDepth == OUTSIDE) {
            if (depth == 0) {
                outline.add(token);
            }
            watchForExternalDeclaration(token);
        }
    }

    /**
     * Watches for a statement inside a block that declares an external name, such as {@code extern int v;} or
     * {@code int f(void);}. gcc applies such a declaration to the whole file, even if the function around it is never
     * used. That function is therefore not removable.
     */
    private void watchForExternalDeclaration(String token) {
        List<String> leadingWords = statementStart;
        if (leadingWords != null) {
            boolean isWord = Character.isJavaIdentifierStart(token.charAt(0));
            boolean isPointerStar = token.equals("*") && !leadingWords.isEmpty();
            if (isWord || isPointerStar) {
                leadingWords.add(token);
                return;
            }
            // This token ends the leading words, so they can now be judged.
            hasEffect |= declaresExternalName(leadingWords, token);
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
        // A name made with the counter is unique, so no other code can refer to it.
        String name = leadingWords.get(leadingWords.size() - 1);
        if (name.contains(Preprocessed.COUNTER)) {
            return false;
        }
        boolean isPrototype = nextToken.equals("(") && Collections.disjoint(leadingWords, NOT_IN_PROTOTYPE);
        return isPrototype || leadingWords.contains("extern");
    }

    /** Returns a token of the outline, where 1 is the last; an empty string if the outline is too short. */
    private String outlineFromEnd(int distance) {
        return distance <= outline.size() ? outline.get(outline.size() - distance) : "";
    }

    /** Whether the outline ends in a parameter list and a body, and is no initial value of a variable. */
    private boolean isFunctionDefinition() {
        return outlineFromEnd(1).equals("{") && outlineFromEnd(2).equals("(") && !outline.contains("=");
    }

    /**
     * Returns the finished declaration.
     *
     * @param words a pool through which equal identifiers share one string, which saves most of the memory
     */
    Declaration build(Map<String, String> words) {
        List<String> pooledMentions = new ArrayList<>(mentions);
        pooledMentions.replaceAll(word -> words.computeIfAbsent(word, first -> first));
        // A definition of a struct, union or enum has a body, but no parameters and no initial value.
        boolean isType = outline.contains("{") && !outline.contains("(") && !outline.contains("=");
        // The outline of a function definition ends in its name, the parenthesis and the brace.
        String functionName = isFunctionDefinition() ? outlineFromEnd(3) : "";
        // A function's name reaches the object, in kallsyms and through __func__. So does a counter in that name.
        boolean counterInName = functionName.contains(Preprocessed.COUNTER);
        return new Declaration(
                text.toString(),
                layout.toString(),
                // A declaration without a body is all head.
                headLength == 0 ? text.length() : headLength,
                nameIfRemovable(),
                pooledMentions,
                tags,
                declaredTags(),
                isType,
                usesCounter || counterInName,
                new Declaration.Lines(file, firstLine, lastLine));
    }

    /** Returns the declared name if the declaration is removable, and otherwise an empty string. */
    private String nameIfRemovable() {
        boolean hasBody = outline.contains("{");
        boolean isStaticInline = outline.contains("static") && outline.stream().anyMatch(INLINE::contains);
        if (hasEffect || outline.contains("typedef") || (hasBody && !isStaticInline)) {
            return "";
        }
        boolean hasParentheses = outline.contains("(");
        // The variable "struct s (*p);" has the outline "struct s ( ;", which would pass for a prototype of s. It is
        // recognised by the keyword in the fourth token from the end, just before the supposed name.
        String wordBeforeName = outlineFromEnd(4);
        if (hasParentheses && TAG_KEYWORDS.contains(wordBeforeName)) {
            return "";
        }
        Matcher shape = (hasParentheses ? FUNCTION : EXTERN_VARIABLE).matcher(String.join(" ", outline));
        String name = shape.matches() ? String.valueOf(shape.group(1)) : "";
        return IMPLICITLY_CALLED.matcher(name).matches() ? "" : name;
    }

    /**
     * Returns each word of the outline that follows "struct", "union" or "enum". In C, merely mentioning such a tag at
     * the top level declares it for the rest of the file.
     */
    private List<String> declaredTags() {
        return IntStream.range(1, outline.size())
                .filter(i -> TAG_KEYWORDS.contains(outline.get(i - 1)))
                .mapToObj(outline::get)
                .toList();
    }
}
