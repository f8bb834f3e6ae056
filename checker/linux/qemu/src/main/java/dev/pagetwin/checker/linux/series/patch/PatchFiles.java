package dev.pagetwin.checker.linux.series.patch;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;

/** Reads the mails of a series. A file may be a mail, an mbox or a plain diff, and may be gzipped. */
record PatchFiles(Git git, Notes notes) {
    private static final String QUILT_SERIES = "series";

    private static final List<String> MAILDIR_SUBDIRECTORIES = List.of("cur", "new");
    private static final Pattern HIDDEN_OR_BACKUP = Pattern.compile("\\..*|.*(~|\\.orig|\\.rej)");
    private static final Pattern DIGITS = Pattern.compile("\\d+");
    /** Numbers are padded to this width for sorting. */
    private static final int LONGEST_NAME = 255;

    private static final String GZIP_MAGIC = "\u001f\u008b";
    private static final int MAX_UNPACKED_MEGABYTES = 128;
    private static final int BYTES_PER_MEGABYTE = 1024 * 1024;

    /**
     * Returns groups of mails, each of which is sorted later. Each file of a quilt series is a group, so its order
     * stays.
     */
    List<List<PatchMail>> read(Path path) throws IOException {
        if (Files.isDirectory(path)) {
            boolean maildir = MAILDIR_SUBDIRECTORIES.stream().map(path::resolve).allMatch(Files::isDirectory);
            return maildir ? List.of(readMaildir(path)) : readDirectory(path);
        }
        List<PatchMail> mails = readMails(path);
        // A file named "series" without a diff is quilt's list of patches. Read the directory that it describes.
        if (path.endsWith(QUILT_SERIES) && mails.stream().noneMatch(PatchMail::hasDiff)) {
            return read(Directories.parent(path));
        }
        return List.of(mails);
    }

    private List<PatchMail> readMaildir(Path maildir) throws IOException {
        List<PatchMail> mails = new ArrayList<>();
        for (String subdirectory : MAILDIR_SUBDIRECTORIES) {
            read(maildir.resolve(subdirectory)).forEach(mails::addAll);
        }
        return mails;
    }

    private List<List<PatchMail>> readDirectory(Path directory) throws IOException {
        Path quilt = directory.resolve(QUILT_SERIES);
        boolean hasQuiltSeries = Files.isRegularFile(quilt);
        List<Path> entries = sortedEntries(directory);
        List<Path> files = hasQuiltSeries
                ? filesListedIn(quilt)
                : entries.stream().filter(PatchFiles::mayBePatch).toList();
        for (Path entry : entries) {
            boolean isOrHoldsPatch = files.stream().anyMatch(file -> file.startsWith(entry));
            if (!isOrHoldsPatch && !entry.equals(quilt)) {
                notes.add(Notes.Kind.LEFT_OUT, Directories.name(entry) + (Files.isDirectory(entry) ? "/" : ""));
            }
        }
        List<List<PatchMail>> groups = new ArrayList<>();
        for (Path file : files) {
            groups.add(readMails(file));
        }
        return hasQuiltSeries
                ? groups
                : List.of(groups.stream().flatMap(List::stream).toList());
    }

    private static boolean mayBePatch(Path file) {
        return Files.isRegularFile(file)
                && !HIDDEN_OR_BACKUP.matcher(Directories.name(file)).matches();
    }

    /** Lists a directory by name, with numbers by value: 2-b.patch comes before 10-a.patch. */
    private static List<Path> sortedEntries(Path directory) throws IOException {
        Comparator<Path> byPaddedName = Comparator.comparing(PatchFiles::nameWithPaddedNumbers);
        try (Stream<Path> entries = Files.list(directory)) {
            // Names such as 01.patch and 1.patch are equal after padding, so the plain name decides between them.
            return entries.sorted(byPaddedName.thenComparing(Comparator.naturalOrder()))
                    .toList();
        }
    }

    private static String nameWithPaddedNumbers(Path file) {
        return DIGITS.matcher(Directories.name(file))
                .replaceAll(digits -> "0".repeat(LONGEST_NAME - digits.group().length()) + digits.group());
    }

    private static List<Path> filesListedIn(Path quilt) throws IOException {
        List<Path> files = new ArrayList<>();
        // Unlike Files.readString, this does not fail on bytes that are not UTF-8.
        List<String> lines =
                new String(Files.readAllBytes(quilt), UTF_8).lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String name = lines.get(i).replaceFirst("(^|\\s)#.*", "").strip().replaceFirst("\\s+-p1$", "");
            if (name.isEmpty()) {
                continue;
            }
            if (!ScratchTree.staysInside(name) || !Files.isRegularFile(quilt.resolveSibling(name))) {
                throw new BadInput("%s:%d: found %s, expected a file in this directory and no option but -p1"
                        .formatted(quilt, i + 1, name));
            }
            files.add(quilt.resolveSibling(Path.of(name).normalize()));
        }
        return files;
    }

    private List<PatchMail> readMails(Path file) throws IOException {
        try (InputStream in = new FileInputStream(file.toFile())) {
            return readMails(Directories.name(file), in);
        }
    }

    List<PatchMail> readMails(String name, InputStream in) throws IOException {
        // in.readAllBytes() may seek, which fails if the input is a pipe. transferTo() only reads.
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        in.transferTo(bytes);
        String text = bytes.toString(ISO_8859_1);
        return PatchMail.split(git, name, text.startsWith(GZIP_MAGIC) ? gunzip(name, bytes.toByteArray()) : text);
    }

    private static String gunzip(String name, byte[] bytes) {
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
            byte[] text = in.readNBytes(MAX_UNPACKED_MEGABYTES * BYTES_PER_MEGABYTE);
            if (in.read() >= 0) {
                throw new BadInput(
                        name + ": has more than " + MAX_UNPACKED_MEGABYTES + " MB, which is too large for a series");
            }
            return new String(text, ISO_8859_1);
        } catch (IOException _) {
            throw new BadInput(name + ": the gzip file is damaged");
        }
    }
}
