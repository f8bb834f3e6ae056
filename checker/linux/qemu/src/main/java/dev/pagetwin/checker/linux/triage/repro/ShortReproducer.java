package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A counterexample as a short, ordinary C program. Like a selftest, it prints KTAP, and exits with 0 (pass), 1 (fail)
 * or 4 (skip). In {@code arguments}, {@link #DEVICE} stands for the path of the swap device.
 */
record ShortReproducer(String source, List<String> arguments) {
    private static final String DEVICE = "SWAP_DEVICE";

    private static final int SPARE_ALLOCATIONS = 8;

    private static final int SWAP_IO_MICROSECONDS = 100_000;

    /**
     * {@code runner} has the failing kernel, and shows which of the calls succeed there.
     *
     * @throws NoShortReproducer if an ordinary program cannot cause or see the failure
     */
    static ShortReproducer of(KernelCex found, Runner runner) throws NoShortReproducer {
        rejectIfBeyondOrdinaryProgram(found.finding());
        KernelCex cex = extendUntilVisible(found, runner);
        Program program = cex.finding().program();
        List<String> callStatements = new MainFunction(cex).statements(observations(runner, program));
        List<String> parentStatements = parentStatements(cex);
        String helpers = helpersFor(cex, parentStatements, callStatements);
        List<String> arguments = commandLineArguments(helpers);
        String usage = "cc -o repro FILE.c && ./repro " + String.join(" ", arguments);
        String source = CFileLayout.source(
                List.of(summary(cex, helpers), usage),
                helpers,
                parentStatements,
                callStatements,
                /* takesArguments= */ !arguments.isEmpty());
        return new ShortReproducer(source, arguments);
    }

    private static void rejectIfBeyondOrdinaryProgram(Finding finding) throws NoShortReproducer {
        boolean needsEarlierProgramsInSameBoot = !finding.earlier().isEmpty();
        if (needsEarlierProgramsInSameBoot) {
            throw new NoShortReproducer("it needs earlier programs");
        }
        // "Early end" means that the patch keeps the executor, our own program in the guest, from completing the test.
        if (Regression.isEarlyEnd(finding.failure())) {
            throw new NoShortReproducer("it needs the executor's own requests");
        }
    }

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

    /** A parent is needed only to look for a crash or a leak, or to make another allocation fail in each child. */
    private static List<String> parentStatements(KernelCex cex) throws NoShortReproducer {
        List<String> statements = new ArrayList<>(ParentCheck.statements(cex));
        statements.addAll(injectionLoop(cex.finding()));
        return statements;
    }

    private static String helpersFor(KernelCex cex, List<String> parentStatements, List<String> callStatements) {
        // A helper is picked if the code contains its name. Every program needs the helper named "main".
        String code = "main\n" + String.join("\n", parentStatements) + "\n" + String.join("\n", callStatements);
        Call setup = cex.finding().program().setup();
        return String.join("\n", CHelpers.neededBy(code, Placeholders.valuesFor(cex, setup)));
    }

    private static List<String> commandLineArguments(String helpers) {
        // The helpers' C variables "configure" and "device" are set from the command line.
        List<String> arguments = new ArrayList<>();
        if (CHelpers.usesIdentifier(helpers, "configure")) {
            arguments.add("--configure");
        }
        if (CHelpers.usesIdentifier(helpers, "device")) {
            arguments.add(DEVICE);
        }
        return arguments;
    }

    private static String summary(KernelCex cex, String helpers) {
        String summary = "Fails on Linux " + cex.kernel() + " (arm64) with the patch, and passes without it: "
                + cex.finding().failure().title() + ".";
        // A program that needs swap calls sysinfo() to check that there is free swap space.
        boolean needsSwap = CHelpers.usesIdentifier(helpers, "sysinfo");
        if (needsSwap) {
            summary += " Swap device: "
                    + Arg.SWAP.text(cex.finding().program().setup().get(Arg.SWAP)) + ".";
        }
        if (cex.finding().failure().kind() == Failure.Kind.STALL) {
            summary += " It fails by never ending.";
        }
        return summary;
    }

    List<String> argumentsWith(String device) {
        return arguments.stream()
                .map(word -> word.equals(DEVICE) ? device : word)
                .toList();
    }

    /**
     * Writes the loop that makes each allocation of a call fail in turn, each in a child with its own {@code nth}. The
     * recorded fail-nth cannot be used as it is: the reproducer has other VMAs, so the call makes a different number of
     * allocations.
     *
     * @throws NoShortReproducer if several calls have an injected failure
     */
    private static List<String> injectionLoop(Finding finding) throws NoShortReproducer {
        List<Call> injected = finding.program().calls().stream()
                .filter(call -> call.has(Arg.FAIL_NTH))
                .toList();
        if (injected.isEmpty()) {
            return List.of();
        }
        if (injected.size() > 1) {
            throw new NoShortReproducer("it needs injected failures in several calls");
        }
        int lastFailNth = 2 * injected.get(0).get(Arg.FAIL_NTH) + SPARE_ALLOCATIONS;
        // with_each_failure() returns 1 in each child, and 0 in the parent once all have passed. For a crash or a leak,
        // ParentCheck's code reports.
        boolean hasParentCheck = finding.failure().mismatch() == null;
        String afterAllChildren = hasParentCheck ? "\treturn 0;" : "\treturn report(1);";
        return List.of("if (!with_each_failure(" + lastFailNth + "))", afterAllChildren);
    }

    /**
     * Extends a failing program with writes, swap-outs and reads until it reads a wrong value. pagetwin inspects the
     * page tables, and so often reports a bug before any data is damaged; a {@link ShortReproducer} cannot.
     *
     * @throws NoShortReproducer if none is found
     */
    private static KernelCex extendUntilVisible(KernelCex cex, Runner runner) throws NoShortReproducer {
        Failure failure = cex.finding().failure();
        boolean readsWrongValue = failure.mismatch() != null;
        // A reproducer can also detect a crash or a leak, from a parent process.
        if (readsWrongValue || ParentCheck.canDetect(failure)) {
            return cex;
        }
        // Give up early if a call cannot be written as plain C, such as a race. templatesFor throws for such a call.
        for (Call call : cex.finding().program().calls()) {
            CTemplates.templatesFor(call);
        }
        for (Program longer : extendedPrograms(cex.finding().program())) {
            Failure wrongRead = runner.run(longer).findWrongValue(cex.pageSize());
            if (wrongRead != null && wrongRead.mismatch() != null) {
                return new KernelCex(cex.kernel(), cex.pageSize(), cex.replay(), new Finding(longer, wrongRead));
            }
        }
        throw new NoShortReproducer("a process sees no wrong value, even after further writes and a swap-out");
    }

    /**
     * A write before the reads reveals a page that is wrongly shared or writable, and a swap-out one that is wrongly
     * clean.
     */
    private static List<Program> extendedPrograms(Program program) {
        List<Call> reads = oneCallPerProcess(program, CallType.READ);
        Program written = program;
        for (Call write : oneCallPerProcess(program, CallType.STORE)) {
            written = written.followedBy(List.of(write)).followedBy(reads);
        }
        Program pagedOut = withWaitsForIo(program.followedBy(oneCallPerProcess(program, CallType.PAGEOUT)));
        // MADV_PAGEOUT may leave a page in memory: it skips a page that two processes map, and a page under I/O stays
        // in the swap cache. So the last program also triggers reclaim.
        Program reclaimed = pagedOut.followedBy(oneCallPerProcess(program, CallType.RECLAIM));
        return Stream.of(program, withDistinctData(written), withDistinctData(pagedOut), withDistinctData(reclaimed))
                .map(start -> start.followedBy(reads).withoutUndefinedCalls())
                .toList();
    }

    /** {@link Program#withoutUndefinedCalls} later drops the calls of processes that do not exist. */
    private static List<Call> oneCallPerProcess(Program program, CallType type) {
        Call call = Call.of(type).with(Arg.LEN, program.setup().get(Arg.PAGES)).with(Arg.DATA, 1);
        return Arg.MM.words().stream().map(mm -> call.with(Arg.MM, mm)).toList();
    }

    /**
     * Without a wait, data that the program writes next could still reach the swap device as part of the page-out's
     * I/O.
     */
    private static Program withWaitsForIo(Program program) {
        List<Call> calls = new ArrayList<>();
        for (Call call : program.calls()) {
            calls.add(call);
            if (call.type() == CallType.PAGEOUT) {
                calls.add(Call.of(CallType.SLEEP).with(Arg.MM, call.mm()).with(Arg.WAIT, SWAP_IO_MICROSECONDS));
            }
        }
        return new Program(program.setup(), calls);
    }

    /** Shrinking has made the writes store 1, so a lost write would go unnoticed: the page already holds that byte. */
    private static Program withDistinctData(Program program) {
        List<Call> calls = new ArrayList<>();
        int writes = 0;
        for (Call call : program.calls()) {
            if (call.get(Arg.DATA) == 1) {
                // Use the bytes 1, 2, 3 and so on. Start again after Content.COPIED (200), the highest plain byte.
                calls.add(call.with(Arg.DATA, 1 + writes % Content.COPIED));
                writes++;
            } else {
                calls.add(call);
            }
        }
        return new Program(program.setup(), calls);
    }

    /**
     * Picks the blocks of {@code helpers.txt} that a {@link ShortReproducer} needs: those with a heading, such as
     * {@code == open fcntl}, of which it uses a name. A heading may end with {@code if FLAG} or {@code unless FLAG},
     * for a flag of {@link Placeholders}.
     */
    private static final class CHelpers {
        /** The text before the first heading describes the format, and is skipped. */
        private static final List<Helper> HELPERS = Stream.of(
                        Resource.text(CHelpers.class, "helpers.txt").split("\n== "))
                .skip(1)
                .map(Helper::parse)
                .toList();

        /**
         * {@code flag} is empty if the block has no condition. {@code needsFlagSet} is true for "if", and false for
         * "unless".
         */
        private record Helper(String namePattern, String flag, boolean needsFlagSet, String code) {
            static Helper parse(String block) {
                String[] headingAndCode = block.split("\n", 2);
                String heading = headingAndCode[0];
                String[] namesAndCondition = heading.split(" (if|unless) ");
                return new Helper(
                        /* namePattern= */ namesAndCondition[0].replace(' ', '|'),
                        /* flag= */ namesAndCondition.length > 1 ? namesAndCondition[1] : "",
                        /* needsFlagSet= */ heading.contains(" if "),
                        /* code= */ headingAndCode[1]);
            }

            boolean meetsCondition(Map<String, Object> values) {
                if (flag.isEmpty()) {
                    return true;
                }
                boolean isSet = String.valueOf(values.get(flag)).equals("1");
                return isSet == needsFlagSet;
            }
        }

        private CHelpers() {}

        static List<String> neededBy(String code, Map<String, Object> values) {
            List<String> needed = new ArrayList<>();
            // A block may use earlier blocks, so choose from the last to the first.
            for (int i = HELPERS.size() - 1; i >= 0; i--) {
                Helper helper = HELPERS.get(i);
                // The list's toString() is good enough here, since the text is only searched for identifiers.
                String codeAndChosenHelpers = code + needed;
                if (helper.meetsCondition(values) && usesIdentifier(codeAndChosenHelpers, helper.namePattern())) {
                    needed.add(0, CTemplates.fill(helper.code(), values) + "\n");
                }
            }
            return needed;
        }

        static boolean usesIdentifier(String code, String namePattern) {
            // A helper's lines that start with "-- " are not C.
            String withoutNotes = code.replaceAll("(?m)^-- .*", "");
            return Pattern.compile("\\b(" + namePattern + ")\\b")
                    .matcher(Lexer.blank(withoutNotes, Lexer.Kind.COMMENT, Lexer.Kind.LITERAL))
                    .find();
        }
    }

    /**
     * Lays out the C file of a {@link ShortReproducer}. A line of a helper that starts with a mark is moved: {@code ->
     * setbuf(stdout, NULL);} goes to the top of {@code main()}.
     */
    private static final class CFileLayout {
        /** Marks a paragraph for the comment at the top of the C file. */
        private static final String COMMENT_MARK = "-- ";

        /** Marks a statement for the top of {@code main()}. */
        private static final String MAIN_MARK = "-> ";

        /** Marks a statement that goes directly before the calls. If a parent forks children, each child runs it. */
        private static final String PROCESS_MARK = "=> ";

        private static final String MOVED_LINE = "(?m)^(#include|->|=>|--) .*\n";

        /** Leaves room for three tabs in 100 columns. */
        private static final int WIDTH = 78;

        private CFileLayout() {}

        static String source(
                List<String> introduction,
                String helpers,
                List<String> parentStatements,
                List<String> callStatements,
                boolean takesArguments) {
            String source = comment(Stream.concat(introduction.stream(), linesMarked(helpers, COMMENT_MARK)))
                    + includes(helpers)
                    + helpers.replaceAll(MOVED_LINE, "")
                    + mainFunction(helpers, parentStatements, callStatements, takesArguments);
            return withoutExtraBlankLines(source);
        }

        /** Asterisks in the text become dots, so that none can end the comment. */
        private static String comment(Stream<String> paragraphs) {
            return paragraphs
                    .map(text -> String.join("\n * ", Wrap.words("", text.replace('*', '.'), WIDTH - " * ".length())))
                    .collect(Collectors.joining("\n *\n * ", "/*\n * ", "\n */\n"));
        }

        private static String includes(String helpers) {
            return linesMarked(helpers, "#include ")
                    .distinct()
                    .sorted()
                    .map(file -> "#include " + file + "\n")
                    .collect(Collectors.joining("", "#define _GNU_SOURCE\n", "\n"));
        }

        private static String mainFunction(
                String helpers, List<String> parentStatements, List<String> callStatements, boolean takesArguments) {
            String body = Stream.of(
                            linesMarked(helpers, MAIN_MARK),
                            parentStatements.stream(),
                            linesMarked(helpers, PROCESS_MARK),
                            callStatements.stream())
                    .flatMap(lines -> lines)
                    .map(line -> wrapStatement("\t" + line).stripTrailing() + "\n")
                    .collect(Collectors.joining());
            return "\nint main(" + (takesArguments ? "int argc, char **argv" : "void") + ")\n{\n" + body + "}\n";
        }

        /** A statement with a string literal stays whole. */
        private static String wrapStatement(String line) {
            int lastCommaThatFits = line.lastIndexOf(", ", WIDTH);
            if (line.length() <= WIDTH || lastCommaThatFits < 0 || line.contains("\"")) {
                return line;
            }
            int end = lastCommaThatFits + 1;
            // The continuation line starts with the same tabs as this line, and then six spaces: these five, and the
            // one after the comma.
            String indent = line.replaceFirst("[^\t].*", "     ");
            return line.substring(0, end) + "\n" + wrapStatement(indent + line.substring(end));
        }

        private static String withoutExtraBlankLines(String source) {
            return source.replaceAll("\n{3,}", "\n\n").replaceAll("(#define .*\n)\n(?=#define)", "$1");
        }

        private static Stream<String> linesMarked(String text, String mark) {
            return text.lines().filter(line -> line.startsWith(mark)).map(line -> line.substring(mark.length()));
        }
    }
}
