package dev.pagetwin.checker.model.cex;

import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.regex.Pattern;

/**
 * The entry point for reading and writing counterexample ({@code .cex}) files. {@link CexParser} describes their
 * format. Reading also accepts an email that quotes or attaches such a file. This class also locates the
 * <em>committed</em> counterexamples, which are the files in the project's {@code counterexamples} directory.
 */
public final class Counterexamples {
    /** The file name extension. */
    public static final String EXTENSION = ".cex";

    /** The size limit of a file. */
    public static final int MAX_BYTES = CexLimits.MAX_FILE_BYTES;

    /**
     * The first line of the other kind of counterexample, which lists system calls for a real kernel:
     * {@code cex syscalls} and a version number. Group 1 is the prefix with which a mail quotes the line, such as
     * {@code "> "}. It has up to 40 characters that are neither letters nor digits.
     */
    public static final Pattern SYSCALLS_HEADER = Pattern.compile("([^\\p{L}\\p{N}]{0,40})cex syscalls \\d+\\s*");

    private Counterexamples() {}

    /** Returns the text of the file in its <em>canonical</em> form, with the standard spacing and wrapping. */
    public static String print(Counterexample cex) {
        return CexPrinter.print(cex);
    }

    /**
     * Parses a counterexample file, or an email that contains one.
     *
     * @param file the name to use in errors
     * @throws CexException if the text holds no valid counterexample, or one that is too long
     */
    public static Counterexample parse(String file, byte[] bytes) throws CexException {
        Counterexample cex = parseFileOrMail(file, bytes);
        // Printing pads the columns, so a file can grow when it is saved again. A small file is safe: it would fit
        // even if each byte grew to a full line.
        boolean isSmallFile = bytes.length < CexLimits.MAX_FILE_BYTES / CexLimits.MAX_LINE_LENGTH;
        if (!isSmallFile) {
            requireFitsWhenPrinted(file, cex);
        }
        return cex;
    }

    /**
     * Parses a counterexample from a string.
     *
     * @throws CexException if the text holds no valid counterexample, or one that is too long
     */
    public static Counterexample parse(String file, String text) throws CexException {
        return parse(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Parses the input as a plain file. If that fails, looks for a counterexample in each part of it as an email. */
    private static Counterexample parseFileOrMail(String file, byte[] bytes) throws CexException {
        LineCursor lines = LineCursor.of(file, bytes);
        CexException errorAsPlainFile;
        try {
            return CexParser.parse(lines);
        } catch (CexException e) {
            errorAsPlainFile = e;
        }
        CexException firstErrorInMail = null;
        for (String part : MimeDecoder.decode(file, bytes)) {
            LineCursor unquoted = Unquoter.findCounterexample(file, part);
            if (unquoted == null) {
                continue;
            }
            try {
                return CexParser.parse(unquoted);
            } catch (CexException e) {
                if (firstErrorInMail == null) {
                    firstErrorInMail = e;
                }
            }
        }
        // Nothing could be parsed. Report the error that fits what the input seems to be.
        if (firstErrorInMail == null || lines.startsLikePlainFile()) {
            throw errorAsPlainFile;
        }
        throw firstErrorInMail;
    }

    private static void requireFitsWhenPrinted(String file, Counterexample cex) throws CexException {
        int canonicalBytes = toUtf8(cex).length;
        if (canonicalBytes > CexLimits.MAX_FILE_BYTES) {
            throw new CexException(
                    file,
                    /* line= */ 1,
                    /* column= */ 1,
                    canonicalBytes + " bytes in canonical form",
                    "at most " + CexLimits.MAX_FILE_BYTES);
        }
    }

    /**
     * Parses a counterexample file.
     *
     * @throws IOException if the file cannot be read
     * @throws CexException if the file is malformed or too long
     */
    public static Counterexample load(Path file) throws IOException, CexException {
        return read(file).counterexample();
    }

    /**
     * Like {@link #load}, but also returns the file's name and text.
     *
     * @throws IOException if the file cannot be read
     * @throws CexException if the file is malformed or too long
     */
    public static CexFile read(Path file) throws IOException, CexException {
        try (InputStream in = Files.newInputStream(file)) {
            return read(file.toString(), in);
        }
    }

    /**
     * Parses a stream.
     *
     * @param name the name to use in errors
     * @throws IOException if the stream cannot be read
     * @throws CexException if the text is malformed or too long
     */
    public static CexFile read(String name, InputStream in) throws IOException, CexException {
        // Read one byte past the limit to detect oversized input.
        byte[] bytes = in.readNBytes(CexLimits.MAX_FILE_BYTES + 1);
        return new CexFile(name, new String(bytes, StandardCharsets.UTF_8), parse(name, bytes));
    }

    private static byte[] toUtf8(Counterexample cex) {
        return print(cex).getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Returns the directory of the committed counterexamples. If the system property {@code pagetwin.root} is set, this
     * is {@code counterexamples} below that root. Otherwise it is {@code ./counterexamples}. If that does not exist, it
     * is the copy that is bundled in the jar.
     */
    public static Path directory() {
        String root = System.getProperty("pagetwin.root");
        Path directory = Path.of(root == null ? "" : root, "counterexamples").normalize();
        if (root != null || Files.isDirectory(directory)) {
            return directory;
        }
        return Files.isDirectory(Bundled.DIRECTORY) ? Bundled.DIRECTORY : directory;
    }

    /** The committed counterexamples in the jar, whatever the working directory holds. */
    public static Path bundled() {
        return Bundled.DIRECTORY;
    }

    /**
     * Holds the directory of the counterexamples in the jar, or beside the class files if there is no jar. This is a
     * class of its own, so that the jar is opened only when the directory is first needed.
     */
    private static final class Bundled {
        static final Path DIRECTORY = locate();

        private static Path locate() {
            try {
                CodeSource source = Counterexamples.class.getProtectionDomain().getCodeSource();
                URL location = source == null ? null : source.getLocation();
                if (location == null) {
                    throw new IOException("unknown code source");
                }
                Path jarOrClasses = Path.of(location.toURI());
                // The file system of a jar stays open as long as the program runs.
                return Files.isDirectory(jarOrClasses)
                        ? jarOrClasses.resolve("counterexamples")
                        : FileSystems.newFileSystem(jarOrClasses).getPath("/counterexamples");
            } catch (URISyntaxException | IOException e) {
                throw new IllegalStateException("cannot read the pagetwin jar", e);
            }
        }
    }
}
