package dev.pagetwin.checker.linux.series.kbuild.program;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Parses the command with which a user names a {@link UserProgram}, such as {@code DEBUG=1 main.c util.c --fast}. The
 * command has optional environment variables, a file, optionally more C files, and then the arguments. The first bytes
 * and the path of the file tell whether it is a binary, a kernel selftest or a C file.
 *
 * <p>Instead of a program, the user may name a <i>litmus test</i>, a text file in pagetwin's own test language. If this
 * parser does not recognise a file, it assumes a litmus test, and leaves it to the caller.
 */
final class ProgramCommandParser {
    private static final Pattern SCRIPT = Pattern.compile(".*\\.(sh|py|pl)");

    /** A word that sets an environment variable. */
    private static final Pattern VARIABLE = Pattern.compile("[A-Za-z_]\\w*=.*");

    /**
     * The names of files that are refused: sources in other languages, headers and object files. Without this list they
     * would be taken for litmus tests.
     */
    private static final Pattern OTHER_SOURCE =
            Pattern.compile(".*\\.(cc|cpp|cxx|c\\+\\+|C|h|hh|hpp|[sS]|rs|go|zig|[oa])");

    /** The first four bytes of an ELF file. */
    private static final String ELF_MAGIC = "\177ELF";

    /** How much of a file is read to recognise its type. */
    private static final int HEADER_BYTES = 4096;

    /** The offset of {@code e_machine} in an ELF header. */
    private static final int MACHINE_OFFSET = 18;

    /** {@code EM_AARCH64}, the value of {@code e_machine} for arm64. Only its low byte is compared. */
    private static final char AARCH64 = 183;

    /** The longest command that a user may give: half of what the virtual machine that runs it can accept. */
    private static final int MAX_COMMAND_BYTES = Protocol.COMMAND_SIZE / 2;

    private ProgramCommandParser() {}

    /**
     * Parses a command. Returns empty if its file is of no known kind, and so may be a litmus test.
     *
     * @param treeUnderTest the user's kernel tree, or null if there is none
     */
    static Optional<UserProgram> parse(String text, @Nullable Path treeUnderTest) {
        List<String> words = commandWords(text);
        List<String> environment = leadingVariables(words);
        return parseWithoutVariables(words.subList(environment.size(), words.size()), treeUnderTest)
                .map(program -> new UserProgram(
                        environment, program.file(), program.moreSources(), program.arguments(), program.tree()));
    }

    /** Returns the program files that a command names, without checking that they exist. */
    static List<Path> filesIn(String text) {
        List<String> words = commandWords(text);
        return leadingFiles(words.subList(leadingVariables(words).size(), words.size()));
    }

    /** Splits a command at spaces, unless the whole text is the name of an existing file. */
    private static List<String> commandWords(String text) {
        List<String> words = Files.exists(Path.of(text))
                ? List.of(text)
                : List.of(text.strip().split(" +"));
        if (text.getBytes(StandardCharsets.UTF_8).length > MAX_COMMAND_BYTES) {
            throw new BadInput(words.get(0) + ": the command is longer than " + MAX_COMMAND_BYTES + " bytes");
        }
        return words;
    }

    /**
     * Returns the {@code NAME=VALUE} words that start a command. A word that names an existing file is not taken for a
     * variable, even if it contains "=". The last word is never a variable, since a command needs a program.
     */
    private static List<String> leadingVariables(List<String> words) {
        return words.stream()
                .limit(words.size() - 1)
                .takeWhile(word -> VARIABLE.matcher(word).matches() && !Files.exists(Path.of(word)))
                .toList();
    }

    /**
     * Parses a command without its variables. The file's first bytes and its path decide what kind of program it is.
     */
    private static Optional<UserProgram> parseWithoutVariables(List<String> words, @Nullable Path treeUnderTest) {
        Path file = Path.of(words.get(0)).normalize();
        List<String> arguments = words.subList(1, words.size());
        // A selftest of the tree under test is not read here. It may not be on disk, if the patches under test add it.
        boolean isSelftestOfTree = treeUnderTest != null && file.startsWith(UserProgram.SELFTESTS);
        String fullPath = isSelftestOfTree
                ? treeUnderTest + "/" + file
                : file.toAbsolutePath().normalize().toString();
        String firstBytes = isSelftestOfTree ? "" : readFirstBytes(file);
        if (firstBytes.startsWith(ELF_MAGIC)) {
            requireArm64(file, firstBytes);
            return Optional.of(new UserProgram(file, arguments, /* tree= */ null));
        }
        if (fullPath.contains("/" + UserProgram.SELFTESTS) && !fullPath.endsWith(".litmus")) {
            return Optional.of(ofSelftest(file, fullPath, arguments));
        }
        if (firstBytes.startsWith("#!/") || SCRIPT.matcher(fullPath).matches()) {
            throw new BadInput(file + ": is a script, and the guest has no shell; give a C file or an arm64 binary");
        }
        if (OTHER_SOURCE.matcher(fullPath).matches()) {
            throw new BadInput(
                    file + ": is neither a litmus test nor a program in C; build it for arm64, and give the binary");
        }
        if (!fullPath.endsWith(".c")) {
            // The caller will try to read the file as a litmus test.
            return Optional.empty();
        }
        // pagetwin can write a failure out as a C program, a reproducer. That program runs only as init, and says so
        // in its first comment.
        if (firstBytes.contains(UserProgram.ONLY_AS_INIT)) {
            throw new BadInput(
                    file + ": is a reproducer that runs only as init; use pagetwin linux replay on its .cex file");
        }
        return Optional.of(ofSources(words));
    }

    private static void requireArm64(Path binary, String elfHeader) {
        boolean isArm64 = elfHeader.length() > MACHINE_OFFSET && elfHeader.charAt(MACHINE_OFFSET) == AARCH64;
        if (!isArm64) {
            throw new BadInput(binary + ": is a binary for another machine; build it for arm64");
        }
    }

    /**
     * Returns the selftest that a file names. For example, {@code /linux/tools/testing/selftests/mm/cow} gives the tree
     * {@code /linux} and the source {@code tools/testing/selftests/mm/cow.c}.
     */
    private static UserProgram ofSelftest(Path file, String fullPath, List<String> arguments) {
        int selftestsStart = fullPath.lastIndexOf("/" + UserProgram.SELFTESTS) + 1;
        // A selftest may be named by its binary, which has the name of its C file without the suffix.
        String missingSuffix = Directories.name(file).contains(".") ? "" : ".c";
        Path source = Path.of(fullPath.substring(selftestsStart) + missingSuffix);
        Path tree = Path.of(fullPath.substring(0, selftestsStart));
        return new UserProgram(source, arguments, tree);
    }

    /** Parses a command that starts with one or more C files. */
    private static UserProgram ofSources(List<String> words) {
        List<Path> sources = leadingFiles(words);
        for (Path source : sources) {
            if (readFirstBytes(source).isEmpty()) {
                throw new BadInput(source + ": is no readable C file");
            }
        }
        return new UserProgram(
                /* environment= */ List.of(),
                /* file= */ sources.get(0),
                /* moreSources= */ sources.subList(1, sources.size()),
                /* arguments= */ words.subList(sources.size(), words.size()),
                /* tree= */ null);
    }

    /** The first word of a command, and the C files that follow it. */
    private static List<Path> leadingFiles(List<String> words) {
        Stream<String> moreSources = words.stream().skip(1).takeWhile(word -> word.endsWith(".c"));
        return Stream.concat(Stream.of(words.get(0)), moreSources)
                .map(word -> Path.of(word).normalize())
                .toList();
    }

    /**
     * Returns the first bytes of a readable regular file, one character for each byte, or else an empty string. A pipe
     * is not read, since that would consume its contents.
     */
    private static String readFirstBytes(Path file) {
        try (InputStream in = Files.isRegularFile(file) ? Files.newInputStream(file) : InputStream.nullInputStream()) {
            return new String(in.readNBytes(HEADER_BYTES), StandardCharsets.ISO_8859_1);
        } catch (IOException _) {
            return "";
        }
    }
}
