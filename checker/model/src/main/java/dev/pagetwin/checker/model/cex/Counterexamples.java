package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.result.InputText;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.List;

/** Reads and writes counterexample files, in the format of {@link CexParser}. A file may come inside a mail. */
public final class Counterexamples {
    public static final String EXTENSION = ".cex";

    public static final int MAX_BYTES = CexLimits.MAX_FILE_BYTES;

    public static final String ONLY_ONE =
            "found a second counterexample, expected one; replay runs them all, or save one in a file of its own";

    private Counterexamples() {}

    /** The canonical text, with the standard spacing and wrapping. */
    public static String print(Counterexample cex) {
        return CexPrinter.print(cex);
    }

    /**
     * @throws CexException if the text holds no valid counterexample, several different ones, or one that is too long
     */
    public static Counterexample parse(String file, byte[] bytes) throws CexException {
        List<CexExcerpt> excerpts = CexExcerpt.findAll(file, bytes);
        if (excerpts.isEmpty()) {
            for (UnreadPart part : CexExcerpt.unreadParts(file, bytes)) {
                if (part.isRefused()) {
                    throw new CexException(file, 1, 1, part.reason());
                }
            }
            // The parser says what it finds in place of the first line.
            List<String> lines = InputText.decode(bytes).lines().toList();
            return parse(new CexExcerpt(file, file, lines, 1, "", /* isPlain= */ true, /* hasSystemCalls= */ false));
        }
        Counterexample first = parse(excerpts.getFirst());
        for (CexExcerpt other : excerpts.subList(1, excerpts.size())) {
            // A reply may quote the same counterexample again.
            if (other.hasSystemCalls() || !parse(other).equals(first)) {
                throw new CexException(file, other.firstLine(), 1, ONLY_ONE);
            }
        }
        return first;
    }

    /** @throws CexException if it is malformed or too long */
    public static Counterexample parse(CexExcerpt excerpt) throws CexException {
        Counterexample cex = parseAsWrittenOrRejoined(excerpt);
        // Printing pads the columns, so a file can grow when it is saved again. A few lines fit even at full length,
        // with 4 bytes for each character.
        if (excerpt.lines().size() > CexLimits.MAX_FILE_BYTES / CexLimits.MAX_LINE_LENGTH / 4) {
            requireFitsWhenPrinted(excerpt.file(), cex);
        }
        return cex;
    }

    /** @throws CexException if the text holds no valid counterexample, or one that is too long */
    public static Counterexample parse(String file, String text) throws CexException {
        return parse(file, text.getBytes(StandardCharsets.UTF_8));
    }

    private static Counterexample parseAsWrittenOrRejoined(CexExcerpt excerpt) throws CexException {
        CexException error;
        try {
            return CexParser.parse(Unquoter.unquote(excerpt, /* rejoinsLines= */ false));
        } catch (CexException asWritten) {
            try {
                return CexParser.parse(Unquoter.unquote(excerpt, /* rejoinsLines= */ true));
            } catch (CexException rejoined) {
                error = excerpt.isPlain() ? asWritten : rejoined;
            }
        }
        int index = error.line() - excerpt.firstLine();
        String line =
                index >= 0 && index < excerpt.lines().size() ? excerpt.lines().get(index) : "";
        int invalid = line.indexOf(CexTextRules.INVALID_BYTE);
        throw invalid < 0 ? error : CexTextRules.invalidByte(excerpt.file(), error.line(), invalid + 1);
    }

    private static void requireFitsWhenPrinted(String file, Counterexample cex) throws CexException {
        String canonical = print(cex);
        int canonicalBytes = canonical.getBytes(StandardCharsets.UTF_8).length;
        if (canonicalBytes > CexLimits.MAX_FILE_BYTES) {
            throw new CexException(
                    file,
                    /* line= */ 1,
                    /* column= */ 1,
                    canonicalBytes + " bytes in canonical form",
                    "at most " + CexLimits.MAX_FILE_BYTES);
        }
        long canonicalLines = canonical.lines().count();
        if (canonicalLines > CexLimits.MAX_LINES) {
            throw new CexException(
                    file, 1, 1, canonicalLines + " lines in canonical form", "at most " + CexLimits.MAX_LINES);
        }
    }

    /**
     * @throws IOException if the file cannot be read
     * @throws CexException if the file is malformed or too long
     */
    public static Counterexample load(Path file) throws IOException, CexException {
        return read(file).counterexample();
    }

    /**
     * @throws IOException if the file cannot be read
     * @throws CexException if the file is malformed or too long
     */
    public static CexFile read(Path file) throws IOException, CexException {
        try (InputStream in = Files.newInputStream(file)) {
            return read(file.toString(), in);
        }
    }

    /**
     * @throws IOException if the stream cannot be read
     * @throws CexException if the text is malformed or too long
     */
    public static CexFile read(String name, InputStream in) throws IOException, CexException {
        // Read one byte past the limit to detect oversized input.
        byte[] bytes = in.readNBytes(CexLimits.MAX_FILE_BYTES + 1);
        return new CexFile(name, InputText.decode(bytes), parse(name, bytes));
    }

    private static byte[] toUtf8(Counterexample cex) {
        return print(cex).getBytes(StandardCharsets.UTF_8);
    }

    /**
     * {@code counterexamples} below the property {@code pagetwin.root} if set, else {@code ./counterexamples}, else the
     * jar's copy.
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

    /** A class of its own, so that the jar is opened only when the directory is first needed. */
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
