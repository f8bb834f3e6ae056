package dev.pagetwin.checker.linux.series.kbuild.program;

import dev.pagetwin.checker.common.result.BadInput;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A program to run in the guest: an arm64 binary, one or more C files, or a kernel selftest.
 *
 * @param environment its environment variables, each as {@code NAME=VALUE}
 * @param file the C file or binary; for a selftest, its C file relative to the tree
 * @param tree the kernel tree that has the selftest; null for a C file or a binary
 */
public record UserProgram(
        List<String> environment,
        Path file,
        List<Path> moreSources,
        List<String> arguments,
        @Nullable Path tree) {
    /** In the first comment of a reproducer that must run as init, and so cannot be a {@code UserProgram}. */
    public static final String ONLY_AS_INIT = "It runs only as init of an arm64 virtual machine.";

    public static final String SELFTESTS = "tools/testing/selftests/";

    /** A main function, or the macro of the selftests that defines one. */
    private static final Pattern MAIN = Pattern.compile("\\bmain\\s*\\(|TEST_HARNESS_MAIN");

    public UserProgram(Path file, List<String> arguments, @Nullable Path tree) {
        this(List.of(), file, List.of(), arguments, tree);
    }

    /**
     * Parses a command such as {@code DEBUG=1 main.c util.c --fast}. Empty if the file is not a program. A selftest in
     * the tree {@code linux} need not exist yet, since the series may add it.
     *
     * @throws BadInput for a command that is too long, a missing C file, or a file that cannot run in the guest, such
     *     as a script or a binary for another machine
     */
    public static Optional<UserProgram> parse(String text, @Nullable Path linux) {
        return ProgramCommandParser.parse(text, linux);
    }

    /**
     * Unlike {@link #parse}, this does not check that the files exist or are programs.
     *
     * @throws BadInput if the command is too long
     */
    public static List<Path> filesIn(String text) {
        return ProgramCommandParser.filesIn(text);
    }

    /** Whether a C file of the selftests is a program, and not a helper. */
    public static boolean hasMain(String path, String text) {
        return path.endsWith(".c") && MAIN.matcher(text).find();
    }

    public String name() {
        StringJoiner name = new StringJoiner(" ");
        environment.forEach(name::add);
        name.add(file.toString().replace(SELFTESTS, "selftests/"));
        moreSources.forEach(source -> name.add(source.toString()));
        arguments.forEach(name::add);
        return name.toString();
    }
}
