package dev.pagetwin.checker.linux.series.reuse;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The output of {@code gcc -E}, split into top-level {@link Declaration}s. The build compares these declarations before
 * and after a change to a header, to see whether an object file can be reused. {@link Parser#parse} returns an instance
 * for a whole output. Internally, the parser also uses instances for the pieces into which it cuts an output.
 *
 * <p>The output consists of code, pragmas and <em>line markers</em> such as {@code # 12 "mm/swap.h" 2}, which give the
 * number and the file of the next line. Code is split into tokens for a {@link DeclarationBuilder}, which tells where
 * each declaration ends. Rare syntax that could be misread throws {@link MustCompile}, so that the object is compiled
 * and not reused.
 */
public final class Preprocessed {
    /**
     * The word that gcc is told to put in place of {@code __COUNTER__}. Macros use the counter to make unique names.
     * With the real counter, one more use in a header would renumber all later names, and their declarations would seem
     * changed.
     */
    public static final String COUNTER = "PAGETWIN_COUNTER";

    /** The characters that may form an operator of several characters, such as {@code ->} or {@code <<=}. */
    private static final String OPERATORS = "+-<>=&|!/%^.:";
    /**
     * C's digraphs {@code <%}, {@code %>}, {@code <:} and {@code :>}. They are other spellings of braces and square
     * brackets, and would upset the counting of brackets.
     */
    private static final Pattern DIGRAPH = Pattern.compile("<[%:]|[%:]>");

    private final List<Declaration> declarations = new ArrayList<>();
    /** The files that the line markers have named. */
    private final Set<String> files = new HashSet<>();

    private final Parser parser;

    /** The declaration that is being read, or null between declarations. */
    private @Nullable DeclarationBuilder openDeclaration;
    /** The source file of the line that is being read. */
    private String file = "";
    /** The number, in {@link #file}, of the line that is being read. */
    private int line;

    private Preprocessed(Parser parser) {
        this.parser = parser;
    }

    /**
     * Parses many outputs. Most of their text comes from the same headers. So an output is cut into <em>pieces</em>
     * wherever it enters or leaves a file, and each distinct piece of a header is parsed only once.
     */
    public static final class Parser {
        /** Turns gcc's name of a file into its path in the kernel tree. */
        private final UnaryOperator<String> treePath;
        /** The parsed pieces of headers, by their text. */
        private final Map<String, Preprocessed> cachedPieces = new HashMap<>();
        /** A pool of identifiers, which all declarations share. */
        private final Map<String, String> identifierPool = new HashMap<>();

        /** Takes a function that turns gcc's name of a file into its path in the tree. */
        public Parser(UnaryOperator<String> treePath) {
            this.treePath = treePath;
        }

        /**
         * Parses one output of the preprocessor.
         *
         * @throws MustCompile if a literal or the last declaration does not end, or at a comment, digraph or raw string
         */
        public Preprocessed parse(String output) throws MustCompile {
            Preprocessed whole = new Preprocessed(this);
            int start = 0;
            while (start < output.length()) {
                int end = endOfPiece(output, start);
                appendPiece(output.substring(start, end), whole);
                start = end;
            }
            if (whole.openDeclaration != null) {
                throw new MustCompile("the last declaration does not end");
            }
            return whole;
        }

        /**
         * Returns the offset of the next line marker that enters or leaves a file, or else the end of the output. Such
         * a marker has a flag after the file name, as in {@code # 12 "mm/swap.h" 2}. A marker that only changes the
         * line number ends with the file name's closing quote.
         */
        private static int endOfPiece(String output, int start) {
            int newlineBeforeMarker = output.indexOf("\n# ", start);
            while (newlineBeforeMarker >= 0) {
                int markerStart = newlineBeforeMarker + 1;
                int markerEnd = output.indexOf('\n', markerStart);
                boolean endsWithQuote = output.startsWith("\"", markerEnd - 1);
                if (!endsWithQuote) {
                    return markerStart;
                }
                newlineBeforeMarker = output.indexOf("\n# ", markerStart);
            }
            return output.length();
        }

        /** Parses a piece, or takes it from the cache, and adds it to the whole output. */
        private void appendPiece(String text, Preprocessed whole) throws MustCompile {
            if (whole.openDeclaration != null) {
                // A declaration goes on across an #include, so this piece cannot be parsed on its own.
                whole.read(text);
                return;
            }
            Preprocessed piece = cachedPieces.get(text);
            if (piece == null) {
                piece = new Preprocessed(this);
                piece.read(text);
                // Only the text of a header is likely to come again. A piece that ends inside a declaration cannot be
                // shared, since the next piece adds to that declaration.
                boolean isCacheable = piece.openDeclaration == null && piece.file.endsWith(".h");
                if (isCacheable) {
                    cachedPieces.put(text, piece);
                }
            }
            whole.declarations.addAll(piece.declarations);
            whole.files.addAll(piece.files);
            whole.openDeclaration = piece.openDeclaration;
        }
    }

    /** Parses a part of the output, line by line, and adds its declarations to this instance. */
    private void read(String piece) throws MustCompile {
        for (String text : piece.split("\n")) {
            if (text.startsWith("#")) {
                readDirective(text);
            } else {
                readCode(text);
            }
            line++;
        }
    }

    List<Declaration> declarations() {
        return declarations;
    }

    Set<String> files() {
        return files;
    }

    /** Returns the file that a line marker names, such as {@code # 12 "mm/swap.h" 2}. */
    static String markedFile(String marker) {
        return marker.substring(marker.indexOf('"') + 1, marker.lastIndexOf('"'));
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
            file = parser.treePath.apply(markedFile(text));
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
                    // A raw string starts with R" and has its own rules for quoting, which the lexer does not know.
                    boolean endsInRBeforeQuote = text.startsWith("R\"", lexer.end() - 1);
                    if (endsInRBeforeQuote) {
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
        DeclarationBuilder builder = openDeclaration == null ? new DeclarationBuilder(file, line) : openDeclaration;
        openDeclaration = builder;
        return builder;
    }

    private void finishDeclaration() {
        declarations.add(currentDeclaration().build(parser.identifierPool));
        openDeclaration = null;
    }
}
