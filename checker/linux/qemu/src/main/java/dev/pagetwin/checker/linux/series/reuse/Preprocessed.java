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

/** The output of {@code gcc -E}, split into top-level declarations. */
public final class Preprocessed {
    /** The fixed definition of {@code __COUNTER__}. Otherwise one more use would rename all that follows. */
    public static final String COUNTER = "PAGETWIN_COUNTER";

    private static final String OPERATORS = "+-<>=&|!/%^.:";
    private static final Pattern DIGRAPH = Pattern.compile("<[%:]|[%:]>");

    private final List<Declaration> declarations = new ArrayList<>();
    private final Set<String> files = new HashSet<>();
    private final Parser parser;

    private @Nullable DeclarationBuilder unfinished;
    private String file = "";
    private int line;

    private Preprocessed(Parser parser) {
        this.parser = parser;
    }

    /** Parses many outputs. Most of their text comes from the same headers, and is parsed only once. */
    public static final class Parser {
        private final UnaryOperator<String> treePath;
        private final Map<String, Preprocessed> pieces = new HashMap<>();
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
                if (!output.startsWith("\"", output.indexOf('\n', at + 1) - 1)) {
                    return at + 1;
                }
            }
            return output.length();
        }

        private void append(String text, Preprocessed whole) throws MustCompile {
            if (whole.unfinished != null) {
                whole.read(text);
                return;
            }
            Preprocessed piece = pieces.get(text);
            if (piece == null) {
                piece = new Preprocessed(this);
                piece.read(text);
                if (piece.unfinished == null && piece.file.endsWith(".h")) {
                    pieces.put(text, piece);
                }
            }
            whole.declarations.addAll(piece.declarations);
            whole.files.addAll(piece.files);
            whole.unfinished = piece.unfinished;
        }
    }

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

    private void readDirective(String text) {
        if (text.startsWith("# ")) {
            line = Integer.parseUnsignedInt(text, 2, text.indexOf(' ', 2), 10) - 1;
            file = parser.treePath.apply(markedFile(text));
            files.add(file);
        } else if (!text.startsWith("#define ") && !text.startsWith("#undef ")) {
            boolean standsAlone = unfinished == null;
            current().pragma(text);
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
                    if (text.startsWith("R\"", lexer.end() - 1)) {
                        throw new MustCompile("may have a raw string");
                    }
                    current().word(lexer.text());
                }
                case LITERAL -> current().literal(lexer.text());
                case PUNCTUATION -> readPunctuation(lexer);
                default -> throw new MustCompile("has a comment after preprocessing");
            }
        }
    }

    private void readPunctuation(Lexer lexer) throws MustCompile {
        // Adjacent operators count as one token, so that a space between them counts as a change.
        lexer.joinAdjacent(OPERATORS);
        String token = lexer.text();
        if (token.charAt(0) == '"' || token.charAt(0) == '\'') {
            throw new MustCompile("a literal does not end");
        }
        if (token.length() > 1 && hasDigraph(token)) {
            throw new MustCompile("has a digraph");
        }
        if (current().punctuation(token)) {
            finishDeclaration();
        }
    }

    private static boolean hasDigraph(String operators) {
        // Few operators have these characters, and the pattern is slow.
        boolean possible = operators.indexOf('%') >= 0 || operators.indexOf(':') >= 0;
        return possible && DIGRAPH.matcher(operators).find();
    }

    private DeclarationBuilder current() {
        DeclarationBuilder builder = unfinished == null ? new DeclarationBuilder(file, line) : unfinished;
        unfinished = builder;
        return builder;
    }

    private void finishDeclaration() {
        declarations.add(current().build(parser.words));
        unfinished = null;
    }
}
