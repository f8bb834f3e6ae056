package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A counterexample as a short, ordinary C program. It prints KTAP, and exits as a kernel selftest does: with 0, 1, or 4
 * for SKIP.
 *
 * <p>{@link MainFunction} and {@link ParentCheck} write the statements. {@link CTemplates} then picks the
 * <i>helpers</i> that these need from {@code helpers.txt}. Besides definitions, the helpers have marked lines, which
 * this class moves to their places in the file.
 *
 * @param arguments the command line that lets it configure the system; {@link #DEVICE} stands for the swap device
 */
record ShortReproducer(String source, List<String> arguments) {
    private static final String DEVICE = "SWAP_DEVICE";

    /** Marks a helper's paragraph for the first comment. */
    private static final String COMMENT_MARK = "-- ";

    /** Marks a helper's statement for the top of {@code main()}. */
    private static final String MAIN_MARK = "-> ";

    /** Marks a helper's statement for each process that begins the calls. */
    private static final String PROCESS_MARK = "=> ";

    /** A line of the helpers that goes elsewhere: an include, or a line with one of the three marks above. */
    private static final String MOVED_LINE = "(?m)^(#include|->|=>|--) .*\n";

    /** The width of comments and statements. It leaves room for three tabs in 100 columns. */
    private static final int WIDTH = 78;

    /**
     * Translates a counterexample.
     *
     * @param runner has the kernel that fails, and shows which calls succeed there
     * @throws NoShortReproducer if an ordinary program cannot cause or see the failure
     */
    static ShortReproducer of(KernelCex found, Runner runner) throws NoShortReproducer {
        if (!found.finding().earlier().isEmpty()) {
            throw new NoShortReproducer("it needs earlier programs");
        }
        if (Regression.isEarlyEnd(found.finding().failure())) {
            throw new NoShortReproducer("it needs the executor's own requests");
        }
        KernelCex cex = VisibleDamage.extendUntilVisible(found, runner);
        Call setup = cex.finding().program().setup();
        MainFunction main = new MainFunction(cex);
        List<String> statements =
                main.statements(observations(runner, cex.finding().program()));
        List<String> parentStatements = new ArrayList<>(ParentCheck.statements(cex));
        parentStatements.addAll(main.injectionLoop());
        // The word "main" selects the helper that every program needs.
        String code = "main\n" + String.join("\n", parentStatements) + "\n" + String.join("\n", statements);
        String helpers = String.join("\n", CTemplates.helpersNeededBy(code, Placeholders.valuesFor(cex, setup)));
        List<String> arguments = new ArrayList<>();
        if (CTemplates.usesIdentifier(helpers, "configure")) {
            arguments.add("--configure");
        }
        if (CTemplates.usesIdentifier(helpers, "device")) {
            arguments.add(DEVICE);
        }
        String source = headerComment(cex, helpers, arguments)
                + includes(helpers)
                + helpers.replaceAll(MOVED_LINE, "")
                + mainFunction(helpers, parentStatements, statements, !arguments.isEmpty());
        return new ShortReproducer(withoutExtraBlankLines(source), arguments);
    }

    /** Returns the first comment: the failure, how to run the program, and the remarks of its helpers. */
    private static String headerComment(KernelCex cex, String helpers, List<String> arguments) {
        String summary = "Fails on Linux " + cex.kernel() + " (arm64) with the patch, and passes without it: "
                + cex.finding().failure().title() + ".";
        boolean needsSwap = CTemplates.usesIdentifier(helpers, "sysinfo");
        if (needsSwap) {
            summary += " Swap device: "
                    + Arg.SWAP.text(cex.finding().program().setup().get(Arg.SWAP)) + ".";
        }
        if (cex.finding().failure().kind() == Failure.Kind.STALL) {
            summary += " It fails by never ending.";
        }
        String usage = "cc -o repro FILE.c && ./repro " + String.join(" ", arguments);
        return comment(Stream.concat(Stream.of(summary, usage), linesMarked(helpers, COMMENT_MARK)));
    }

    private static String includes(String helpers) {
        return linesMarked(helpers, "#include ")
                .distinct()
                .sorted()
                .map(file -> "#include " + file + "\n")
                .collect(Collectors.joining("", "#define _GNU_SOURCE\n", "\n"));
    }

    /** Returns {@code main()}, which starts with the statements that the helpers ask for. */
    private static String mainFunction(
            String helpers, List<String> parentStatements, List<String> statements, boolean takesArguments) {
        String body = Stream.of(
                        linesMarked(helpers, MAIN_MARK),
                        parentStatements.stream(),
                        linesMarked(helpers, PROCESS_MARK),
                        statements.stream())
                .flatMap(lines -> lines)
                .map(line -> wrapStatement("\t" + line).stripTrailing() + "\n")
                .collect(Collectors.joining());
        return "\nint main(" + (takesArguments ? "int argc, char **argv" : "void") + ")\n{\n" + body + "}\n";
    }

    /** Reduces each run of blank lines to one, and removes those between two {@code #define} lines. */
    private static String withoutExtraBlankLines(String source) {
        return source.replaceAll("\n{3,}", "\n\n").replaceAll("(#define .*\n)\n(?=#define)", "$1");
    }

    /** The command line with the path of the real swap device. */
    List<String> argumentsWith(String device) {
        return arguments.stream()
                .map(word -> word.equals(DEVICE) ? device : word)
                .toList();
    }

    /** Runs a program, and returns what its calls have observed. */
    private static List<Observation> observations(Runner runner, Program program) {
        Trace trace = runner.run(program).trace();
        List<Observation> observations = new ArrayList<>();
        for (int call = 1; call <= program.calls().size(); call++) {
            Trace.Completion completion = trace.completion(call);
            if (completion != null) {
                observations.add(completion.seen());
            }
        }
        return observations;
    }

    /** Returns the rest of each line that starts with a mark. */
    private static Stream<String> linesMarked(String text, String mark) {
        return text.lines().filter(line -> line.startsWith(mark)).map(line -> line.substring(mark.length()));
    }

    private static String comment(Stream<String> paragraphs) {
        return paragraphs
                .map(text -> String.join("\n * ", Wrap.words("", text.replace('*', '.'), WIDTH - " * ".length())))
                .collect(Collectors.joining("\n *\n * ", "/*\n * ", "\n */\n"));
    }

    /** Breaks a long statement between arguments. A statement with a string literal stays whole. */
    private static String wrapStatement(String line) {
        int lastCommaThatFits = line.lastIndexOf(", ", WIDTH);
        if (line.length() <= WIDTH || lastCommaThatFits < 0 || line.contains("\"")) {
            return line;
        }
        int end = lastCommaThatFits + 1;
        // The rest keeps the line's tabs, and is indented further with spaces.
        String indent = line.replaceFirst("[^\t].*", "     ");
        return line.substring(0, end) + "\n" + wrapStatement(indent + line.substring(end));
    }
}
