package dev.pagetwin.checker.model.proof;

import static dev.pagetwin.checker.model.proof.Smt.and;
import static dev.pagetwin.checker.model.proof.Smt.not;
import static dev.pagetwin.checker.model.proof.Smt.op;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import javax.lang.model.element.ExecutableElement;

/**
 * Proves by induction that a core keeps its invariants at any size: invariants and lemmas hold at the start, and where
 * they all hold, they hold after each step.
 */
final class CoreProver {
    /** The limit for one question in Z3's own count of work, which unlike time is the same on a loaded machine. */
    static final int WORK_LIMIT = 3_000_000;

    /**
     * @param failure the first step and invariant that were not proved, with Z3's answer; or null
     * @param emptyAtStart the tables that some step changes. The others are the machine's layout, which may be any
     */
    record Conclusion(String failure, int obligations, Set<String> emptyAtStart) {
        boolean proved() {
            return failure == null;
        }

        @Override
        public String toString() {
            return proved()
                    ? "proved: " + obligations + " obligations, from any state with empty " + emptyAtStart
                    : "not proved: " + failure;
        }
    }

    private final CoreSource source;
    private final int workLimit;

    CoreProver(CoreSource source, int workLimit) {
        this.source = source;
        this.workLimit = workLimit;
    }

    static Conclusion prove(Path core, Path lemmas) throws IOException {
        try (CoreSource source = new CoreSource(core, lemmas)) {
            return new CoreProver(source, WORK_LIMIT).prove();
        }
    }

    Conclusion prove() throws IOException {
        for (ExecutableElement query : source.queries) {
            JavaToSmt state = new JavaToSmt(source);
            state.tables.readOnly(() -> state.take(query));
        }
        Set<String> changed = new TreeSet<>();
        for (ExecutableElement step : source.steps) {
            JavaToSmt state = new JavaToSmt(source);
            state.take(step);
            changed.addAll(state.tables.written());
        }

        JavaToSmt start = new JavaToSmt(source);
        changed.forEach(start.tables::empty);
        String failure = firstFailure("the start", start, Smt.TRUE);
        for (ExecutableElement step : source.steps) {
            if (failure == null) {
                JavaToSmt state = new JavaToSmt(source);
                String premise = assumeAndTake(state, step);
                failure = firstFailure("the step " + step.getSimpleName(), state, premise);
            }
        }
        return new Conclusion(failure, (source.steps.size() + 1) * source.invariants.size(), changed);
    }

    /** Returns the premise that all invariants held before the step, and that the step could happen. */
    private String assumeAndTake(JavaToSmt state, ExecutableElement step) {
        String assumed = Smt.TRUE;
        for (ExecutableElement invariant : source.invariants) {
            assumed = and(assumed, state.holds(invariant));
        }
        return and(assumed, state.take(step));
    }

    private String firstFailure(String subject, JavaToSmt state, String premise) throws IOException {
        List<String> violations = source.invariants.stream()
                .map(invariant -> not(state.holds(invariant)))
                .toList();
        List<String> answers = ask(state, premise, violations);
        int last = answers.size() - 1;
        if (answers.get(last).equals("unsat")) {
            return null;
        }
        return "%s may break %s (Z3: %s)"
                .formatted(subject, source.invariants.get(last).getSimpleName(), answers.get(last));
    }

    /** Asks whether each formula can hold with the premise. The answers end with the first that is not "unsat". */
    private List<String> ask(JavaToSmt state, String premise, List<String> formulas) throws IOException {
        StringBuilder script = new StringBuilder("(set-option :rlimit " + workLimit + ")\n");
        script.append(state.declarations).append(op("assert", premise));
        for (String formula : formulas) {
            script.append("\n(push)").append(op("assert", formula)).append("(check-sat)(pop)");
        }
        Path file = Files.writeString(Files.createTempFile("core", ".smt2"), script);
        try {
            return answersTo(file, formulas.size());
        } finally {
            Files.delete(file);
        }
    }

    private static List<String> answersTo(Path script, int questions) throws IOException {
        Process z3 = new ProcessBuilder("z3", script.toString())
                .redirectErrorStream(true)
                .start();
        try (BufferedReader output = z3.inputReader()) {
            List<String> answers = new ArrayList<>();
            String answer;
            do {
                answer = output.readLine();
                // Z3 reports the end of its work as an error if that comes before the search.
                if (answer != null && answer.matches("\\(error .*(resource limit|canceled).*")) {
                    answer = "unknown";
                }
                if (answer == null || !answer.matches("sat|unsat|unknown")) {
                    throw new IllegalStateException("z3 has given no answer, but: " + answer);
                }
                answers.add(answer);
            } while (answer.equals("unsat") && answers.size() < questions);
            return answers;
        } finally {
            z3.destroyForcibly().onExit().join();
        }
    }
}
