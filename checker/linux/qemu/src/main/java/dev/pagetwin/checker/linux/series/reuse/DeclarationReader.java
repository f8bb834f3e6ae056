package dev.pagetwin.checker.linux.series.reuse;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Splits output of {@code gcc -E} into top-level {@link Declaration}s. Rare syntax that could be misread throws
 * {@link MustCompile}, so that the object is compiled and not reused.
 */
final class DeclarationReader {
    private static final String OPERATORS = "+-<>=&|!/%^.:";
    /** C's other spellings of braces and square brackets, which would upset the counting of brackets. */
    private static final Pattern DIGRAPH = Pattern.compile("<[%:]|[%:]>");

    private final UnaryOperator<String> treePath;
    private final Map<String, String> identifierPool;

    private final List<Declaration> declarations = new ArrayList<>();
    private final Set<String> files = new HashSet<>();

    /** Null between declarations. */
    private @Nullable DeclarationBuilder openDeclaration;

    private String file = "";
    private int line;

    DeclarationReader(UnaryOperator<String> treePath, Map<String, String> identifierPool) {
        this.treePath = treePath;
        this.identifierPool = identifierPool;
    }

    /** A piece consists of whole lines. */
    void read(String piece) throws MustCompile {
        for (String text : piece.split("\n")) {
            if (text.startsWith("#")) {
                readDirective(text);
            } else {
                readCode(text);
            }
            line++;
        }
    }

    void append(DeclarationReader other) {
        declarations.addAll(other.declarations);
        files.addAll(other.files);
        openDeclaration = other.openDeclaration;
    }

    boolean isInsideDeclaration() {
        return openDeclaration != null;
    }

    String currentFile() {
        return file;
    }

    List<Declaration> declarations() {
        return declarations;
    }

    Set<String> files() {
        return files;
    }

    /**
     * Skips {@code #define} and {@code #undef} lines, in which gcc's option {@code -dU} lists the macros that were
     * used.
     */
    private void readDirective(String text) {
        if (text.startsWith("# ")) {
            int numberStart = "# ".length();
            int nextLine = Integer.parseUnsignedInt(text, numberStart, text.indexOf(' ', numberStart), 10);
            // Subtract 1, because read() increments the number after each line, and also after this marker.
            line = nextLine - 1;
            file = treePath.apply(Preprocessed.markedFile(text));
            files.add(file);
        } else if (!text.startsWith("#define ") && !text.startsWith("#undef ")) {
            // A pragma between declarations counts as a declaration of its own. A pragma inside a declaration becomes
            // part of it.
            boolean standsAlone = openDeclaration == null;
            currentDeclaration().addPragma(text);
            if (standsAlone) {
                finishDeclaration();
            }
        }
    }

    private void readCode(String text) throws MustCompile {
        if (openDeclaration != null && !text.isBlank()) {
            openDeclaration.moveTo(file, line);
        }
        Lexer lexer = new Lexer(text);
        while (lexer.next()) {
            switch (lexer.kind()) {
                case WORD -> {
                    if (mayStartRawString(text, lexer.end())) {
                        throw new MustCompile("may have a raw string");
                    }
                    currentDeclaration().addWord(lexer.text());
                }
                case LITERAL -> currentDeclaration().addLiteral(lexer.text());
                case PUNCTUATION -> readPunctuation(lexer);
                default -> throw new MustCompile("has a comment after preprocessing");
            }
        }
    }

    /** The lexer cannot read a string such as {@code R"(text)"}. */
    private static boolean mayStartRawString(String text, int endOfWord) {
        return text.startsWith("R\"", endOfWord - 1);
    }

    private void readPunctuation(Lexer lexer) throws MustCompile {
        // Otherwise "a++ + b" and "a + ++b" would give the same tokens.
        lexer.joinAdjacent(OPERATORS);
        String token = lexer.text();
        // The lexer returns a quote as punctuation only if it has no closing quote.
        if (token.charAt(0) == '"' || token.charAt(0) == '\'') {
            throw new MustCompile("a literal does not end");
        }
        if (token.length() > 1 && hasDigraph(token)) {
            throw new MustCompile("has a digraph");
        }
        boolean endsDeclaration = currentDeclaration().addPunctuation(token);
        if (endsDeclaration) {
            finishDeclaration();
        }
    }

    private static boolean hasDigraph(String operators) {
        // The regex is slow. Every digraph contains '%' or ':', so look for these two first.
        boolean possible = operators.indexOf('%') >= 0 || operators.indexOf(':') >= 0;
        return possible && DIGRAPH.matcher(operators).find();
    }

    private DeclarationBuilder currentDeclaration() {
        if (openDeclaration == null) {
            openDeclaration = new DeclarationBuilder(file, line);
        }
        return openDeclaration;
    }

    private void finishDeclaration() {
        declarations.add(currentDeclaration().build(identifierPool));
        openDeclaration = null;
    }
}
