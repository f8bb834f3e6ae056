package dev.pagetwin.checker.linux.series.reuse;

import java.util.regex.Pattern;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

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

}
