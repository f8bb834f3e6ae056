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

/**
 * Runs git in a directory. git's standard input and output pass through files in the directory {@code scratch}. As
 * strings, they have one character for each byte (ISO 8859-1), so that no byte is altered.
 */
record Git(Path directory, Path scratch) {
    /** The name of a private git index in {@code scratch}. git uses this index, so the user's is never written. */
    static final String INDEX = "index";

    /** The standard input of a command that reads none. */
    static final String NO_INPUT = "";

    /** Runs git without hooks, and without the user's settings that would change its output or write files. */
    private static final String SCRIPT = """
            unset GIT_DIR GIT_WORK_TREE GIT_DIFF_OPTS
            exec git -c core.fsmonitor=false -c core.splitIndex=false -c core.autocrlf=false \
            -c core.hooksPath=/dev/null "$@" <"$SCRATCH/stdin" >"$SCRATCH/stdout"
            """;
    /** The shell's status for a command that does not exist. */
    private static final int NOT_FOUND = 127;

    /**
     * Runs a git command with {@code input} on its standard input.
     *
     * @throws SetupException if git is not installed
     */
    Subprocess.Result run(String input, String... arguments) throws IOException {
        Files.writeString(scratch.resolve("stdin"), input, ISO_8859_1);
        // The word "git" is the script's $0, and the arguments follow it.
        List<String> command = new ArrayList<>(List.of("sh", "-c", SCRIPT, "git"));
        command.addAll(List.of(arguments));
        Subprocess.Result result = new Subprocess(command)
                .inDirectory(directory)
                .withEnvironment("SCRATCH", scratch.toString())
                .withEnvironment("GIT_INDEX_FILE", scratch.resolve(INDEX).toString())
                // Keep git from finding a repository in a parent directory. If it found one, git apply would take the
                // paths as relative to that repository, skip every file, and still report success.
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
     * Returns the output of a git command.
     *
     * @param where the name of what is being read, such as the user's patch file; the error message starts with it
     * @throws BadInput if git fails
     */
    String output(String where, String input, String... arguments) throws IOException {
        Subprocess.Result result = run(input, arguments);
        if (!result.succeeded()) {
            throw new BadInput(where + ": " + error(result));
        }
        return result.out();
    }

    /** Returns the first of the {@link #errors}. */
    static String error(Subprocess.Result result) {
        return errors(result).get(0);
    }

    /** Returns git's error messages, without "error:" or "fatal:". If it gave none, returns one line on the failure. */
    static List<String> errors(Subprocess.Result result) {
        // Skip "error: while searching for:". It only quotes a failed hunk, and git reports that hunk in another line.
        List<String> errors = result.err()
                .lines()
                .filter(line -> line.matches("(error|fatal): (?!while searching).*"))
                .map(line -> line.substring(line.indexOf(' ') + 1))
                .toList();
        return errors.isEmpty() ? List.of(result.errorLine()) : errors;
    }

    /** Decodes a text that has one character for each byte. */
    static String decodeUtf8(String bytes) {
        return new String(bytes.getBytes(ISO_8859_1), UTF_8);
    }

    /** Splits the NUL-separated list that git prints with the option {@code -z}, and decodes its items. */
    static List<String> splitAtNuls(String output) {
        return output.isEmpty() ? List.of() : List.of(decodeUtf8(output).split("\0"));
    }
}
