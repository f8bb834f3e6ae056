package dev.pagetwin.checker.linux.common.csyntax;

import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Groups the tokens of a C or assembly file into {@link Unit}s: statements, declarations, directives, labels, braces,
 * and the heads of functions, branches and loops. It does not preprocess, and so relies on the kernel's coding style
 * instead of C's full grammar.
 *
 * <p>A directive or a line of assembly is one unit. Other tokens are collected as <em>pending</em> until one of them
 * completes a unit. For example, <code>int f(int a) { if (a) return 1; }</code> becomes:
 *
 * <pre>
 * int f(int a)   SIGNATURE, ended by the brace that follows
 * {              OPEN
 * if (a)         CONTROL, ended by its closing parenthesis
 * return 1;      STATEMENT, ended by its semicolon
 * }              CLOSE
 * </pre>
 *
 * <p>A unit does not end while a bracket is open, so an initialiser or a struct's body stays in one unit. But a closing
 * brace at the left margin always ends a function.
 */
final class UnitParser {
    private static final Set<String> CONTROL_KEYWORDS = Set.of("if", "for", "while", "switch");
    private static final Set<String> OPENING_BRACKETS = Set.of("(", "[", "{");
    private static final Set<String> CLOSING_BRACKETS = Set.of(")", "]", "}");

    private final List<Unit> units = new ArrayList<>();

    /** The tokens of the unit that has not ended yet. */
    private final List<Token> pending = new ArrayList<>();

    /** The number of unclosed brackets among the pending tokens. */
    private int openBrackets;

    private final BlockNesting nesting = new BlockNesting();

    private UnitParser() {}

    /** Groups the tokens of a file into units. {@code assembly} says whether the file is assembly, and not C. */
    static List<Unit> parse(List<Token> tokens, boolean assembly) {
        UnitParser parser = new UnitParser();
        LineParser lineParser = new LineParser();
        List<Token> line = new ArrayList<>();
        for (int i = 0; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            if (!token.directive() && !assembly) {
                // A token of C. The last token of the file is treated as if a semicolon followed.
                String next = i + 1 < tokens.size() ? tokens.get(i + 1).text() : ";";
                parser.accept(token, next);
                continue;
            }
            // A token of a directive or of assembly. Collect the line up to its end-of-line marker.
            line.add(token);
            if (token.text().equals(Token.END)) {
                parser.units.add(token.directive() ? LineParser.directive(line) : lineParser.assemblyLine(line));
                line.clear();
            }
        }
        parser.endUnit(Kind.STATEMENT);
        return parser.units;
    }

    /** Takes one token of C. {@code next} is the text of the token after it. */
    private void accept(Token token, String next) {
        String text = token.text();
        if (text.equals("}") && braceClosesBlock(token)) {
            closeBlock(token);
        } else if (text.equals("{") && openBrackets == 0 && braceOpensCode()) {
            openBlock(token);
        } else {
            addPending(token, next);
        }
    }

    /**
     * Whether a closing brace ends a block of code, and does not belong to the pending tokens, as in an initialiser.
     */
    private boolean braceClosesBlock(Token brace) {
        // The count of brackets can be too high, because both arms of an #ifdef may open the same bracket. In the
        // kernel's style, a brace at the left margin ends the function, so trust that over the count.
        boolean isAtLeftMargin = brace.firstColumn();
        return nesting.isInFunction() && (openBrackets == 0 || isAtLeftMargin);
    }

    /** Whether a brace after the pending tokens starts code, and not an initialiser or a type. */
    private boolean braceOpensCode() {
        List<String> words = pendingWords();
        if (words.isEmpty()) {
            return true;
        }
        // Code follows a parenthesis, as in "int f(void) {", and a type does not: "struct s {". The exception is a
        // value such as "x = (struct s) {".
        boolean isValue = words.contains("=") || words.contains("return");
        return !isValue && words.getLast().equals(")");
    }

    private void openBlock(Token brace) {
        if (nesting.isInFunction()) {
            endUnit(Kind.STATEMENT);
        } else {
            endUnit(Kind.SIGNATURE, DeclarationWords.functionName(pendingWords()));
        }
        boolean isBodyOfBranchOrLoop = !units.isEmpty() && units.getLast().is(Kind.CONTROL);
        nesting.enterBlock(isBodyOfBranchOrLoop);
        units.add(Unit.of(Kind.OPEN, /* name= */ "", nesting.depth(), List.of(brace)));
    }

    private void closeBlock(Token brace) {
        endUnit(Kind.STATEMENT);
        int depthInside = nesting.leaveBlock(brace);
        units.add(Unit.of(Kind.CLOSE, /* name= */ "", depthInside, List.of(brace)));
        openBrackets = 0;
    }

    /** Adds a token to the pending unit, and ends that unit if the token completes it. */
    private void addPending(Token token, String next) {
        String text = token.text();
        pending.add(token);
        if (OPENING_BRACKETS.contains(text)) {
            openBrackets++;
        } else if (CLOSING_BRACKETS.contains(text) && openBrackets > 0) {
            openBrackets--;
        }
        if (openBrackets > 0) {
            return;
        }
        if (nesting.isInFunction()) {
            endIfCompleteInFunction(text, next);
        } else {
            endIfCompleteAtTopLevel(text, next);
        }
    }

    /** Ends the pending unit if its last token completes a statement, a label or the head of a branch or loop. */
    private void endIfCompleteInFunction(String last, String next) {
        if (last.equals(";")) {
            endUnit(Kind.STATEMENT);
            nesting.leaveBodiesWithoutBraces();
        } else if (last.equals(":") && (pending.get(0).text().equals("case") || pending.size() == 2)) {
            // Either "case X:", or a name and a colon. Any other colon belongs to an expression.
            endUnit(Kind.LABEL);
        } else if (last.equals("do") || last.equals("else") || (last.equals(")") && isHeadOfBranchOrLoop(next))) {
            endUnit(Kind.CONTROL);
            nesting.enterBranchOrLoop();
        }
    }

    /** Whether the pending tokens, which end with a parenthesis, are a head such as {@code if (a)}. */
    private boolean isHeadOfBranchOrLoop(String next) {
        String first = pending.get(0).text();
        // A loop macro, such as for_each_vma(), looks like a call. The difference is that a brace or a name follows it,
        // and no semicolon. "return (x) y" and "typeof(x) y" also fit that pattern, but are not loops.
        boolean isLoopMacro = pending.size() > 2
                && pending.get(1).text().equals("(")
                && Token.isName(first)
                && !first.equals("return")
                && !first.contains("typeof")
                && (next.equals("{") || Token.isName(next));
        return !next.equals(";") && (CONTROL_KEYWORDS.contains(first) || isLoopMacro);
    }

    /**
     * Outside a function, a semicolon ends the pending unit. A macro call may lack its semicolon, so a closing
     * parenthesis ends the unit too if {@code static} follows.
     */
    private void endIfCompleteAtTopLevel(String last, String next) {
        if (last.equals(";") || (last.equals(")") && next.equals("static"))) {
            units.addAll(TopLevelParser.parse(pending));
            pending.clear();
        }
    }

    private List<String> pendingWords() {
        return pending.stream().map(Token::text).toList();
    }

    private void endUnit(Kind kind) {
        endUnit(kind, /* name= */ "");
    }

    /** Makes a unit of the pending tokens, if any. {@code name} is what the unit defines, or empty. */
    private void endUnit(Kind kind, String name) {
        if (!pending.isEmpty()) {
            units.add(Unit.of(kind, name, nesting.depth(), pending));
            pending.clear();
        }
    }
}
