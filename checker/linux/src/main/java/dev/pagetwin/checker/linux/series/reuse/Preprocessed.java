package dev.pagetwin.checker.linux.series.reuse;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The output of {@code gcc -E}, split into top-level declarations. */
public final class Preprocessed {
    /** The fixed definition of {@code __COUNTER__}. Otherwise one more use would rename all that follows. */
    public static final String COUNTER = "PAGETWIN_COUNTER";

    private static final String OPERATORS = "+-<>=&|!/%^.:";
    private static final Pattern DIGRAPH = Pattern.compile("<[%:]|[%:]>");
    private static final String[] CHARACTERS =
            IntStream.range(0, 128).mapToObj(Character::toString).toArray(String[]::new);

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
         * @throws MustCompile if a literal or the last declaration does not end, or at a digraph or raw string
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
        int start = 0;
        while (start < text.length()) {
            start = text.charAt(start) <= ' ' ? start + 1 : readToken(text, start);
        }
    }

    /** Reads the token at a position, and returns its end. Adjacent operators count as one token. */
    private int readToken(String text, int start) throws MustCompile {
        char first = text.charAt(start);
        int end = start + 1;
        if (isWordPart(first)) {
            end = endOfWord(text, start);
            if (text.startsWith("R\"", end - 1)) {
                throw new MustCompile("may have a raw string");
            }
            current().word(text.substring(start, end));
        } else if (first == '"' || first == '\'') {
            end = endOfLiteral(text, start);
            current().literal(text.substring(start, end));
        } else {
            while (end < text.length() && OPERATORS.indexOf(first) >= 0 && OPERATORS.indexOf(text.charAt(end)) >= 0) {
                end++;
            }
            if (end > start + 1 && DIGRAPH.matcher(text).region(start, end).find()) {
                throw new MustCompile("has a digraph");
            }
            if (current().punctuation(end == start + 1 ? CHARACTERS[first] : text.substring(start, end))) {
                finishDeclaration();
            }
        }
        return end;
    }

    static int endOfWord(String text, int start) {
        int end = start;
        while (end < text.length() && isWordPart(text.charAt(end))) {
            end++;
        }
        return end;
    }

    private static boolean isWordPart(char c) {
        return c >= 'a' && c <= 'z' || c == '_' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '$' || c > '~';
    }

    private static int endOfLiteral(String text, int start) throws MustCompile {
        for (int i = start + 1; i < text.length(); i += text.charAt(i) == '\\' ? 2 : 1) {
            if (text.charAt(i) == text.charAt(start)) {
                return i + 1;
            }
        }
        throw new MustCompile("a literal does not end");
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
