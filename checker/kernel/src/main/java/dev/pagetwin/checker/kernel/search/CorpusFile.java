package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.cex.AtomicFile;
import dev.pagetwin.spec.syscall.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One search's access to the programs that earlier ones left, one on each line. Not thread-safe. */
public final class CorpusFile {
    /** The directory in the cache. */
    public static final String DIRECTORY = "corpus";

    private final Path file;
    /** The lines that this search started from. */
    private final Set<String> imported = new HashSet<>();
    /** The lines that it rejected, or added itself. */
    private final Set<String> replaceable = new HashSet<>();

    public CorpusFile(Path file) {
        this.file = file;
    }

    /** All kernels with one page size, in bytes, share a file. */
    public static CorpusFile in(Path cache, int pageSize) {
        return new CorpusFile(cache.resolve(DIRECTORY).resolve(pageSize / 1024 + "k.txt"));
    }

    public Path file() {
        return file;
    }

    /**
     * The programs; none if there is no file.
     *
     * @param rejected receives each line that this version of pagetwin cannot run
     */
    public List<Program> read(Consumer<String> rejected) throws IOException {
        List<Program> programs = new ArrayList<>();
        for (String line : lines()) {
            Program program = parse(line);
            if (program == null) {
                replaceable.add(line);
                rejected.accept(line);
            } else {
                imported.add(line);
                programs.add(program);
            }
        }
        return programs;
    }

    /** Takes the place of {@link #read} for a search that continues with this corpus. */
    public void resume(Corpus corpus) {
        imported.addAll(lines(corpus));
    }

    private static @Nullable Program parse(String line) {
        try {
            Program program = Program.parse(line);
            return program.defined().equals(program) ? program : null;
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            return null;
        }
    }

    /** Replaces the imported programs that have run, atomically. Those of concurrent searches stay. */
    public void write(Corpus corpus) throws IOException {
        Set<String> tried = new HashSet<>(imported);
        corpus.imported().forEach(program -> tried.remove(line(program)));
        update(corpus, tried);
        // They now stand in for the imported programs, so a later add must keep them.
        imported.addAll(lines(corpus));
        replaceable.clear();
    }

    /** Adds programs as far as there is room, and removes none of an earlier search. */
    public void add(Corpus corpus) throws IOException {
        update(corpus, Set.of());
    }

    private void update(Corpus corpus, Set<String> outdated) throws IOException {
        Set<String> lines = new LinkedHashSet<>(lines());
        lines.removeAll(outdated);
        lines.removeAll(replaceable);
        for (String line : lines(corpus)) {
            if (lines.size() < Corpus.MAX_EXPORTED && lines.add(line) && !imported.contains(line)) {
                replaceable.add(line);
            }
        }
        String text = lines.stream()
                .sorted(Comparator.comparingInt((String line) -> line.split(";").length))
                .map(line -> line + "\n")
                .collect(Collectors.joining());
        AtomicFile.write(file, text.getBytes(StandardCharsets.ISO_8859_1));
    }

    private List<String> lines() throws IOException {
        return Files.exists(file) ? Files.readAllLines(file, StandardCharsets.ISO_8859_1) : List.of();
    }

    private static List<String> lines(Corpus corpus) {
        return corpus.exported().stream().map(CorpusFile::line).toList();
    }

    private static String line(Program program) {
        return program.toString().replace("\n", "; ");
    }
}
