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
 * Splits output of {@code gcc -E} into top-level {@link Declaration}s, for {@link Preprocessed.Parser}.
 *
 * <p>The output consists of code, pragmas and <em>line markers</em> such as {@code # 12 "mm/swap.h" 2}, which give the
 * number and the file of the next line. Code is split into tokens for a {@link DeclarationBuilder}, which tells where
 * each declaration ends. Rare syntax that could be misread throws {@link MustCompile}, so that the object is compiled
 * and not reused.
 *
 * <p>The parser cuts the output into pieces, and mostly gives each piece to a reader of its own. So it can keep the
 * result for a header, and {@link #append} it to every output that includes that header.
 */
final class DeclarationReader {
    /** The characters that may form an operator of several characters, such as {@code ->} or {@code <<=}. */
    private static final String OPERATORS = "+-<>=&|!/%^.:";
    /**
     * C's digraphs {@code <%}, {@code %>}, {@code <:} and {@code :>}. They are other spellings of braces and square
     * brackets, and would upset the counting of brackets.
     */
    private static final Pattern DIGRAPH = Pattern.compile("<[%:]|[%:]>");

    /** Turns gcc's name of a file into its path in the kernel tree. */
    private final UnaryOperator<String> treePath;
    /** A pool of identifiers, which all declarations share. */
    private final Map<String, String> identifierPool;

    private final List<Declaration> declarations = new ArrayList<>();
    /** The files that the line markers have named. */
    private final Set<String> files = new HashSet<>();

    /** The declaration that is being read, or null between declarations. */
    private @Nullable DeclarationBuilder openDeclaration;
    /** The source file of the line that is being read. */
    private String file = "";
    /** The number, in {@link #file}, of the line that is being read. */
    private int line;

    DeclarationReader(UnaryOperator<String> treePath, Map<String, String> identifierPool) {
        this.treePath = treePath;
        this.identifierPool = identifierPool;
    }

    /** Reads the next piece of the output, which consists of whole lines. */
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

    /** Takes over what another reader has found in the next piece, including a declaration that it has left open. */
    void append(DeclarationReader other) {
        declarations.addAll(other.declarations);
        files.addAll(other.files);
        openDeclaration = other.openDeclaration;
    }

    /** Whether the text so far ends in the middle of a declaration. */
    boolean isInsideDeclaration() {
        return openDeclaration != null;
    }

    /** The file that the latest line marker in {@link #read} has named. */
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
     * Reads a line marker or a pragma. Skips {@code #define} and {@code #undef} lines, in which gcc's option {@code
     * -dU} lists the macros that were used.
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
            // Tell the builder on which line its declaration goes on.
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

    /** Whether a word ends in R and a quote follows, as in {@code R"(text)"}. The lexer cannot read such a string. */
    private static boolean mayStartRawString(String text, int endOfWord) {
        return text.startsWith("R\"", endOfWord - 1);
    }

    private void readPunctuation(Lexer lexer) throws MustCompile {
        // Join adjacent operator characters into one token. Otherwise "a++ + b" and "a + ++b" would give the same
        // tokens.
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

    /** Returns the declaration that is being read, and starts one if there is none. */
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
