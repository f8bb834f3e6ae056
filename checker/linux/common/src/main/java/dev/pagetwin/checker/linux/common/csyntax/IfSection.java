package dev.pagetwin.checker.linux.common.csyntax;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * A preprocessor conditional, from {@code #if} to {@code #endif}. Its arms are the {@code #if} part and each
 * {@code #elif} and {@code #else} part, in their order.
 */
public record IfSection(List<Arm> arms) {
    /**
     * One arm: a directive, and the code that it controls.
     *
     * @param last the line of the directive that ends the arm; {@link Integer#MAX_VALUE} if the {@code #endif} is
     *     missing
     */
    public record Arm(Unit directive, int last) {
        /** The line of the arm's own directive. */
        public int first() {
            return directive.first();
        }

        /** Whether code inserted just before this line would be inside the arm. */
        public boolean containsInsertionBefore(int line) {
            return first() < line && line <= last;
        }

        /**
         * Returns the tokens of the arm's condition, rewritten as the expression of an {@code #if}. For example,
         * {@code #ifndef X} gives {@code ! defined X}, and {@code #else} gives {@code 1}.
         */
        public List<String> condition() {
            // A directive's tokens are "#", its keyword, its operands, and an end-of-line marker.
            List<String> words = directive.words();
            List<String> condition = new ArrayList<>();
            switch (words.get(1)) {
                case "else" -> {
                    return List.of("1");
                }
                case "ifdef", "elifdef" -> condition.add("defined");
                case "ifndef", "elifndef" -> condition.addAll(List.of("!", "defined"));
                default -> {}
            }
            List<String> operands = words.subList(2, words.size() - 1);
            for (String word : operands) {
                condition.add(word.strip());
            }
            return condition;
        }
    }

    /** Returns all conditionals of a file, ordered by their first lines. */
    public static List<IfSection> in(SourceFile file) {
        // A section is collected as the list of its directives. The stack has the sections whose #endif is yet to come.
        List<List<Unit>> sections = new ArrayList<>();
        Deque<List<Unit>> openSections = new ArrayDeque<>();
        for (Unit unit : file.units()) {
            if (unit.kind() != Unit.Kind.IF_DIRECTIVE) {
                continue;
            }
            // #if, #ifdef and #ifndef begin a section. So does a stray #else, #elif or #endif that has no #if.
            if (keywordOf(unit).startsWith("if") || openSections.isEmpty()) {
                List<Unit> section = new ArrayList<>();
                openSections.push(section);
                sections.add(section);
            }
            openSections.element().add(unit);
            if (isEndif(unit)) {
                openSections.pop();
            }
        }
        return sections.stream().map(IfSection::of).toList();
    }

    private static IfSection of(List<Unit> directives) {
        List<Arm> arms = new ArrayList<>();
        for (int i = 0; i < directives.size() && !isEndif(directives.get(i)); i++) {
            int last = i + 1 < directives.size() ? directives.get(i + 1).first() : Integer.MAX_VALUE;
            arms.add(new Arm(directives.get(i), last));
        }
        return new IfSection(arms);
    }

    private static boolean isEndif(Unit directive) {
        return keywordOf(directive).equals("endif");
    }

    /** The token after the {@code #}, such as {@code ifdef}. */
    private static String keywordOf(Unit directive) {
        return directive.words().get(1);
    }
}
