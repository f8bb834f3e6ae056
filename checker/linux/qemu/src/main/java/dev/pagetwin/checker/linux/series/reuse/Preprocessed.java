package dev.pagetwin.checker.linux.series.reuse;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/** The output of {@code gcc -E}, split into top-level {@link Declaration}s. */
public final class Preprocessed {
    /**
     * Replaces {@code __COUNTER__}. With the real counter, one more use in a header would renumber all later unique
     * names, and their declarations would seem changed.
     */
    public static final String COUNTER = "PAGETWIN_COUNTER";

    private final List<Declaration> declarations;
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

    static String markedFile(String marker) {
        return marker.substring(marker.indexOf('"') + 1, marker.lastIndexOf('"'));
    }

    /**
     * Most text comes from the same headers. So an output is cut into <em>pieces</em> wherever it enters or leaves a
     * file, and each distinct piece of a header is parsed only once.
     */
    public static final class Parser {
        private final UnaryOperator<String> treePath;
        private final Map<String, DeclarationReader> cachedPieces = new HashMap<>();
        private final Map<String, String> identifierPool = new HashMap<>();

        public Parser(UnaryOperator<String> treePath) {
            this.treePath = treePath;
        }

        /**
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

        /** A line marker that enters or leaves a file has a flag after the name, as in {@code # 12 "mm/swap.h" 2}. */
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
