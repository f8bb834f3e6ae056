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
 *   <li>The value of {@code __COUNTER__} may reach the object's code or data. Comparing the text would not show a
 *       change of that value, because gcc was told to replace the macro by the fixed word {@link Preprocessed#COUNTER}.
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

    private final BracketNesting nesting = new BracketNesting();
    private final InnerDeclarationFinder innerDeclarations = new InnerDeclarationFinder();

    /** Whether a pragma, an attribute or an asm statement affects the object even if the declaration is unused. */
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
            nesting.beginAttribute();
        } else if (ASM.contains(word)) {
            nesting.beginAsm();
            // At the top level, asm either emits code or gives a symbol another name. Both affect the object even if
            // nothing uses the declaration.
            affectsObjectIfUnused |= nesting.isAtTopLevel();
        } else if (nesting.isInAttributeArguments()) {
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
        if (nesting.isDirectlyInAsm()) {
            // The literal is the text of an asm statement.
            usesCounter |= InlineAssembly.usesCounterAsValue(literal);
            // BUG and WARN write their line number into this text. Make it relative to the declaration's first line, so
            // that a function which has only moved keeps the same text.
            append(literal.contains("__bug_table") ? InlineAssembly.withRelativeBugLine(literal, firstLine) : literal);
            return;
        }
        if (nesting.isInAttributeArguments()) {
            // An attribute such as alias("f") names a function in a string. Record the string without its quotes.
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
        // In "struct page {", C calls the name "page" a tag.
        if (outline.endsWithTagAndBrace()) {
            definedTags.add(outline.tagBeforeBrace());
        }
    }

    /** Adds a token of any kind to the text. Unless it belongs to an attribute, passes it on to be analysed. */
    private void append(String token) {
        text.append(token).append(' ');
        if (!nesting.isReadingAttribute()) {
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
        boolean alwaysAffectsObject = affectsObjectIfUnused || innerDeclarations.hasFoundExternalName();
        String nameIfRemovable = alwaysAffectsObject ? "" : outline.nameIfRemovable();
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
