package dev.pagetwin.checker.linux.series.kbuild.program;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A program to run in the guest: an arm64 binary, one or more C files, or a kernel selftest. The user names one with a
 * command such as {@code DEBUG=1 main.c util.c --fast}, which {@link #parse} reads. {@link ProgramBuilder} compiles the
 * program. In the same place the user may instead name a <i>litmus test</i>, a text file in pagetwin's own test
 * language, which is no program in this sense.
 *
 * @param environment its environment variables, each as {@code NAME=VALUE}
 * @param file the C file or binary; for a selftest, its C file relative to the tree
 * @param moreSources the further C files of the program
 * @param tree the kernel tree that has the selftest; null for a C file or a binary
 */
public record UserProgram(
        List<String> environment,
        Path file,
        List<Path> moreSources,
        List<String> arguments,
        @Nullable Path tree) {
    /**
     * Some generated C reproducers must run as init, and so cannot run as a user's program. They are recognised by this
     * sentence in their first comment.
     */
    public static final String ONLY_AS_INIT = "It runs only as init of an arm64 virtual machine.";

    /** The directory of the selftests in a kernel tree. */
    public static final String SELFTESTS = "tools/testing/selftests/";

    /** An {@code #include "..."} of a header with a relative path. Group 1 is the path. */
    private static final Pattern INCLUDE = Pattern.compile("#\\s*include\\s*\"([\\w.][\\w./+-]*\\.h)\"");

    private static final Pattern SCRIPT = Pattern.compile(".*\\.(sh|py|pl)");
    /** A word that sets an environment variable. */
    private static final Pattern VARIABLE = Pattern.compile("[A-Za-z_]\\w*=.*");

    /** A main function, or the macro of the selftests that defines one. */
    private static final Pattern MAIN = Pattern.compile("\\bmain\\s*\\(|TEST_HARNESS_MAIN");

    /**
     * The names of files that are refused: sources in other languages, headers and object files. They are listed
     * because a file with an unknown suffix is taken for a litmus test.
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
    /** The longest command that a user may give: half of the guest's buffer for it. */
    private static final int MAX_COMMAND_BYTES = Protocol.COMMAND_SIZE / 2;

    /** A program of one file. */
    public UserProgram(Path file, List<String> arguments, @Nullable Path tree) {
        this(List.of(), file, List.of(), arguments, tree);
    }

    /**
     * Parses a command: optional {@code NAME=VALUE} words, a file, optionally more C files, and then the arguments, all
     * separated by spaces. Returns empty if the file is no program, and so may be a litmus test.
     *
     * @param linux the kernel tree under test, given with {@code --tree}, or null. A selftest in that tree need not
     *     exist yet, since the patch series may add it.
     * @throws BadInput for a missing C file, a binary for another machine, or too many arguments
     */
    public static Optional<UserProgram> parse(String text, @Nullable Path linux) {
        List<String> words = commandWords(text);
        List<String> environment = leadingVariables(words);
        return parseWithoutVariables(words.subList(environment.size(), words.size()), linux)
                .map(program -> new UserProgram(
                        environment, program.file, program.moreSources, program.arguments, program.tree));
    }

    /**
     * Returns the {@code NAME=VALUE} words that start a command. The name of an existing file is no variable, even if
     * it contains "=". Neither is the last word, since a command needs a program.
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
    private static Optional<UserProgram> parseWithoutVariables(List<String> words, @Nullable Path linux) {
        Path file = Path.of(words.get(0)).normalize();
        List<String> arguments = words.subList(1, words.size());
        // A selftest of the tree under test is not read here, since the series may be what adds it.
        boolean isSelftestOfTree = linux != null && file.startsWith(SELFTESTS);
        String path = isSelftestOfTree
                ? linux + "/" + file
                : file.toAbsolutePath().normalize().toString();
        String firstBytes = isSelftestOfTree ? "" : readStart(file);
        if (firstBytes.startsWith(ELF_MAGIC)) {
            boolean isArm64 = firstBytes.length() > MACHINE_OFFSET && firstBytes.charAt(MACHINE_OFFSET) == AARCH64;
            if (!isArm64) {
                throw new BadInput(file + ": is a binary for another machine; build it for arm64");
            }
            return Optional.of(new UserProgram(file, arguments, /* tree= */ null));
        }
        // A file below tools/testing/selftests/ is a selftest. Its path is split there, into the kernel tree and the
        // path within that tree.
        int slashBeforeSelftests = path.lastIndexOf("/" + SELFTESTS);
        if (slashBeforeSelftests >= 0 && !path.endsWith(".litmus")) {
            int selftestsStart = slashBeforeSelftests + 1;
            // A selftest may be named by its binary, which has the name of its C file without the suffix.
            String missingSuffix = Directories.name(file).contains(".") ? "" : ".c";
            Path source = Path.of(path.substring(selftestsStart) + missingSuffix);
            Path tree = Path.of(path.substring(0, selftestsStart));
            return Optional.of(new UserProgram(source, arguments, tree));
        }
        if (firstBytes.startsWith("#!/") || SCRIPT.matcher(path).matches()) {
            throw new BadInput(file + ": is a script, and the guest has no shell; give a C file or an arm64 binary");
        }
        if (OTHER_SOURCE.matcher(path).matches()) {
            throw new BadInput(
                    file + ": is neither a litmus test nor a program in C; build it for arm64, and give the binary");
        }
        if (!path.endsWith(".c")) {
            // The caller will try to read the file as a litmus test.
            return Optional.empty();
        }
        if (firstBytes.contains(ONLY_AS_INIT)) {
            throw new BadInput(
                    file + ": is a reproducer that runs only as init; use pagetwin linux replay on its .cex file");
        }
        return Optional.of(ofSources(words));
    }

    /** Parses a command that starts with one or more C files. */
    private static UserProgram ofSources(List<String> words) {
        List<Path> sources = leadingFiles(words);
        for (Path source : sources) {
            if (readStart(source).isEmpty()) {
                throw new BadInput(source + ": is no readable C file");
            }
        }
        return new UserProgram(
                List.of(),
                sources.get(0),
                sources.subList(1, sources.size()),
                words.subList(sources.size(), words.size()),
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
     * Returns the program files that a command names, without its variables and arguments. Unlike {@link #parse}, this
     * does not check that the files exist or are programs.
     *
     * @throws BadInput for too many arguments
     */
    public static List<Path> filesIn(String text) {
        List<String> words = commandWords(text);
        return leadingFiles(words.subList(leadingVariables(words).size(), words.size()));
    }

    /**
     * Returns the headers that a user's C file may need, as absolute paths: all headers in its directory, and all that
     * the file or those headers include with quotes, directly or not.
     */
    public static Set<Path> headersOf(Path source) {
        Path file = source.toAbsolutePath().normalize();
        Set<Path> headers = new TreeSet<>(headersBeside(file));
        Deque<Path> unread = new ArrayDeque<>(headers);
        unread.add(file);
        while (!unread.isEmpty()) {
            for (Path header : includedBy(unread.remove())) {
                if (headers.add(header)) {
                    unread.add(header);
                }
            }
        }
        return headers;
    }

    /** Returns the existing headers that a file includes with quotes. */
    private static List<Path> includedBy(Path file) {
        try {
            return INCLUDE.matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                    .results()
                    .map(include -> file.resolveSibling(String.valueOf(include.group(1)))
                            .normalize())
                    .filter(Files::isRegularFile)
                    .toList();
        } catch (IOException e) {
            // The build of the program will report an unreadable file.
            return List.of();
        }
    }

    /** Returns the readable headers in the directory of a source file. */
    private static List<Path> headersBeside(Path source) {
        String[] names = Directories.parent(source).toFile().list((directory, name) -> name.endsWith(".h"));
        // list() returns null if the directory cannot be read.
        return names == null
                ? List.of()
                : Stream.of(names)
                        .sorted()
                        .map(source::resolveSibling)
                        .filter(Files::isReadable)
                        .toList();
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
     * Returns the first bytes of a readable regular file, one character for each byte, or else an empty string. A pipe
     * is not read, since that would consume its contents.
     */
    private static String readStart(Path file) {
        try (InputStream in = Files.isRegularFile(file) ? Files.newInputStream(file) : InputStream.nullInputStream()) {
            return new String(in.readNBytes(HEADER_BYTES), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";
        }
    }

    /** Whether a C file of the selftests is a program, and not a helper. */
    public static boolean hasMain(String path, String text) {
        return path.endsWith(".c") && MAIN.matcher(text).find();
    }

    /** Returns the program's variables, name and arguments, for reports. */
    public String name() {
        StringJoiner name = new StringJoiner(" ");
        environment.forEach(name::add);
        name.add(file.toString().replace(SELFTESTS, "selftests/"));
        moreSources.forEach(source -> name.add(source.toString()));
        arguments.forEach(name::add);
        return name.toString();
    }
}
