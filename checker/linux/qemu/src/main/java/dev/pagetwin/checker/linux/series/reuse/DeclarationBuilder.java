package dev.pagetwin.checker.linux.series.reuse;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Builds one top-level {@link Declaration} of preprocessed C from its tokens, and notices where the declaration ends.
 * This is no C parser: it only counts brackets and looks for a few patterns.
 *
 * <p>The declarations are compared before and after a change to a header. If only unused declarations have changed, the
 * old object file is reused. Two things can make that wrong, so the builder watches for them:
 *
 * <ul>
 *   <li>Some constructs affect the object even if the declaration is unused, such as {@code __attribute__((used))}.
 *   <li>{@code int a = __COUNTER__;} may get another value when a header changes, and the comparison would not see
 *       that. The reason is that gcc was told to expand {@code __COUNTER__} to a placeholder, {@link
 *       Preprocessed#COUNTER}, and not to a number.
 * </ul>
 */
final class DeclarationBuilder {
    private static final Set<String> ASM = Set.of("asm", "__asm", "__asm__");

    /** The attributes with which even an unused declaration affects the object. */
    private static final Set<String> ATTRIBUTES_WITH_EFFECT = Set.of(
            "used retain alias weak weakref ifunc symver copy constructor destructor externally_visible".split(" "));

    /** The source file in which the declaration begins. */
    private final String file;

    private final int firstLine;
    /** The latest line of {@link #file} that has given a token. */
    private int lastLine;

    /** All tokens so far, each followed by a space. */
    private final StringBuilder text = new StringBuilder();
    /** The length of the {@link #text} up to the top-level opening brace; 0 until that brace is read. */
    private int headLength;
    /** Where the source lines begin in {@link #text}. It is only compared, and never parsed. */
    private final StringBuilder layout = new StringBuilder();

    /** The identifiers and keywords so far, and the strings in attributes. */
    private final Set<String> mentions = new HashSet<>();
    /** The names of the structs, unions and enums that the declaration defines. C calls such a name a tag. */
    private final List<String> definedTags = new ArrayList<>();

    /** The tokens outside all brackets, such as <code>int f ( {</code>. They tell what kind of declaration this is. */
    private final DeclarationOutline outline = new DeclarationOutline();

    private final BracketNesting nesting = new BracketNesting();
    /** Looks for a statement such as {@code extern int v;} in a function, which gcc applies to the whole file. */
    private final InnerDeclarationFinder innerDeclarations = new InnerDeclarationFinder();

    /** Whether there is a pragma, a top-level asm, or one of the {@link #ATTRIBUTES_WITH_EFFECT}. */
    private boolean hasConstructWithEffect;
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

    /** Adds a whole {@code #pragma} line. */
    void addPragma(String line) {
        text.append(line).append('\n');
        hasConstructWithEffect = true;
    }

    /** Adds an identifier, a keyword or a number. */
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
     * Whether a word would be a number made from {@code __COUNTER__}. If the counter is 7, that holds for {@code 7},
     * {@code 7UL} and {@code 0x7}. In {@code __UNIQUE_ID_x7}, the counter only makes a name unique.
     */
    private static boolean hasCounterAsValue(String word) {
        return isNumber(word) ? word.contains(Preprocessed.COUNTER) : word.startsWith(Preprocessed.COUNTER);
    }

    private static boolean isNumber(String word) {
        return Character.isDigit(word.charAt(0));
    }

    /** Adds a string or character literal, with its quotes. */
    void addLiteral(String literal) {
        if (nesting.isDirectlyInAsm()) {
            // The literal is the text of an asm statement, or a constraint or clobber.
            usesCounter |= InlineAssembly.usesCounterAsValue(literal);
            // BUG and WARN write their line number into this text. Make it relative to the declaration's first line, so
            // that a function which has only moved keeps the same text.
            append(literal.contains("__bug_table") ? InlineAssembly.withRelativeBugLine(literal, firstLine) : literal);
            return;
        }
        if (nesting.isInAttributeArguments()) {
            // An attribute such as alias("f") names a function in a string. Record the string without its quotes.
            // The string is meant for the compiler, as in error("..."), so a counter in it does not count as data.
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

    /** Handles a top-level opening brace. */
    private void beginBody() {
        headLength = text.length();
        if (outline.endsWithTagAndBrace()) {
            definedTags.add(outline.tagBeforeBrace());
        }
    }

    /** Adds a token of any kind to the text. Unless it belongs to an attribute, passes it on to be analysed. */
    private void append(String token) {
        text.append(token).append(' ');
        if (!nesting.isAnywhereInAttribute()) {
            if (nesting.isAtTopLevel()) {
                outline.add(token);
            }
            innerDeclarations.add(token);
        }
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
}
