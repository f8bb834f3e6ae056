package dev.pagetwin.checker.model.bug.input;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.MimeDecoder;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds and reads the counterexample files that a user names on the command line. An argument may be a path,
 * {@code -} for standard input, or the name of a seeded bug. A seeded bug is a deliberate bug for testing the checker;
 * its name stands for its counterexample file in the repository. Every problem becomes a {@link BadInput} with a
 * message for the user.
 *
 * <p>There are two kinds of counterexample. One lists steps of pagetwin's Java model. The other lists system calls for
 * a real kernel. This class parses the first kind, and only recognises the second. Either kind may come inside a mail.
 */
public final class CexFiles {
    private CexFiles() {}

    /**
     * Reads a file, or standard input for {@code -}.
     *
     * @throws BadInput if the input cannot be read, or is not a valid counterexample of model steps
     */
    public static CexFile read(Path file) {
        return readUnparsed(file).parseSteps();
    }

    /**
     * Like {@link #read}, without parsing.
     *
     * @throws BadInput if the path is neither a readable file nor the name of a seeded bug
     */
    public static Input readUnparsed(Path file) {
        if (Files.isDirectory(file)) {
            throw new BadInput(file + ": found a directory, expected a counterexample file");
        }
        try {
            if (file.toString().equals("-")) {
                // Read one byte past the limit, so that the parser notices oversized input.
                return new Input("standard input", System.in.readNBytes(Counterexamples.MAX_BYTES + 1));
            }
            Path path = resolveArgument(file);
            try (InputStream in = Files.newInputStream(path)) {
                return new Input(path.toString(), in.readNBytes(Counterexamples.MAX_BYTES + 1));
            }
        } catch (NoSuchFileException e) {
            throw notFound(file, e);
        } catch (IOException e) {
            throw cannotRead(file, e);
        }
    }

    /** The error for a missing file. If the user may have meant a seeded bug, it suggests a similar name. */
    private static BadInput notFound(Path file, NoSuchFileException e) {
        String name = file.toString();
        boolean looksLikeBugName = name.matches("[a-z0-9-]+");
        if (!looksLikeBugName) {
            return cannotRead(file, e);
        }
        List<String> bugNames = SeededBugs.ALL.stream().map(SeededBug::id).toList();
        String commandThatListsBugs = "list bugs";
        return BadInput.unknown(
                /* where= */ "FILE", name, "a file or the name of a bug", bugNames, commandThatListsBugs);
    }

    private static BadInput cannotRead(Path path, IOException e) {
        return new BadInput(path + ": cannot be read, " + Output.reason(e));
    }

    /**
     * The unparsed bytes of a counterexample of either kind. The caller first asks {@link #hasSystemCalls} and then
     * chooses a parser. The bytes are kept in memory in between, because standard input can be read only once.
     */
    public record Input(String name, byte[] bytes) {
        /**
         * Whether the file or mail holds a kernel's counterexample, which has system calls in place of steps.
         *
         * @throws BadInput if the input is a malformed mail
         */
        public boolean hasSystemCalls() {
            try {
                if (bytes.length > Counterexamples.MAX_BYTES) {
                    // parseSteps() will report the oversized input.
                    return false;
                }
                // Look for the first line of a kernel's counterexample in each part of the mail. A plain file counts as
                // a single part. Mailers may turn spaces into non-breaking spaces (U+00A0), so turn them back.
                return MimeDecoder.decode(name, bytes).stream()
                        .flatMap(text -> text.replace('\u00a0', ' ').lines())
                        .anyMatch(Counterexamples.SYSCALLS_HEADER.asMatchPredicate());
            } catch (CexException e) {
                throw new BadInput(String.valueOf(e.getMessage()));
            }
        }

        /**
         * Parses the bytes as a counterexample of model steps.
         *
         * @throws BadInput if the input is not a valid counterexample of model steps
         */
        public CexFile parseSteps() {
            try {
                return new CexFile(name, new String(bytes, StandardCharsets.UTF_8), Counterexamples.parse(name, bytes));
            } catch (CexException e) {
                throw new BadInput(String.valueOf(e.getMessage()));
            }
        }
    }

    /**
     * Reports a problem that the caller has found in the file. Does nothing if {@code problem} is null.
     *
     * @throws BadInput if {@code problem} is not null
     */
    public static void rejectIfProblem(CexFile file, @Nullable String problem) {
        if (problem != null) {
            throw new BadInput(file.name() + ": " + problem);
        }
    }

    /**
     * Expands arguments to files; directories are searched recursively.
     *
     * @throws BadInput if a directory cannot be read, or holds no counterexample
     */
    public static List<Path> expandToFiles(List<Path> arguments) {
        List<Path> files = new ArrayList<>();
        for (Path given : arguments) {
            Path argument = resolveArgument(given);
            if (Files.isDirectory(argument)) {
                files.addAll(listFilesBelow(argument));
            } else {
                files.add(argument);
            }
        }
        return files.stream().distinct().toList();
    }

    /**
     * Resolves an argument as an existing path, a seeded bug's name or a file in the project's {@code counterexamples}
     * directory, in that order. Returns the argument unchanged if it is none of these.
     */
    public static Path resolveArgument(Path argument) {
        if (Files.exists(argument)) {
            return argument;
        }
        SeededBug bug = SeededBugs.named(argument.toString());
        if (bug != null) {
            // Prefer a relative path, which is shorter in messages.
            Path workingDirectory = Path.of("").toAbsolutePath();
            return bug.file().startsWith(workingDirectory) ? workingDirectory.relativize(bug.file()) : bug.file();
        }
        // The manual's examples use paths such as counterexamples/x.cex, which are relative to the repository's root.
        // Make them work from any directory. That root is the parent of Counterexamples.directory().
        boolean namesCounterexampleDirectory = StreamSupport.stream(argument.spliterator(), false)
                .anyMatch(name -> name.toString().equals("counterexamples"));
        if (!namesCounterexampleDirectory) {
            return argument;
        }
        Path inRepository = Counterexamples.directory().resolveSibling(argument.toString());
        return Files.exists(inRepository) ? inRepository : argument;
    }

    /**
     * Returns every counterexample below a directory, sorted. The list is never empty.
     *
     * @throws BadInput if a directory cannot be read, or holds no counterexample
     */
    public static List<Path> listFilesBelow(Path directory) {
        return listFilesBelow(directory, Counterexamples.EXTENSION);
    }

    /**
     * The files below a directory whose names have this suffix, sorted.
     *
     * @throws BadInput if the directory cannot be read, or has no such file
     */
    public static List<Path> listFilesBelow(Path directory, String suffix) {
        if (!Files.isDirectory(directory)) {
            throw new BadInput(directory
                    + (Files.exists(directory)
                            ? ": found a file, expected a directory of counterexamples"
                            : ": no such directory"));
        }
        try (Stream<Path> paths = Files.walk(directory)) {
            List<Path> files = paths.filter(file -> file.toString().endsWith(suffix))
                    .filter(Files::isRegularFile)
                    .sorted()
                    .toList();
            if (files.isEmpty()) {
                throw new BadInput(directory + ": has no " + suffix + " file");
            }
            return files;
        } catch (IOException e) {
            throw cannotRead(directory, e);
        } catch (UncheckedIOException e) {
            throw cannotRead(directory, new IOException(e.getCause()));
        }
    }
}
