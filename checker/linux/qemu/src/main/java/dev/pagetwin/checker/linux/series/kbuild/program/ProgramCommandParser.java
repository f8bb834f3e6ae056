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
 * Parses a command such as {@code DEBUG=1 main.c util.c --fast}. A file of no known kind is left to the caller, as a
 * litmus test.
 */
final class ProgramCommandParser {
    private static final Pattern SCRIPT = Pattern.compile(".*\\.(sh|py|pl)");

    private static final Pattern VARIABLE = Pattern.compile("[A-Za-z_]\\w*=.*");

    /** Refused, since they would otherwise be taken for litmus tests. */
    private static final Pattern OTHER_SOURCE =
            Pattern.compile(".*\\.(cc|cpp|cxx|c\\+\\+|C|h|hh|hpp|[sS]|rs|go|zig|[oa])");

    private static final String ELF_MAGIC = "\177ELF";

    private static final int HEADER_BYTES = 4096;

    /** The offset of {@code e_machine} in an ELF header. */
    private static final int MACHINE_OFFSET = 18;

    /** {@code EM_AARCH64}. Only the low byte of {@code e_machine} is compared. */
    private static final char AARCH64 = 183;

    /** Half of what the guest can accept. */
    private static final int MAX_COMMAND_BYTES = Protocol.COMMAND_SIZE / 2;

    private ProgramCommandParser() {}

    static Optional<UserProgram> parse(String text, @Nullable Path treeUnderTest) {
        List<String> words = commandWords(text);
        List<String> environment = leadingVariables(words);
        return parseWithoutVariables(words.subList(environment.size(), words.size()), treeUnderTest)
                .map(program -> new UserProgram(
                        environment, program.file(), program.moreSources(), program.arguments(), program.tree()));
    }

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

    /** An existing file is never a variable, nor is the last word, since a command needs a program. */
    private static List<String> leadingVariables(List<String> words) {
        return words.stream()
                .limit(words.size() - 1)
                .takeWhile(word -> VARIABLE.matcher(word).matches() && !Files.exists(Path.of(word)))
                .toList();
    }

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
            return Optional.empty();
        }
        // A reproducer that runs only as init says so in its first comment.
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

    private static UserProgram ofSelftest(Path file, String fullPath, List<String> arguments) {
        int selftestsStart = fullPath.lastIndexOf("/" + UserProgram.SELFTESTS) + 1;
        // A selftest may be named by its binary, which has the name of its C file without the suffix.
        String missingSuffix = Directories.name(file).contains(".") ? "" : ".c";
        Path source = Path.of(fullPath.substring(selftestsStart) + missingSuffix);
        Path tree = Path.of(fullPath.substring(0, selftestsStart));
        return new UserProgram(source, arguments, tree);
    }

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

    private static List<Path> leadingFiles(List<String> words) {
        Stream<String> moreSources = words.stream().skip(1).takeWhile(word -> word.endsWith(".c"));
        return Stream.concat(Stream.of(words.get(0)), moreSources)
                .map(word -> Path.of(word).normalize())
                .toList();
    }

    /** Empty unless the file is readable and regular: reading a pipe would consume its contents. */
    private static String readFirstBytes(Path file) {
        try (InputStream in = Files.isRegularFile(file) ? Files.newInputStream(file) : InputStream.nullInputStream()) {
            return new String(in.readNBytes(HEADER_BYTES), StandardCharsets.ISO_8859_1);
        } catch (IOException _) {
            return "";
        }
    }
}
