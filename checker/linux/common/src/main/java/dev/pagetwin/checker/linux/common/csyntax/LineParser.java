package dev.pagetwin.checker.linux.common.csyntax;

import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.List;

/** Makes one {@link Unit} of a preprocessor directive or of a line of assembly, for {@link UnitParser}. */
final class LineParser {
    /** The assembler macro that is being defined, or empty. */
    private String macro = "";

    static Unit directive(List<Token> line) {
        String word = line.get(1).text();
        if (word.equals("define")) {
            return Unit.of(Kind.DEFINITION, line.get(2).text(), /* depth= */ 0, line);
        }
        boolean isConditional = word.matches("if.*|el.*|endif");
        return Unit.of(isConditional ? Kind.IF_DIRECTIVE : Kind.DECLARATION, /* name= */ "", /* depth= */ 0, line);
    }

    /** Each line of an assembler macro counts as a definition of that macro. */
    Unit assemblyLine(List<Token> line) {
        // The dot of an assembler directive is a token of its own.
        String start = line.get(0).text() + line.get(1).text();
        if (start.equals(".macro")) {
            macro = line.get(2).text();
        }
        boolean definesConstant = start.matches("\\.(equ|set)") && macro.isEmpty();
        String name = definesConstant ? line.get(2).text() : macro;
        if (start.equals(".endm")) {
            macro = "";
        }
        if (!name.isEmpty()) {
            return Unit.of(Kind.DEFINITION, name, /* depth= */ 0, line);
        }
        // The last token is the end-of-line marker, so a label's colon is the token before it.
        if (line.get(line.size() - 2).text().equals(":")) {
            return Unit.of(Kind.LABEL, /* name= */ "", /* depth= */ 1, line);
        }
        // Directives and the SYM_ and EXPORT_ macros declare. But .inst is an instruction, and .L a local label.
        boolean declares = start.matches("(\\.(?!inst|L)|SYM_|EXPORT_).*");
        return Unit.of(declares ? Kind.DECLARATION : Kind.STATEMENT, /* name= */ "", /* depth= */ 1, line);
    }
}
