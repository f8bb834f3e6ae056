package dev.pagetwin.checker.linux.series.patch;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs git. Its input and output have one character for each byte (ISO 8859-1), so that no byte is altered. */
record Git(Path directory, Path scratch) {
    /** A private index in {@code scratch}, so that the user's is never written. */
    static final String INDEX = "index";

    static final String NO_INPUT = "";

    /** Runs git without hooks, and without the user's settings that would change its output or write files. */
    private static final String SCRIPT = """
            unset GIT_DIR GIT_WORK_TREE GIT_DIFF_OPTS
            exec git -c core.fsmonitor=false -c core.splitIndex=false -c core.autocrlf=false \
            -c core.hooksPath=/dev/null "$@" <"$SCRATCH/stdin" >"$SCRATCH/stdout"
            """;
    /** The shell's status for a command that does not exist. */
    private static final int NOT_FOUND = 127;

    /** @throws SetupException if git is not installed */
    Subprocess.Result run(String input, String... arguments) throws IOException {
        Files.writeString(scratch.resolve("stdin"), input, ISO_8859_1);
        // The word "git" is the script's $0, and the arguments follow it.
        List<String> command = new ArrayList<>(List.of("sh", "-c", SCRIPT, "git"));
        command.addAll(List.of(arguments));
        Subprocess.Result result = new Subprocess(command)
                .inDirectory(directory)
                .withEnvironment("SCRATCH", scratch.toString())
                .withEnvironment("GIT_INDEX_FILE", scratch.resolve(INDEX).toString())
                // In a repository found in a parent directory, git apply would skip every file, and still report
                // success.
                .withEnvironment(
                        "GIT_CEILING_DIRECTORIES", Directories.parent(directory).toString())
                .run(scratch, Duration.ofMinutes(10));
        if (result.code() == NOT_FOUND) {
            throw new SetupException("git: not found; install it to read patches");
        }
        return new Subprocess.Result(
                result.code(), Files.readString(scratch.resolve("stdout"), ISO_8859_1), result.err());
    }

    /**
     * An error message starts with {@code where}.
     *
     * @throws BadInput if git fails
     */
    String output(String where, String input, String... arguments) throws IOException {
        Subprocess.Result result = run(input, arguments);
        if (!result.succeeded()) {
            throw new BadInput(where + ": " + error(result));
        }
        return result.out();
    }

    static String error(Subprocess.Result result) {
        return errors(result).get(0);
    }

    /** Never empty: if git gave no message, returns one line on the failure. */
    static List<String> errors(Subprocess.Result result) {
        // Skip "error: while searching for:". It only quotes a failed hunk, and git reports that hunk in another line.
        List<String> errors = result.err()
                .lines()
                .filter(line -> line.matches("(error|fatal): (?!while searching).*"))
                .map(line -> line.substring(line.indexOf(' ') + 1))
                .toList();
        return errors.isEmpty() ? List.of(result.errorLine()) : errors;
    }

    static String decodeUtf8(String bytes) {
        return new String(bytes.getBytes(ISO_8859_1), UTF_8);
    }

    static List<String> splitAtNuls(String output) {
        return output.isEmpty() ? List.of() : List.of(decodeUtf8(output).split("\0"));
    }
}
