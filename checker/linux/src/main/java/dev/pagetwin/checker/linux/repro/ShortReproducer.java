package dev.pagetwin.checker.linux.repro;

import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.cex.KernelCex;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.triage.Finding;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Observation;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A counterexample as an ordinary C program. It prints KTAP, and exits as a selftest does: 0, 1, or 4 for SKIP.
 *
 * @param arguments those that let it change what it needs to; {@link #DEVICE} stands for the swap device
 */
record ShortReproducer(String source, List<String> arguments) {
    private static final String DEVICE = "SWAP_DEVICE";

    /** Leaves room for three tabs in 100 columns. */
    private static final int WIDTH = 78;

    /** @param runner has the kernel that fails, and shows which calls succeed there */
    static ShortReproducer of(KernelCex found, Runner runner) throws NoShortForm {
        if (!found.finding().earlier().isEmpty()) {
            throw new NoShortForm("it needs earlier programs");
        }
        KernelCex cex = visible(found, runner);
        Failure failure = cex.finding().failure();
        Call setup = cex.finding().program().setup();
        MainFunction main = new MainFunction(cex);
        List<String> statements =
                main.statements(observations(runner, cex.finding().program()));
        String code = "main\n" + String.join("\n", statements);
        String helpers = String.join("\n", CTemplates.helpers(code, main.values(setup)));
        List<String> arguments = new ArrayList<>();
        if (CTemplates.uses(helpers, "configure")) {
            arguments.add("--configure");
        }
        if (CTemplates.uses(helpers, "device")) {
            arguments.add(DEVICE);
        }
        Stream<String> about = Stream.of(
                "Fails on Linux " + cex.kernel() + " (arm64) with the patch, and passes without it: " + failure.title()
                        + "."
                        + (CTemplates.uses(helpers, "sysinfo")
                                ? " Swap device: " + Arg.SWAP.text(setup.get(Arg.SWAP)) + "."
                                : ""),
                "cc -o repro FILE.c && ./repro " + String.join(" ", arguments));
        String source = comment(Stream.concat(about, marked(helpers, "-- ")))
                + "#define _GNU_SOURCE\n"
                + marked(helpers, "#include ")
                        .distinct()
                        .sorted()
                        .map(file -> "#include " + file + "\n")
                        .collect(Collectors.joining())
                + "\n" + helpers.replaceAll("(?m)^(#include|->|--) .*\n", "")
                + "\nint main(" + (arguments.isEmpty() ? "void" : "int argc, char **argv") + ")\n{\n"
                + Stream.concat(marked(helpers, "-> "), statements.stream())
                        .map(line -> wrap("\t" + line).stripTrailing() + "\n")
                        .collect(Collectors.joining())
                + "}\n";
        return new ShortReproducer(
                source.replaceAll("\n{3,}", "\n\n").replaceAll("(#define .*\n)\n(?=#define)", "$1"), arguments);
    }

    /** A monitor often reports a bug before its damage is read. So each process reads all pages at the end. */
    private static KernelCex visible(KernelCex cex, Runner runner) throws NoShortForm {
        Failure failure = cex.finding().failure();
        if (failure.mismatch() != null || failure.kind() == Failure.Kind.WARNING) {
            return cex;
        }
        Program program = cex.finding().program();
        Call read = Call.of(CallType.READ).with(Arg.LEN, program.setup().get(Arg.PAGES));
        Program longer = program.then(
                        Arg.MM.words().stream().map(mm -> read.with(Arg.MM, mm)).toList())
                .defined();
        Failure wrong = failure.source() == Failure.Source.CRASH
                ? null
                : runner.run(longer).observed(cex.pageSize());
        if (wrong == null || wrong.mismatch() == null) {
            throw new NoShortForm("a process sees no wrong value and no WARNING");
        }
        return new KernelCex(cex.kernel(), cex.pageSize(), cex.replay(), new Finding(longer, wrong));
    }

    List<String> argumentsWith(String device) {
        return arguments.stream()
                .map(word -> word.equals(DEVICE) ? device : word)
                .toList();
    }

    private static List<Observation> observations(Runner runner, Program program) {
        Trace trace = runner.run(program).trace();
        return IntStream.rangeClosed(1, program.calls().size())
                .boxed()
                .flatMap(call -> Stream.ofNullable(trace.completion(call)))
                .map(Trace.Completion::seen)
                .toList();
    }

    private static Stream<String> marked(String text, String mark) {
        return text.lines().filter(line -> line.startsWith(mark)).map(line -> line.substring(mark.length()));
    }

    private static String comment(Stream<String> paragraphs) {
        return paragraphs
                .map(text -> String.join("\n * ", Wrap.words("", text.replace('*', '.'), WIDTH - " * ".length())))
                .collect(Collectors.joining("\n *\n * ", "/*\n * ", "\n */\n"));
    }

    /** Breaks a long statement between arguments. One with a string stays whole. */
    private static String wrap(String line) {
        int end = line.lastIndexOf(", ", WIDTH) + 1;
        return line.length() <= WIDTH || end == 0 || line.contains("\"")
                ? line
                : line.substring(0, end) + "\n" + wrap(line.replaceFirst("[^\t].*", "     ") + line.substring(end));
    }
}
