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
 * The output of {@code gcc -E}, split into top-level {@link Declaration}s. A {@link Parser} makes it.
 *
 * <p>The output consists of code, pragmas and <em>line markers</em> such as {@code # 12 "mm/swap.h" 2}, which give the
 * number and the file of the next line. Code is split into tokens for a {@link DeclarationBuilder}, which tells where
 * each declaration ends. Rare syntax that could be misread throws {@link MustCompile}, so that the object is compiled
 * and not reused.
 */
public final class Preprocessed {
    /**
     * The word that gcc is told to put in place of {@code __COUNTER__}. With the real counter, one more use in a header
     * would change all the generated names after it.
     */
    public static final String COUNTER = "PAGETWIN_COUNTER";

    /** The characters of which operators with several characters consist. */
    private static final String OPERATORS = "+-<>=&|!/%^.:";
    /** C's other spellings of braces and square brackets, which would upset the counting of brackets. */
    private static final Pattern DIGRAPH = Pattern.compile("<[%:]|[%:]>");

    private final List<Declaration> declarations = new ArrayList<>();
    /** The files that the line markers have named. */
    private final Set<String> files = new HashSet<>();

    private final Parser parser;

    /** The declaration that is being read, or null between declarations. */
    private @Nullable DeclarationBuilder unfinished;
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
        private final UnaryOperator<String> treePath;
        /** The parsed pieces of headers, by their text. */
        private final Map<String, Preprocessed> pieces = new HashMap<>();
        /** A pool of identifiers, which all declarations share. */
        private final Map<String, String> words = new HashMap<>();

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
                append(output.substring(start, end), whole);
                start = end;
            }
            if (whole.unfinished != null) {
                throw new MustCompile("the last declaration does not end");
            }
            return whole;
        }

        /** Finds the next line marker that enters or leaves a file. Such a marker has flags after the name. */
        private static int endOfPiece(String output, int start) {
            for (int at = output.indexOf("\n# ", start); at >= 0; at = output.indexOf("\n# ", at + 1)) {
                int endOfMarker = output.indexOf('\n', at + 1);
                boolean endsWithFileName = output.startsWith("\"", endOfMarker - 1);
                if (!endsWithFileName) {
                    return at + 1;
                }
            }
            return output.length();
        }

        /** Parses a piece, or takes it from the cache, and adds it to the whole output. */
        private void append(String text, Preprocessed whole) throws MustCompile {
            if (whole.unfinished != null) {
                // A declaration goes on across an #include, so this piece cannot be parsed on its own.
                whole.read(text);
                return;
            }
            Preprocessed piece = pieces.get(text);
            if (piece == null) {
                piece = new Preprocessed(this);
                piece.read(text);
                boolean isCacheable = piece.unfinished == null && piece.file.endsWith(".h");
                if (isCacheable) {
                    pieces.put(text, piece);
                }
            }
            whole.declarations.addAll(piece.declarations);
            whole.files.addAll(piece.files);
            whole.unfinished = piece.unfinished;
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

    /** Reads a line marker or a pragma. The {@code #define} and {@code #undef} lines of {@code gcc -dU} are skipped. */
    private void readDirective(String text) {
        if (text.startsWith("# ")) {
            int numberStart = "# ".length();
            int nextLine = Integer.parseUnsignedInt(text, numberStart, text.indexOf(' ', numberStart), 10);
            // The caller adds 1 after each line, also after this marker.
            line = nextLine - 1;
            file = parser.treePath.apply(markedFile(text));
            files.add(file);
        } else if (!text.startsWith("#define ") && !text.startsWith("#undef ")) {
            boolean standsAlone = unfinished == null;
            currentDeclaration().addPragma(text);
            if (standsAlone) {
                finishDeclaration();
            }
        }
    }

    private void readCode(String text) throws MustCompile {
        if (unfinished != null && !text.isBlank()) {
            unfinished.moveTo(file, line);
        }
        Lexer lexer = new Lexer(text);
        while (lexer.next()) {
            switch (lexer.kind()) {
                case WORD -> {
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
        // Adjacent operators count as one token, so that a space between them counts as a change.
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
        // Few operators have these characters, and the pattern is slow.
        boolean possible = operators.indexOf('%') >= 0 || operators.indexOf(':') >= 0;
        return possible && DIGRAPH.matcher(operators).find();
    }

    /** Returns the declaration that is being read, and starts one if there is none. */
    private DeclarationBuilder currentDeclaration() {
        DeclarationBuilder builder = unfinished == null ? new DeclarationBuilder(file, line) : unfinished;
        unfinished = builder;
        return builder;
    }

    private void finishDeclaration() {
        declarations.add(currentDeclaration().build(parser.words));
        unfinished = null;
    }
}
