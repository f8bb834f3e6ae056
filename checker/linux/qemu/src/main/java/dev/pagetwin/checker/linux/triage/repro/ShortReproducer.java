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
 * A counterexample as a short, ordinary C program. Like a kernel selftest, the program prints KTAP, and exits with 0
 * (pass), 1 (fail) or 4 (skip).
 *
 * <p>{@link MainFunction} writes the statements that make the counterexample's calls. Some failures, such as a leak,
 * need a parent process that forks children to make the calls and then checks the kernel. {@link ParentCheck} writes
 * the parent's statements.
 *
 * <p>The statements use <i>helpers</i>: C functions and macros that {@link CTemplates} picks from {@code helpers.txt}.
 * A helper's text may contain lines that belong elsewhere in the C file. Such a line starts with a mark, and this class
 * moves it. For example, {@code -> setbuf(stdout, NULL);} goes to the top of {@code main()}.
 *
 * @param source the text of the C file
 * @param arguments the command-line arguments with which to run the program; {@link #DEVICE} is a placeholder for the
 *     path of the swap device
 */
record ShortReproducer(String source, List<String> arguments) {
    private static final String DEVICE = "SWAP_DEVICE";

    /** Marks a paragraph for the comment at the top of the C file. */
    private static final String COMMENT_MARK = "-- ";

    /** Marks a statement for the top of {@code main()}. */
    private static final String MAIN_MARK = "-> ";

    /** Marks a statement that goes directly before the calls. If a parent forks children, each child runs it. */
    private static final String PROCESS_MARK = "=> ";

    /** Matches a line of a helper that this class moves: an include, or a line with one of the three marks above. */
    private static final String MOVED_LINE = "(?m)^(#include|->|=>|--) .*\n";

    /** The width of comments and statements. It leaves room for three tabs in 100 columns. */
    private static final int WIDTH = 78;

    /**
     * Translates a counterexample.
     *
     * @param runner runs the program on the failing kernel, to find out which of its calls succeed there
     * @throws NoShortReproducer if an ordinary program cannot cause or see the failure
     */
    static ShortReproducer of(KernelCex found, Runner runner) throws NoShortReproducer {
        boolean needsEarlierProgramsInSameBoot = !found.finding().earlier().isEmpty();
        if (needsEarlierProgramsInSameBoot) {
            throw new NoShortReproducer("it needs earlier programs");
        }
        // The executor is our program in the guest, which normally makes the calls. An early end is a run that
        // completes only without the patch.
        if (Regression.isEarlyEnd(found.finding().failure())) {
            throw new NoShortReproducer("it needs the executor's own requests");
        }
        KernelCex cex = VisibleDamage.extendUntilVisible(found, runner);
        Call setup = cex.finding().program().setup();
        MainFunction main = new MainFunction(cex);
        List<String> statements =
                main.statements(observations(runner, cex.finding().program()));
        List<String> parentStatements = new ArrayList<>(ParentCheck.statements(cex));
        // To inject allocation failures, the parent forks one child for each allocation that is to fail.
        parentStatements.addAll(main.injectionLoop());
        // A helper is picked if the code contains its name. Every program needs the helper named "main".
        String code = "main\n" + String.join("\n", parentStatements) + "\n" + String.join("\n", statements);
        String helpers = String.join("\n", CTemplates.helpersNeededBy(code, Placeholders.valuesFor(cex, setup)));
        // The helpers' C variables "configure" and "device" are set from the command line.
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
                + mainFunction(helpers, parentStatements, statements, /* takesArguments= */ !arguments.isEmpty());
        return new ShortReproducer(withoutExtraBlankLines(source), arguments);
    }

    /** Returns the C file's top comment: the failure, how to run the program, and the helpers' paragraphs. */
    private static String headerComment(KernelCex cex, String helpers, List<String> arguments) {
        String summary = "Fails on Linux " + cex.kernel() + " (arm64) with the patch, and passes without it: "
                + cex.finding().failure().title() + ".";
        // A program that needs swap calls sysinfo() to check that there is free swap space.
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

    /** Runs a program, and returns what each completed call has returned or read. */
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

    /** Formats paragraphs as a C block comment. Asterisks in the text become dots, so that none can end the comment. */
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
        // The continuation line starts with the same tabs as this line, and then five spaces.
        String indent = line.replaceFirst("[^\t].*", "     ");
        return line.substring(0, end) + "\n" + wrapStatement(indent + line.substring(end));
    }
}
