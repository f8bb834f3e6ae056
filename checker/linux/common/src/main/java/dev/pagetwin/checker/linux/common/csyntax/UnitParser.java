package dev.pagetwin.checker.linux.common.csyntax;

import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;

/**
 * Groups the tokens of a C or assembly file into {@link Unit}s: statements, declarations, directives, labels, braces,
 * and the heads of functions, branches and loops. It does not preprocess, and so relies on the kernel's coding style
 * instead of C's full grammar.
 *
 * <p>A directive or a line of assembly is one unit. Other tokens are collected as <em>pending</em> until one of them
 * completes a unit:
 *
 * <ul>
 *   <li>The opening brace of a block of code ends the pending unit. Outside a function, that unit is the signature of
 *       the function that begins here.
 *   <li>Inside a function, a semicolon ends a statement, and a colon ends a label. A closing parenthesis ends the head
 *       of a branch or loop, such as {@code if (x)}.
 *   <li>Outside a function, a semicolon ends a declaration or a definition.
 * </ul>
 *
 * <p>Nothing ends while a bracket is open, so an initialiser or a struct's body stays in one unit.
 */
final class UnitParser {
    private static final Set<String> CONTROL_KEYWORDS = Set.of("if", "for", "while", "switch");

    private final List<Unit> units = new ArrayList<>();

    /** The tokens of the unit that has not ended yet. */
    private final List<Token> pending = new ArrayList<>();

    /** The value of {@link #depth} inside each open pair of braces, innermost first. */
    private final Deque<Integer> openBlocks = new ArrayDeque<>();
    /** How deeply the current token is nested in blocks, branches and loops: 0 outside a function, 1 in its body. */
    private int depth;

    /** The number of unclosed brackets among the pending tokens. */
    private int openBrackets;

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
        parser.endUnit(Kind.STATEMENT, "");
        return parser.units;
    }

    /** Takes one token of C. {@code next} is the text of the token after it. */
    private void accept(Token token, String next) {
        String text = token.text();
        // In a function, a "}" normally closes a block. But if the pending tokens have an open bracket, the "}" belongs
        // to them, as in an initialiser. A "}" in the first column closes a block even then.
        boolean closesBlock = text.equals("}") && depth > 0 && (openBrackets == 0 || token.firstColumn());
        if (closesBlock) {
            closeBlock(token);
        } else if (text.equals("{") && openBrackets == 0 && braceOpensCode()) {
            openBlock(token);
        } else {
            addPending(token, next);
        }
    }

    private void openBlock(Token brace) {
        if (depth == 0) {
            endUnit(Kind.SIGNATURE, DeclarationWords.functionName(pendingWords()));
        } else {
            endUnit(Kind.STATEMENT, "");
        }
        // The brace raises the depth, unless it follows the head of a branch or loop, which has done so already.
        boolean followsControlHead =
                !units.isEmpty() && units.get(units.size() - 1).is(Kind.CONTROL);
        if (!followsControlHead) {
            depth++;
        }
        openBlocks.push(depth);
        units.add(Unit.of(Kind.OPEN, "", depth, List.of(brace)));
    }

    /** Adds a token to the pending unit, and ends that unit if the token completes it. */
    private void addPending(Token token, String next) {
        String text = token.text();
        pending.add(token);
        if ("([{".contains(text)) {
            openBrackets++;
        } else if (")]}".contains(text) && openBrackets > 0) {
            openBrackets--;
        }
        if (openBrackets == 0 && depth > 0) {
            endInsideFunction(text, next);
        } else if (openBrackets == 0 && endsTopLevelUnit(text, next)) {
            endOutsideFunction();
        }
    }

    /**
     * Whether a token ends a unit outside a function. Normally only a semicolon does. But a macro call may lack its
     * semicolon, so a closing parenthesis also ends the unit if the next token is {@code static}.
     */
    private static boolean endsTopLevelUnit(String text, String next) {
        return text.equals(";") || (text.equals(")") && next.equals("static"));
    }

    /** Ends the pending statement, adds the unit for a closing brace, and returns to the enclosing block. */
    private void closeBlock(Token brace) {
        endUnit(Kind.STATEMENT, "");
        // Counting braces is unreliable, because both arms of an #ifdef may open the same block. So a closing brace in
        // the first column of a line always ends the function.
        int braceDepth = brace.firstColumn() ? 1 : openBlocks.element();
        units.add(Unit.of(Kind.CLOSE, /* name= */ "", braceDepth, List.of(brace)));
        openBlocks.pop();
        if (brace.firstColumn()) {
            openBlocks.clear();
        }
        depth = openBlocks.isEmpty() ? 0 : openBlocks.element();
        openBrackets = 0;
    }

    /** Whether a brace after the pending tokens starts code, and not an initialiser or a type. */
    private boolean braceOpensCode() {
        List<String> words = pendingWords();
        if (words.isEmpty()) {
            return true;
        }
        boolean isValue = words.contains("=") || words.contains("return");
        return !isValue && words.get(words.size() - 1).equals(")");
    }

    /**
     * Inside a function, ends the pending unit if its last token completes a statement, a label or the head of a loop
     * or branch.
     */
    private void endInsideFunction(String text, String next) {
        String first = pending.get(0).text();
        // A loop macro, such as for_each_vma(), looks like a call. The difference is that a brace or a name follows it,
        // and no semicolon. "return (x) y" and "typeof(x) y" also fit that pattern, but are not loops.
        boolean isLoopMacro = pending.size() > 2
                && pending.get(1).text().equals("(")
                && Token.isName(first)
                && !first.equals("return")
                && !first.contains("typeof")
                && (next.equals("{") || Token.isName(next));
        boolean endsHead = text.equals(")") && !next.equals(";") && (CONTROL_KEYWORDS.contains(first) || isLoopMacro);
        if (text.equals(";")) {
            endUnit(Kind.STATEMENT, "");
            // The statement also ends the body of any branch or loop without braces.
            depth = openBlocks.element();
        } else if (text.equals(":") && (first.equals("case") || pending.size() == 2)) {
            // Either "case X:", or a name and a colon. Any other colon belongs to an expression.
            endUnit(Kind.LABEL, "");
        } else if (text.equals("do") || text.equals("else") || endsHead) {
            endUnit(Kind.CONTROL, "");
            depth++;
        }
    }

    /**
     * Outside a function, classifies and ends the pending unit. It is an enum, a variable made by a macro such as
     * {@code DEFINE_MUTEX(name)}, a declaration without a definition, or the definition of a variable or type.
     */
    private void endOutsideFunction() {
        List<String> words = pendingWords();
        int brace = words.indexOf("{");
        // In "enum {" and "enum name {", the keyword is one of the two words before the brace.
        boolean isEnum =
                brace > 0 && words.subList(Math.max(0, brace - 2), brace).contains("enum");
        boolean isDefineMacro =
                words.stream().limit(2).anyMatch(word -> word.startsWith("DEFINE_")) && words.contains("(");
        if (isEnum) {
            addEnumerators(brace);
        } else if (isDefineMacro) {
            // The macro, which may follow "static", defines the name that is its first argument.
            endUnit(Kind.DEFINITION, words.get(words.indexOf("(") + 1));
        } else if (brace < 0 && DeclarationWords.onlyDeclares(words)) {
            endUnit(Kind.DECLARATION, "");
        } else {
            endUnit(Kind.DEFINITION, DeclarationWords.definedName(words));
        }
    }

    /** Adds a definition for each enumerator of the pending enum, whose opening brace is at this index. */
    private void addEnumerators(int brace) {
        int start = brace + 1;
        for (int i = start; i < pending.size(); i++) {
            // A comma or the closing brace ends the enumerator that begins at "start".
            if (",}".contains(pending.get(i).text())) {
                String name = pending.get(start).text();
                if (Token.isName(name)) {
                    units.add(Unit.of(Kind.DEFINITION, name, /* depth= */ 0, pending.subList(start, i)));
                }
                start = i + 1;
            }
        }
        pending.clear();
    }

    private List<String> pendingWords() {
        return pending.stream().map(Token::text).toList();
    }

    /** Makes a unit of the pending tokens, if any. {@code name} is what the unit defines, or empty. */
    private void endUnit(Kind kind, String name) {
        if (!pending.isEmpty()) {
            units.add(Unit.of(kind, name, depth, pending));
            pending.clear();
        }
    }
}
