package dev.pagetwin.checker.linux.common.csyntax;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** A preprocessor conditional, from {@code #if} to {@code #endif}. */
public record IfSection(List<Arm> arms) {
    /**
     * {@code last} is the line of the directive that ends the arm, or {@link Integer#MAX_VALUE} if the {@code #endif}
     * is missing.
     */
    public record Arm(Unit directive, int last) {
        public int first() {
            return directive.first();
        }

        public boolean containsInsertionBefore(int line) {
            return first() < line && line <= last;
        }

        /**
         * The condition as that of an {@code #if}: {@code #ifndef X} gives {@code ! defined X}, and {@code #else} gives
         * {@code 1}.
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

    public static List<IfSection> in(SourceFile file) {
        List<List<Unit>> sections = new ArrayList<>();
        Deque<List<Unit>> openSections = new ArrayDeque<>();
        for (Unit unit : file.units()) {
            if (unit.kind() != Unit.Kind.IF_DIRECTIVE) {
                continue;
            }
            // A stray #else, #elif or #endif begins a section too.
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

    private static String keywordOf(Unit directive) {
        return directive.words().get(1);
    }
}
