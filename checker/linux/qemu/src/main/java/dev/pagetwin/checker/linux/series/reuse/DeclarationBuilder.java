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
 * Collects the tokens of one {@link Declaration}. Only three shapes can be dead code: a static inline function, a
 * prototype and an extern variable. Whatever is not recognised is always live.
 */
final class DeclarationBuilder {
    private static final Pattern FUNCTION = Pattern.compile("[\\w* ]+ (\\w+) \\( [;{]");
    private static final Pattern EXTERN_VARIABLE = Pattern.compile("extern [\\w* ]+ (\\w+) (?:\\[ )?;");
    private static final Set<String> INLINE = Set.of("inline", "__inline", "__inline__");
    private static final Set<String> ASM = Set.of("asm", "__asm", "__asm__");
    private static final Set<String> TAGGED = Set.of("struct", "union", "enum");

    /** The attributes with which a declaration has an effect although nothing names it. */
    private static final Set<String> EFFECTIVE_ATTRIBUTES = Set.of(
            "used retain alias weak weakref ifunc symver copy constructor destructor externally_visible".split(" "));

    /** The library functions that gcc may call in place of other code, as their declarations allow. */
    private static final Pattern IMPLICITLY_CALLED =
            Pattern.compile("mem(cpy|pcpy|move|set|cmp|chr)|st[rp]n?cpy|str(len|chr|cmp)|__stack_chk_\\w+");

    /** The words with which {@code word word (} is no prototype. */
    private static final Set<String> NOT_IN_PROTOTYPE = Set.of(
            "return else do case sizeof typeof __typeof __typeof__ __typeof_unqual__ asm __asm __asm__".split(" "));

    /** The line that BUG and WARN put into the bug table, after the offset of the file's name. */
    private static final Pattern BUG_LINE = Pattern.compile("(b - \\.; \\.short )(\\d{1,5});");

    private static final Pattern UNPASTED_COUNTER = Pattern.compile("\\b(\\d\\w*)?" + Preprocessed.COUNTER);
    private static final int OUTSIDE = Integer.MAX_VALUE;

    private final String file;
    private final int firstLine;
    private final StringBuilder text = new StringBuilder();
    private final StringBuilder layout = new StringBuilder();
    private final Set<String> mentions = new HashSet<>();
    private final List<String> tags = new ArrayList<>();

    /** The tokens outside all brackets and the opening brackets, without attributes: {@code int * f ( ;}. */
    private final List<String> outline = new ArrayList<>();

    /** The words and stars with which a statement in a block begins, without attributes. Null after any other token. */
    private @Nullable List<String> statement;

    private int lastLine;
    private int headLength;
    private int depth;
    /** The depth of the parentheses that follow the keyword of an attribute, until they close. */
    private int attributeDepth = OUTSIDE;
    /** The depth of the parentheses that follow the keyword of an asm statement, until they close. */
    private int asmDepth = OUTSIDE;

    private boolean hasEffect;
    private boolean usesCounter;

    DeclarationBuilder(String file, int line) {
        this.file = file;
        firstLine = line;
        lastLine = line;
    }

    /** Says where the following tokens are. */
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

    void pragma(String line) {
        text.append(line).append('\n');
        hasEffect = true;
    }

    /** Adds an identifier, a keyword or a number. */
    void word(String word) {
        if (word.equals("__attribute__") || word.equals("__attribute")) {
            attributeDepth = Math.min(attributeDepth, depth + 1);
        } else if (ASM.contains(word)) {
            asmDepth = depth + 1;
            hasEffect |= depth == 0;
        } else if (depth >= attributeDepth) {
            hasEffect |= EFFECTIVE_ATTRIBUTES.contains(word.replace("__", ""));
        }
        if (Character.isDigit(word.charAt(0))) {
            usesCounter |= word.contains(Preprocessed.COUNTER);
        } else {
            usesCounter |= word.startsWith(Preprocessed.COUNTER);
            mentions.add(word);
        }
        append(word.equals("__builtin_LINE") ? word + lastLine : word);
    }

    /** Adds a string or character literal, with its quotes. */
    void literal(String literal) {
        if (depth == asmDepth) {
            usesCounter |= hasUnpastedCounter(literal);
            append(literal.contains("__bug_table") ? withRelativeBugLine(literal) : literal);
            return;
        }
        if (depth >= attributeDepth) {
            // An alias names its target in a string.
            mentions.add(literal.substring(1, literal.length() - 1));
        } else {
            usesCounter |= literal.contains(Preprocessed.COUNTER);
        }
        append(literal);
    }

    /** A counter that is pasted to a name only makes the name unique. */
    private static boolean hasUnpastedCounter(String token) {
        return token.contains(Preprocessed.COUNTER)
                && UNPASTED_COUNTER.matcher(token).find();
    }

    private String withRelativeBugLine(String assembly) {
        return BUG_LINE.matcher(assembly)
                .replaceAll(match -> "$1+" + (Integer.parseInt(String.valueOf(match.group(2))) - firstLine));
    }

    /** Adds a bracket or an operator, and returns whether it ends the declaration. */
    boolean punctuation(String token) {
        append(token);
        char symbol = token.charAt(0);
        if (symbol == '{' && depth == 0) {
            headLength = text.length();
            if (TAGGED.contains(outlineFromEnd(3))) {
                tags.add(outlineFromEnd(2));
            }
        }
        if (symbol == '(' || symbol == '[' || symbol == '{') {
            depth++;
        } else if (symbol == ')' || symbol == ']' || symbol == '}') {
            if (depth == attributeDepth) {
                attributeDepth = OUTSIDE;
            }
            if (depth == asmDepth) {
                asmDepth = OUTSIDE;
            }
            depth--;
        }
        return depth == 0 && (symbol == ';' || symbol == '}' && isFunctionDefinition());
    }

    private void append(String token) {
        text.append(token).append(' ');
        if (depth == 0 && attributeDepth == OUTSIDE) {
            outline.add(token);
        }
        if (attributeDepth == OUTSIDE) {
            followStatement(token);
        }
    }

    /** gcc applies what a block declares about an external name to the whole file, even if the block is dead code. */
    private void followStatement(String token) {
        List<String> start = statement;
        if (start != null
                && (Character.isJavaIdentifierStart(token.charAt(0)) || token.equals("*") && !start.isEmpty())) {
            start.add(token);
            return;
        }
        if (start != null && start.size() > 1 && !start.get(start.size() - 1).contains(Preprocessed.COUNTER)) {
            hasEffect |= start.contains("extern") || token.equals("(") && Collections.disjoint(start, NOT_IN_PROTOTYPE);
        }
        statement = "{};".contains(token) ? new ArrayList<>() : null;
    }

    private String outlineFromEnd(int distance) {
        return distance <= outline.size() ? outline.get(outline.size() - distance) : "";
    }

    private boolean isFunctionDefinition() {
        return outlineFromEnd(1).equals("{") && outlineFromEnd(2).equals("(") && !outline.contains("=");
    }

    /** Ends the declaration. Equal identifiers share the string in {@code words}, which saves most of the memory. */
    Declaration build(Map<String, String> words) {
        List<String> shared = new ArrayList<>(mentions);
        shared.replaceAll(word -> words.computeIfAbsent(word, first -> first));
        boolean isType = outline.contains("{") && !outline.contains("(") && !outline.contains("=");
        // The name of a function is data, in kallsyms and in __func__.
        boolean counterInName = isFunctionDefinition() && outlineFromEnd(3).contains(Preprocessed.COUNTER);
        return new Declaration(
                text.toString(),
                layout.toString(),
                headLength == 0 ? text.length() : headLength,
                nameIfRemovable(),
                shared,
                tags,
                declaredTags(),
                isType,
                usesCounter || counterInName,
                new Declaration.Lines(file, firstLine, lastLine));
    }

    private String nameIfRemovable() {
        boolean staticInline = outline.contains("static") && outline.stream().anyMatch(INLINE::contains);
        if (hasEffect || outline.contains("typedef") || outline.contains("{") && !staticInline) {
            return "";
        }
        Matcher shape = (outline.contains("(") ? FUNCTION : EXTERN_VARIABLE).matcher(String.join(" ", outline));
        String name = shape.matches() ? String.valueOf(shape.group(1)) : "";
        // "struct s (*p);" has the shape of a prototype.
        return TAGGED.contains(outlineFromEnd(4)) && outline.contains("(")
                        || IMPLICITLY_CALLED.matcher(name).matches()
                ? ""
                : name;
    }

    /** The tags outside all brackets. The first mention of a tag there declares it for the rest of the file. */
    private List<String> declaredTags() {
        return IntStream.range(1, outline.size())
                .filter(i -> TAGGED.contains(outline.get(i - 1)))
                .mapToObj(outline::get)
                .toList();
    }
}
