package dev.pagetwin.checker.linux.series.reuse;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds one top-level {@link Declaration} of preprocessed C from its tokens, and notices where the declaration ends.
 * This is no C parser: it only counts brackets and looks for a few patterns.
 *
 * <p>The declarations are compared before and after a change to a header. If only unused declarations have changed, the
 * old object file is reused. Two things can make that wrong, so the builder watches for them:
 *
 * <ul>
 *   <li>Some constructs affect the object even if the declaration is unused, such as {@code __attribute__((used))}.
 *   <li>The value of {@code __COUNTER__} may reach the object's code or data. Comparing the text would not show a
 *       change of that value, because gcc was told to replace the macro by the fixed word {@link Preprocessed#COUNTER}.
 * </ul>
 */
final class DeclarationBuilder {
    private static final Set<String> ASM = Set.of("asm", "__asm", "__asm__");

    /** The attributes with which even an unused declaration affects the object. */
    private static final Set<String> ATTRIBUTES_WITH_EFFECT = Set.of(
            "used retain alias weak weakref ifunc symver copy constructor destructor externally_visible".split(" "));

    /**
     * The keywords that cannot be part of a prototype. They tell a call, such as {@code return f(}, from a prototype,
     * such as {@code int f(}.
     */
    private static final Set<String> NOT_IN_PROTOTYPE = Set.of(
            "return else do case sizeof typeof __typeof __typeof__ __typeof_unqual__ asm __asm __asm__".split(" "));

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
    /** The names of the structs, unions and enums that the declaration defines. */
    private final List<String> definedTags = new ArrayList<>();

    /** The tokens outside all brackets, such as <code>int f ( {</code>. They tell what kind of declaration this is. */
    private final DeclarationOutline outline = new DeclarationOutline();

    /**
     * The words and stars with which the current statement in a block begins, such as {@code extern int * f}. Any other
     * token sets this to null, until the next statement begins. See {@link #watchForExternalDeclaration}.
     */
    private @Nullable List<String> statementStart;

    /** The latest line of {@link #file} that has given a token. */
    private int lastLine;
    /** The length of the {@link #text} up to the top-level opening brace; 0 until that brace is read. */
    private int headLength;
    /** The number of open brackets of any kind. */
    private int depth;
    /** While an {@code __attribute__} is being read, the depth inside its outer parentheses; else {@link #OUTSIDE}. */
    private int attributeDepth = OUTSIDE;
    /** While an {@code asm} statement is being read, the depth inside its parentheses; else {@link #OUTSIDE}. */
    private int asmDepth = OUTSIDE;

    /** Whether the declaration has a construct that affects the object even if the declaration is unused. */
    private boolean affectsObjectIfUnused;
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
        affectsObjectIfUnused = true;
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
            affectsObjectIfUnused |= depth == 0;
        } else if (isInAttribute()) {
            // gcc accepts both "used" and "__used__".
            affectsObjectIfUnused |= ATTRIBUTES_WITH_EFFECT.contains(word.replace("__", ""));
        }
        // __COUNTER__ is a value if it starts a word or is pasted into a number. If it is pasted onto a name, as in
        // __UNIQUE_ID_x followed by the counter, it only makes that name unique.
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
            usesCounter |= InlineAssembly.usesCounterAsValue(literal);
            // BUG and WARN write their line number into this text. Make it relative to the declaration's first line, so
            // that a function which has only moved keeps the same text.
            append(literal.contains("__bug_table") ? InlineAssembly.withRelativeBugLine(literal, firstLine) : literal);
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
        return depth == 0 && (symbol == ';' || (symbol == '}' && outline.isFunctionDefinition()));
    }

    /** Handles a top-level opening brace. */
    private void beginBody() {
        headLength = text.length();
        // In "struct page {", C calls the name "page" a tag.
        if (outline.endsWithTagAndBrace()) {
            definedTags.add(outline.tagBeforeBrace());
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

    /**
     * Adds a token of any kind to the text. A token outside attributes is also checked for an external declaration and,
     * if it is outside all brackets, added to the outline.
     */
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
     * used. That function therefore affects the object.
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
            affectsObjectIfUnused |= declaresExternalName(leadingWords, token);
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
        String name = leadingWords.get(leadingWords.size() - 1);
        if (name.contains(Preprocessed.COUNTER)) {
            return false;
        }
        boolean isPrototype = nextToken.equals("(") && Collections.disjoint(leadingWords, NOT_IN_PROTOTYPE);
        return isPrototype || leadingWords.contains("extern");
    }

    /**
     * Returns the finished declaration.
     *
     * @param identifierPool a pool through which equal identifiers share one string, which saves most of the memory
     */
    Declaration build(Map<String, String> identifierPool) {
        List<String> pooledMentions = new ArrayList<>(mentions);
        pooledMentions.replaceAll(word -> identifierPool.computeIfAbsent(word, first -> first));
        // A function's name reaches the object, in kallsyms and through __func__. So does __COUNTER__ in that name.
        boolean counterInName =
                outline.isFunctionDefinition() && outline.functionName().contains(Preprocessed.COUNTER);
        // The head is the text before the body, or the whole text if there is no body.
        int finalHeadLength = headLength == 0 ? text.length() : headLength;
        // A declaration is removable if it has no effect while it is unused. An empty name means "not removable".
        String nameIfRemovable = affectsObjectIfUnused ? "" : outline.nameIfRemovable();
        return new Declaration(
                text.toString(),
                layout.toString(),
                finalHeadLength,
                nameIfRemovable,
                pooledMentions,
                definedTags,
                outline.declaredTags(),
                outline.isTypeDefinition(),
                usesCounter || counterInName,
                new Declaration.Lines(file, firstLine, lastLine));
    }
}
