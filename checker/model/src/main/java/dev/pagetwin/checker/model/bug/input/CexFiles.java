package dev.pagetwin.checker.model.bug.input;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.InputText;
import dev.pagetwin.checker.common.result.Inputs;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexExcerpt;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Gzip;
import dev.pagetwin.checker.model.cex.UnreadPart;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemLoopException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.FileVisitor;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds and reads the counterexamples that a user names by path, by {@code -} for standard input, or by a seeded bug's
 * id. Every problem becomes a {@link BadInput}. Those of system calls are only recognised, not parsed.
 */
public final class CexFiles {
    private static final List<String> MAILS = List.of(".mbox", ".mbx", ".eml");

    /** The suffixes of the files that {@code replay} runs. A mail counts if it has a counterexample. */
    public static final List<String> REPLAYED = List.of(Counterexamples.EXTENSION, ".steps", ".mbox", ".mbx", ".eml");

    public static final List<String> LITMUS = List.of(".litmus");

    /** Notepad adds .txt to a name. Such a file is run by its content, or refused. */
    private static final List<String> MISNAMED = List.of(".step", ".cex.txt", ".steps.txt", ".litmus.txt");

    /** Copies that editors and patch leave behind. */
    private static final List<String> BACKUPS = List.of("~", "#", ".bak", ".orig");

    /** Documents and sources, in which a counterexample is only an illustration. */
    private static final List<String> QUOTING = List.of(".md", ".java");

    /** Only gzip is read. A test or mail in another format is refused, and any other archive is left out. */
    private static final Pattern COMPRESSED = Pattern.compile("(?i)(\\.(gz|xz|bz2|zst|zip))+$");

    private static final List<String> ARCHIVES = List.of(
            ".xz", ".bz2", ".zst", ".zip", ".7z", ".rar", ".lz4", ".lzma", ".lz", ".lzo", ".tar", ".tgz", ".txz",
            ".tbz2", ".tar.gz");

    /** KTAP, XML, HTML, JSON and C: pagetwin's reports and reproducers quote the counterexample of a failure. */
    private static final Pattern REPORT_START = Pattern.compile("KTAP version|<[?!]|\\{|/[/*]");

    /** The first line of a counterexample, behind any markup. */
    private static final Pattern QUOTED_HEADER = Pattern.compile("(?m)cex (syscalls )?[0-9]+( {2}|\\s*$|\\\\n)");

    private static final Pattern MAIL_FIELD = Pattern.compile("(?im)^(From|Subject): ");

    /** The part of a file with an unknown suffix that tells whether it is a test. */
    private static final int START_BYTES = 64 << 10;

    private CexFiles() {}

    /** @throws BadInput if the input cannot be read, or is not a valid counterexample of model steps */
    public static CexFile read(Path file) {
        return readUnparsed(file).parseSteps();
    }

    /** @throws BadInput if the path is neither a readable file nor the name of a seeded bug */
    public static Input readUnparsed(Path file) {
        if (Files.isDirectory(file)) {
            String problem = Files.isReadable(file)
                    ? "found a directory, expected a counterexample file"
                    : "cannot be read, permission denied";
            throw new BadInput(file + ": " + problem);
        }
        try {
            if (file.toString().equals("-")) {
                // Read one byte past the limit, so that the parser notices oversized input.
                return new Input("standard input", Gzip.unpack(System.in.readNBytes(Counterexamples.MAX_BYTES + 1)));
            }
            Path path = resolveArgument(file);
            try (InputStream in = Files.newInputStream(path)) {
                return new Input(path.toString(), Gzip.unpack(in.readNBytes(Counterexamples.MAX_BYTES + 1)));
            }
        } catch (NoSuchFileException e) {
            throw notFound(file, e);
        } catch (IOException e) {
            throw cannotRead(file, e);
        }
    }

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

    /** The unparsed bytes of a counterexample, kept in memory because standard input can be read only once. */
    public record Input(String name, byte[] bytes) {
        /** @throws BadInput if the input is a malformed mail */
        public boolean hasSystemCalls() {
            return excerpts().stream().anyMatch(CexExcerpt::hasSystemCalls);
        }

        /** @throws BadInput if the input is beyond a limit, is not text, or is a malformed mail */
        public List<CexExcerpt> excerpts() {
            try {
                return CexExcerpt.findAll(name, bytes);
            } catch (CexException e) {
                throw new BadInput(String.valueOf(e.getMessage()));
            }
        }

        /** @throws BadInput as {@link #excerpts} does */
        public List<UnreadPart> unreadParts() {
            try {
                return CexExcerpt.unreadParts(name, bytes);
            } catch (CexException e) {
                throw new BadInput(String.valueOf(e.getMessage()));
            }
        }

        /** @throws BadInput if a mail has steps outside its counterexamples */
        public void rejectPastedSteps() {
            try {
                CexExcerpt.rejectPastedSteps(name, bytes);
            } catch (CexException e) {
                throw new BadInput(String.valueOf(e.getMessage()));
            }
        }

        /**
         * What a command that takes one counterexample leaves unread.
         *
         * @throws BadInput as {@link #excerpts} does
         */
        public List<UnreadPart> unreadPartsAndPastedSteps() {
            List<UnreadPart> parts = new ArrayList<>(unreadParts());
            try {
                CexExcerpt.rejectPastedSteps(name, bytes);
            } catch (CexException e) {
                parts.add(new UnreadPart(name + ":" + e.line(), e.problem(), /* isRefused= */ true));
            }
            return parts;
        }

        /** @throws BadInput if it is malformed */
        public CexFile parseSteps(CexExcerpt excerpt) {
            try {
                // The blank lines keep the line numbers, at which reports point.
                String text = "\n".repeat(excerpt.firstLine() - 1) + String.join("\n", excerpt.lines()) + "\n";
                return new CexFile(name, text, Counterexamples.parse(excerpt));
            } catch (CexException e) {
                throw new BadInput(String.valueOf(e.getMessage()));
            }
        }

        /** @throws BadInput if the input is not a valid counterexample of model steps */
        public CexFile parseSteps() {
            try {
                return new CexFile(name, InputText.decode(bytes), Counterexamples.parse(name, bytes));
            } catch (CexException e) {
                if (hasSuffix(name, ".litmus")) {
                    throw new BadInput(name + ": a litmus test needs pagetwin linux run");
                }
                List<CexExcerpt> excerpts = excerpts();
                List<UnreadPart> unread = excerpts.isEmpty() ? unreadPartsAndPastedSteps() : List.of();
                if (!unread.isEmpty()) {
                    throw new BadInput(unread.stream().map(UnreadPart::message).toList());
                }
                if (!excerpts.isEmpty() && excerpts.stream().allMatch(CexExcerpt::hasSystemCalls)) {
                    throw new BadInput(name + ": a kernel's counterexample needs pagetwin linux");
                }
                throw new BadInput(String.valueOf(e.getMessage()));
            }
        }
    }

    /** @throws BadInput if {@code problem} is not null */
    public static void rejectIfProblem(CexFile file, @Nullable String problem) {
        if (problem != null) {
            throw new BadInput(file.name() + ": " + problem);
        }
    }

    /**
     * Expands arguments to files; directories are searched recursively.
     *
     * @throws BadInput if the only argument is a directory without a test
     */
    public static List<Path> expandToFiles(List<Path> arguments) {
        List<Path> files = new ArrayList<>();
        for (Path given : arguments) {
            Path argument = resolveArgument(given);
            if (Files.isDirectory(argument)) {
                try {
                    files.addAll(listTestsBelow(argument, REPLAYED));
                } catch (BadInput e) {
                    if (arguments.size() == 1) {
                        throw e;
                    }
                    // The command refuses the directory by name, and runs the other arguments.
                    files.add(argument);
                }
            } else {
                files.add(argument);
            }
        }
        return files.stream().distinct().toList();
    }

    /** Tries an existing path, a seeded bug's id, then a file in {@code counterexamples}. Else returns the argument. */
    public static Path resolveArgument(Path argument) {
        if (Files.exists(argument)) {
            return argument;
        }
        SeededBug bug = SeededBugs.named(argument.toString());
        if (bug != null) {
            Path workingDirectory = Path.of("").toAbsolutePath();
            return bug.file().startsWith(workingDirectory) ? workingDirectory.relativize(bug.file()) : bug.file();
        }
        // The manual's paths, such as counterexamples/x.cex, are relative to the repository's root. Make them work from
        // any directory.
        boolean namesCounterexampleDirectory = StreamSupport.stream(argument.spliterator(), false)
                .anyMatch(name -> name.toString().equals("counterexamples"));
        if (!namesCounterexampleDirectory) {
            return argument;
        }
        Path inRepository = Counterexamples.directory().resolveSibling(argument.toString());
        return Files.exists(inRepository) ? inRepository : argument;
    }

    /**
     * Sorted, and never empty.
     *
     * @throws BadInput if a directory cannot be read, or holds no counterexample
     */
    public static List<Path> listFilesBelow(Path directory) {
        return listFilesBelow(directory, List.of(Counterexamples.EXTENSION));
    }

    /** @throws BadInput if the directory cannot be read, or has no such file */
    public static List<Path> listFilesBelow(Path directory, List<String> suffixes) {
        List<Path> files = listTestsBelow(directory, suffixes).stream()
                .filter(file -> hasSuffix(file, suffixes) || Files.isDirectory(file))
                .toList();
        if (files.isEmpty()) {
            throw hasNoFile(directory, suffixes);
        }
        return files;
    }

    /**
     * The tests of every kind below a directory, sorted. A command names those that it does not run.
     *
     * @param required the suffixes of the files that the command runs
     * @throws BadInput if the directory cannot be read, or has no file that the command runs
     */
    public static List<Path> listTestsBelow(Path directory, List<String> required) {
        if (!Files.isDirectory(directory)) {
            throw new BadInput(directory
                    + (Files.exists(directory)
                            ? ": found a file, expected a directory of counterexamples"
                            : ": no such directory"));
        }
        List<Path> tests = walk(directory).stream().filter(CexFiles::isTest).toList();
        // No file of a maildir has a suffix.
        boolean runsMails = required.containsAll(MAILS);
        if (tests.stream()
                .noneMatch(file -> hasSuffix(file, required)
                        || Files.isDirectory(file)
                        || (runsMails && (isCompressed(file, required) || holdsCounterexample(file))))) {
            throw hasNoFile(directory, required);
        }
        return tests;
    }

    private static BadInput hasNoFile(Path directory, List<String> suffixes) {
        List<String> named =
                suffixes.stream().filter(suffix -> !MAILS.contains(suffix)).toList();
        return new BadInput(directory + ": has no " + String.join(" or ", named) + " file");
    }

    /** The files that the search of these arguments leaves out though they may have a test, each with a message. */
    public static Map<Path, String> leftOutBelow(List<Path> arguments) {
        List<Path> resolved = arguments.stream().map(CexFiles::resolveArgument).toList();
        Map<Path, String> leftOut = new LinkedHashMap<>();
        for (Path directory : resolved) {
            if (!Files.isDirectory(directory)) {
                continue;
            }
            for (Path file : walk(directory)) {
                String reason = isTest(file) ? null : reasonToLeaveOut(file);
                if (reason != null && resolved.stream().noneMatch(named -> Inputs.isSameFile(named, file))) {
                    leftOut.put(file, file.getFileName() + " " + reason + " and is left out");
                }
            }
        }
        return leftOut;
    }

    /** Null if the file has no test. */
    private static @Nullable String reasonToLeaveOut(Path file) {
        if (hasSuffix(file, ARCHIVES)) {
            return "is an archive";
        }
        if (hasSuffix(file, BACKUPS) && holdsTest(file)) {
            return "is a backup";
        }
        if (!Files.isRegularFile(file)) {
            return null;
        }
        try {
            Input input = readUnparsed(file);
            if (Gzip.isPacked(input.bytes())) {
                return "is an archive";
            }
            // UTF-16 has a NUL beside each letter.
            String text = InputText.decode(input.bytes()).replace("\0", "");
            if (QUOTED_HEADER.matcher(text).find()) {
                return "only quotes a counterexample";
            }
            if (input.bytes().length > Counterexamples.MAX_BYTES) {
                return "is too large to search";
            }
            if (CexExcerpt.hasPastedSteps(text)) {
                return "has steps among other text";
            }
            List<String> unread =
                    input.unreadParts().stream().map(UnreadPart::message).toList();
            return unread.isEmpty()
                    ? null
                    : "has no test in the parts that were read (" + String.join("; ", unread) + ")";
        } catch (BadInput _) {
            return "cannot be read";
        }
    }

    /** Whether the name is that of a compressed file with one of these suffixes. */
    private static boolean isCompressed(Path file, List<String> suffixes) {
        String inner = COMPRESSED.matcher(file.toString()).replaceFirst("");
        return !inner.equals(file.toString()) && suffixes.stream().anyMatch(suffix -> hasSuffix(inner, suffix));
    }

    /** Whether the search of a directory hands the file to the command. */
    public static boolean isTest(Path file) {
        if (hasSuffix(file, MAILS) || isCompressed(file, MAILS)) {
            return mailHasTest(file);
        }
        return hasSuffix(file, REPLAYED)
                || isCompressed(file, REPLAYED)
                || hasSuffix(file, LITMUS)
                || hasSuffix(file, MISNAMED)
                || Files.isDirectory(file)
                || (!hasSuffix(file, BACKUPS) && !hasSuffix(file, QUOTING) && holdsTest(file));
    }

    private static boolean mailHasTest(Path file) {
        try {
            Input mail = readUnparsed(file);
            boolean hasCounterexample = !mail.excerpts().isEmpty();
            mail.rejectPastedSteps();
            // Compressed data is no UTF-8, and may have any mail in it.
            boolean isUnreadable =
                    InputText.decode(mail.bytes()).lines().limit(1).anyMatch(CexFiles::isBinary);
            return hasCounterexample
                    || isUnreadable
                    || mail.unreadParts().stream().anyMatch(UnreadPart::isRefused);
        } catch (BadInput _) {
            // The mail may have a test, so let the command refuse it by name.
            return true;
        }
    }

    private static boolean isBinary(String line) {
        return line.chars().anyMatch(c -> c == '\ufffd' || (Character.isISOControl(c) && c != '\t'));
    }

    /** Whether the content is a test, or a mail or letter with one. The suffix may be anything. */
    public static boolean holdsTest(Path file) {
        return CexExcerpt.beginsLikeTest(startOf(file)) || holdsCounterexample(file);
    }

    /** Also true of a mail whose test {@code replay} would refuse by name. */
    public static boolean holdsCounterexample(Path file) {
        String start = startOf(file);
        if (start.isEmpty()
                || (start.contains("\0") && !CexExcerpt.isMail(start.getBytes(StandardCharsets.UTF_8)))
                || REPORT_START.matcher(start).lookingAt()) {
            return false;
        }
        if (MAIL_FIELD.matcher(start).find()) {
            return mailHasTest(file);
        }
        try {
            return !readUnparsed(file).excerpts().isEmpty();
        } catch (BadInput _) {
            return CexExcerpt.isIn(start);
        }
    }

    /** Empty for a file that cannot be read, and for a pipe or device, whose data a look would consume. */
    private static String startOf(Path file) {
        if (!Files.isRegularFile(file)) {
            return "";
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(START_BYTES);
            if (Gzip.isPacked(bytes)) {
                bytes = readUnparsed(file).bytes();
            }
            String start = InputText.decode(Arrays.copyOf(bytes, Math.min(bytes.length, START_BYTES)));
            // The byte order mark of UTF-16, in which Windows may save a file. The command refuses it by name.
            return start.startsWith("\ufffd\ufffd") ? start.substring(2).replace("\0", "") : start;
        } catch (IOException | BadInput _) {
            return "";
        }
    }

    public static boolean hasSuffix(Path file, List<String> suffixes) {
        return suffixes.stream().anyMatch(suffix -> hasSuffix(file.toString(), suffix));
    }

    public static boolean hasSuffix(String name, String suffix) {
        return name.toLowerCase(Locale.ROOT).endsWith(suffix);
    }

    /**
     * The files of a directory tree, following links, sorted. A broken link and a subdirectory that cannot be read are
     * listed too, so that they are refused by name.
     *
     * @throws BadInput if the directory cannot be read
     */
    public static List<Path> walk(Path directory) {
        List<Path> files = new ArrayList<>();
        FileVisitor<Path> visitor = new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                // macOS keeps a file's attributes in ._NAME, and Emacs locks it with .#NAME.
                if (!attributes.isOther() && !String.valueOf(file.getFileName()).matches("\\.[_#].*")) {
                    files.add(file);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) {
                if (!(e instanceof FileSystemLoopException)) {
                    files.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        };
        try {
            Files.walkFileTree(directory, Set.of(FileVisitOption.FOLLOW_LINKS), Integer.MAX_VALUE, visitor);
        } catch (IOException e) {
            throw cannotRead(directory, e);
        }
        return files.stream().sorted().toList();
    }
}
