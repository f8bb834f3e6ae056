package dev.pagetwin.checker.linux.series.reuse;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * The output of {@code gcc -E}, split into top-level {@link Declaration}s. The build compares these declarations before
 * and after a change to a header, to see whether an object file can be reused. {@link Parser#parse} makes an instance.
 *
 * <p>Besides code, the output has <em>line markers</em> such as {@code # 12 "mm/swap.h" 2}. That marker says that the
 * next line is line 12 of mm/swap.h.
 */
public final class Preprocessed {
    /**
     * The word that gcc is told to put in place of {@code __COUNTER__}. Macros use the counter to make unique names.
     * With the real counter, one more use in a header would renumber all later names, and their declarations would seem
     * changed.
     */
    public static final String COUNTER = "PAGETWIN_COUNTER";

    private final List<Declaration> declarations;
    /** The files that the line markers name. */
    private final Set<String> files;

    private Preprocessed(List<Declaration> declarations, Set<String> files) {
        this.declarations = declarations;
        this.files = files;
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
     * Parses many outputs. Most of their text comes from the same headers. So an output is cut into <em>pieces</em>
     * wherever it enters or leaves a file, and each distinct piece of a header is parsed only once.
     */
    public static final class Parser {
        /** Turns gcc's name of a file into its path in the kernel tree. */
        private final UnaryOperator<String> treePath;
        /** The parsed pieces of headers, by their text. */
        private final Map<String, DeclarationReader> cachedPieces = new HashMap<>();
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
            DeclarationReader whole = new DeclarationReader(treePath, identifierPool);
            int start = 0;
            while (start < output.length()) {
                int end = endOfPiece(output, start);
                appendPiece(output.substring(start, end), whole);
                start = end;
            }
            if (whole.isInsideDeclaration()) {
                throw new MustCompile("the last declaration does not end");
            }
            return new Preprocessed(whole.declarations(), whole.files());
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
        private void appendPiece(String text, DeclarationReader whole) throws MustCompile {
            if (whole.isInsideDeclaration()) {
                // A declaration goes on across an #include, so this piece cannot be parsed on its own.
                whole.read(text);
                return;
            }
            DeclarationReader piece = cachedPieces.get(text);
            if (piece == null) {
                piece = new DeclarationReader(treePath, identifierPool);
                piece.read(text);
                // Only the text of a header is likely to come again. A piece that ends inside a declaration cannot be
                // shared, since the next piece adds to that declaration.
                boolean isCacheable =
                        !piece.isInsideDeclaration() && piece.currentFile().endsWith(".h");
                if (isCacheable) {
                    cachedPieces.put(text, piece);
                }
            }
            whole.append(piece);
        }
    }
}
