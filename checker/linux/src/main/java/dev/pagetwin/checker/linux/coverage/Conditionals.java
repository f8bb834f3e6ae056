package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.csource.SourceFile;
import dev.pagetwin.checker.csource.Unit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The arms of a file's {@code #if}s, and whether the line table or the config shows that they were compiled. */
record Conditionals(List<Arm> arms) {
    private static final Pattern OTHER_ARCHITECTURE = Pattern.compile("CONFIG_(X86|PPC|S390|RISCV|SPARC|MIPS"
            + "|LOONGARCH|PARISC|ALPHA|ARM|ARC|M68K|SUPERH|XTENSA|UML)(_?(32|64))?");

    /** Ordered so that "and" is the minimum and "or" the maximum. */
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
     * From the line of one directive to that of the next.
     *
     * @param absence what its code counts as if it is not built
     */
    record Arm(int first, int last, Truth built, Probe absence) {
        boolean contains(int line) {
            return first < line && line < last;
        }
    }

    static Conditionals of(SourceFile file, LineTable table, Set<String> options) {
        List<Arm> arms = new ArrayList<>();
        Deque<List<Unit>> open = new ArrayDeque<>();
        BitSet code = table.lines(file.path());
        for (Unit unit : file.units()) {
            if (unit.is(Unit.Kind.CONDITIONAL)) {
                if (unit.words().get(1).startsWith("if") || open.isEmpty()) {
                    open.push(new ArrayList<>());
                }
                open.element().add(unit);
                if (unit.words().get(1).equals("endif")) {
                    arms.addAll(arms(open.pop(), code, options));
                }
            }
        }
        return new Conditionals(arms);
    }

    private static List<Arm> arms(List<Unit> chain, BitSet code, Set<String> options) {
        List<Arm> arms = new ArrayList<>();
        Truth taken = Truth.NO;
        for (int i = 0; i + 1 < chain.size(); i++) {
            int first = chain.get(i).first();
            int last = chain.get(i + 1).first();
            Truth built = code.get(first, last).isEmpty()
                    ? taken.not().and(evaluate(chain.get(i).words(), options))
                    : Truth.YES;
            arms.add(new Arm(first, last, built, absence(chain.get(i).words(), options)));
            // A header is compiled both as C and as assembly.
            taken = chain.get(i).words().stream().anyMatch(word -> word.startsWith("__ASSEMBL"))
                    ? Truth.UNKNOWN
                    : taken.or(built);
        }
        return arms;
    }

    /** Code that waits for an option is untested. A fallback for a kernel without the option is not. */
    private static Probe absence(List<String> directive, Set<String> options) {
        if (directive.get(1).matches("else|ifndef") || directive.get(2).equals("!")) {
            return Probe.ELSE;
        }
        if (directive.stream().anyMatch(OTHER_ARCHITECTURE.asMatchPredicate())) {
            return Probe.ARCHITECTURE;
        }
        return Probe.IFDEF.without(directive.stream()
                .filter(word -> word.startsWith("CONFIG_") && !options.contains(word))
                .toList());
    }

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
        Truth truth = Stream.of(condition.split("\\|\\|"))
                .map(term -> Stream.of(term.split("&&"))
                        .map(atom -> atom(atom, options))
                        .reduce(Truth.YES, Truth::and))
                .reduce(Truth.NO, Truth::or);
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
        return !absence(line).equals(Probe.NO_CODE);
    }

    /** Why the place just before this line was left out: the outermost arm decides. */
    Probe absence(int line) {
        return arms.stream()
                .filter(arm -> arm.built == Truth.NO && arm.first < line && line <= arm.last)
                .min(Comparator.comparingInt(Arm::first))
                .map(Arm::absence)
                .orElse(Probe.NO_CODE);
    }

    /** Whether a line is sure to be compiled if the witness is. */
    boolean builtWith(int line, int witness) {
        return arms.stream().allMatch(arm -> arm.built == Truth.YES || !arm.contains(line) || arm.contains(witness));
    }
}
