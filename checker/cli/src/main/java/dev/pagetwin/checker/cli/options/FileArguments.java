package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.host.AtomicFile;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Inputs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import java.io.File;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.ParseResult;

/** The files that a command line of either program names as inputs and as outputs. */
public final class FileArguments {
    private static final List<String> INPUTS = List.of(
            "--baseline",
            "--counterexamples",
            "--design",
            "--classpath",
            "--run",
            "--source",
            "--include",
            "--patch",
            "--config",
            "--kernel");
    private static final List<String> OUTPUTS = List.of(
            "--junit-xml",
            "--ktap",
            "--sarif",
            "--html",
            "--record-baseline",
            "--itf",
            "--table",
            "--c",
            "--lcov",
            "--record");

    private static final List<String> NO_REPORTS =
            List.of(".cex", ".steps", ".litmus", ".mbox", ".mbx", ".eml", ".patch", ".diff", ".java");

    /** Any of these in a kernel tree may be an input, and so may a program of {@code linux run}. */
    private static final List<String> C_SOURCES = List.of(".c", ".h", ".s");

    private final ParseResult command;

    public FileArguments(ParseResult parsed) {
        this.command = parsed.asCommandLineList().getLast().getParseResult();
    }

    public List<Path> inputs() {
        List<String> words = new ArrayList<>();
        for (String option : INPUTS) {
            for (String value : values(option)) {
                switch (option) {
                    case "--classpath" -> words.addAll(List.of(value.split(File.pathSeparator)));
                    case "--design" -> words.add(value.replaceFirst("(?s)(?<=\\.java)\\s*\\(.*", ""));
                    case "--source" -> words.addAll(sourceFiles(value));
                    default -> words.add(value);
                }
            }
        }
        Stream<Path> arguments = command.matchedPositionals().stream()
                .distinct()
                // The DIR of spec is its output.
                .filter(spec -> spec.auxiliaryTypes()[0] == Path.class
                        && !spec.paramLabel().equals("DIR"))
                .flatMap(spec -> spec.originalStringValues().stream())
                .flatMap(word -> paths(word).stream())
                .map(CexFiles::resolveArgument);
        return Stream.concat(arguments, words.stream().flatMap(word -> paths(word).stream()))
                .toList();
    }

    /** A name in {@code --source a.c,b.c} may be relative to {@code --tree}. */
    private List<String> sourceFiles(String names) {
        List<String> files = new ArrayList<>();
        for (String name : names.split(",", -1)) {
            files.add(name);
            values("--tree").forEach(tree -> files.add(tree + File.separator + name));
        }
        return files;
    }

    static List<Path> paths(String word) {
        try {
            // Standard input may be redirected from a file.
            return List.of(Path.of(word.equals("-") ? "/dev/stdin" : word));
        } catch (InvalidPathException _) {
            return List.of();
        }
    }

    /**
     * Checks the named outputs, before the command starts.
     *
     * @throws BadInput if an output is one of the {@link Inputs}, is named like one or holds a test, or two outputs are
     *     one file
     */
    public void checkOutputs() {
        Map<String, Path> earlier = new LinkedHashMap<>();
        for (String option : OUTPUTS) {
            for (String value : values(option)) {
                Path file = Path.of(value);
                if (Inputs.contain(file)) {
                    throw new BadInput(option + " " + file + ": is an input of this command; name another file");
                }
                if (CexFiles.hasSuffix(file, NO_REPORTS)
                        || (CexFiles.hasSuffix(file, C_SOURCES) && !option.equals("--c"))) {
                    // In "--ktap *.cex", the report's name was forgotten.
                    throw new BadInput(option + " " + file + ": is named like a test or a source; name another file");
                }
                if (CexFiles.holdsTest(file)) {
                    throw new BadInput(option + " " + file + ": holds a test; name another file");
                }
                earlier.forEach((other, otherFile) -> {
                    if (Inputs.isSameFile(file, otherFile) && !AtomicFile.isSpecial(file)) {
                        throw new BadInput(option + " " + file + ": is also the output of " + other);
                    }
                });
                earlier.put(option, file);
            }
        }
    }

    private List<String> values(String option) {
        return command.hasMatchedOption(option) ? command.matchedOption(option).originalStringValues() : List.of();
    }
}
