package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.csyntax.SourceFile;
import dev.pagetwin.checker.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.kbuild.Guards;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The arms of a file's {@code #if}s, and whether the line table or the config shows that they were compiled. */
record Conditionals(SourceFile file, List<Arm> arms) {
    /** A three-valued truth, ordered so that "and" is the minimum and "or" the maximum. */
    enum Truth {
        NO,
        UNKNOWN,
        YES;

        Truth not() {
            return values()[YES.ordinal() - ordinal()];
        }

        Truth and(Truth other) {
            return compareTo(other) < 0 ? this : other;
        }

        Truth or(Truth other) {
            return compareTo(other) > 0 ? this : other;
        }
    }

    /**
     * One arm, from the line of its directive to that of the next.
     *
     * @param fallback whether an earlier arm is built in its place
     */
    record Arm(int first, int last, Truth built, boolean fallback) {
        boolean contains(int line) {
            return first < line && line < last;
        }
    }

    static Conditionals of(SourceFile file, LineTable table, Set<String> options) {
        List<Arm> arms = new ArrayList<>();
        Deque<List<Unit>> open = new ArrayDeque<>();
        BitSet code = table.lines(file.path());
        for (Unit unit : file.units()) {
            if (!unit.is(Unit.Kind.CONDITIONAL)) {
                continue;
            }
            String directive = unit.words().get(1);
            if (directive.startsWith("if") || open.isEmpty()) {
                open.push(new ArrayList<>());
            }
            open.element().add(unit);
            if (directive.equals("endif")) {
                arms.addAll(arms(open.pop(), code, options));
            }
        }
        return new Conditionals(file, arms);
    }

    /** The arms between an {@code #if} and its {@code #endif}. An arm with a line in {@code code} was certainly built. */
    private static List<Arm> arms(List<Unit> chain, BitSet code, Set<String> options) {
        List<Arm> arms = new ArrayList<>();
        Truth taken = Truth.NO;
        for (int i = 0; i + 1 < chain.size(); i++) {
            int first = chain.get(i).first();
            int last = chain.get(i + 1).first();
            Truth built = code.get(first, last).isEmpty()
                    ? taken.not().and(evaluate(chain.get(i).words(), options))
                    : Truth.YES;
            arms.add(new Arm(first, last, built, taken == Truth.YES));
            // A header is compiled both as C and as assembly.
            boolean testsLanguage = chain.get(i).words().stream().anyMatch(word -> word.startsWith("__ASSEMBL"));
            taken = testsLanguage ? Truth.UNKNOWN : taken.or(built);
        }
        return arms;
    }

    /** Evaluates a directive under a config. A condition with nested parentheses is unknown. */
    private static Truth evaluate(List<String> words, Set<String> options) {
        if (words.get(1).equals("else")) {
            return Truth.YES;
        }
        String condition = String.join("", words.subList(2, words.size()))
                .replaceAll("\\s|defined|IS_ENABLED|IS_BUILTIN", "")
                .replaceAll("\\((\\w+)\\)", "$1");
        if (condition.contains("(")) {
            return Truth.UNKNOWN;
        }
        Truth truth = Truth.NO;
        for (String alternative : condition.split("\\|\\|")) {
            Truth conjunction = Truth.YES;
            for (String atom : alternative.split("&&")) {
                conjunction = conjunction.and(atom(atom, options));
            }
            truth = truth.or(conjunction);
        }
        return words.get(1).equals("ifndef") ? truth.not() : truth;
    }

    private static Truth atom(String atom, Set<String> options) {
        if (atom.startsWith("!")) {
            return atom(atom.substring(1), options).not();
        }
        if (atom.equals("1") || options.contains(atom)) {
            return Truth.YES;
        }
        return atom.matches("0|CONFIG_\\w+") ? Truth.NO : Truth.UNKNOWN;
    }

    /** Whether the place just before this line was left out. */
    boolean excludes(int line) {
        return excluding(line).isPresent();
    }

    /** Why the place just before this line was left out: the outermost arm decides. */
    Probe absence(int line) {
        return excluding(line)
                .map(arm ->
                        Probe.absent(arm.fallback ? Reason.Kind.ELSE : Reason.Kind.IFDEF, Guards.ofLine(file, line)))
                .orElse(Probe.NO_CODE);
    }

    private Optional<Arm> excluding(int line) {
        return arms.stream()
                .filter(arm -> arm.built == Truth.NO && arm.first < line && line <= arm.last)
                .min(Comparator.comparingInt(Arm::first));
    }

    /** Whether a line is sure to be compiled if the witness is. */
    boolean builtWith(int line, int witness) {
        return arms.stream().allMatch(arm -> arm.built == Truth.YES || !arm.contains(line) || arm.contains(witness));
    }
}
