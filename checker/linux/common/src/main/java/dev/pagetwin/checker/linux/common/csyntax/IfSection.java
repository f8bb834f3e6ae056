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
     * The code after one directive.
     *
     * @param last the line of the directive that ends the arm; {@link Integer#MAX_VALUE} if the {@code #endif} is
     *     missing
     */
    public record Arm(Unit directive, int last) {
        /** The line of the arm's own directive. */
        public int first() {
            return directive.first();
        }

        /** Whether the place just before a line is in this arm. */
        public boolean reaches(int line) {
            return first() < line && line <= last;
        }

        /** The tokens of the condition as {@code #if} would have them. For {@code #else} that is 1. */
        public List<String> condition() {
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
            for (String word : words.subList(2, words.size() - 1)) {
                condition.add(word.strip());
            }
            return condition;
        }
    }

    /** The sections of a file in the order of their beginnings, so an outer one precedes those in it. */
    public static List<IfSection> in(SourceFile file) {
        List<List<Unit>> sections = new ArrayList<>();
        Deque<List<Unit>> open = new ArrayDeque<>();
        for (Unit unit : file.units()) {
            if (unit.kind() != Unit.Kind.CONDITIONAL) {
                continue;
            }
            if (unit.words().get(1).startsWith("if") || open.isEmpty()) {
                open.push(new ArrayList<>());
                sections.add(open.element());
            }
            open.element().add(unit);
            if (isEndif(unit)) {
                open.pop();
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
        return directive.words().get(1).equals("endif");
    }
}
