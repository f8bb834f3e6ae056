package dev.pagetwin.checker.kernel.fuzz;

import dev.pagetwin.checker.cex.AtomicFile;
import dev.pagetwin.spec.syscall.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** The programs that earlier searches left in the cache. All kernels with one page size share them. */
public record CorpusFile(Path file) {
    /** {@code pageSize} is in bytes. */
    public static CorpusFile in(Path cache, int pageSize) {
        return new CorpusFile(cache.resolve("corpus").resolve(pageSize / 1024 + "k.txt"));
    }

    /**
     * The programs, one on each line of the file; none if there is no file.
     *
     * @param rejected receives each line that this version of pagetwin cannot run
     */
    public List<Program> read(Consumer<String> rejected) throws IOException {
        List<Program> programs = new ArrayList<>();
        for (String line :
                Files.exists(file) ? Files.readAllLines(file, StandardCharsets.ISO_8859_1) : List.<String>of()) {
            try {
                programs.add(Program.parse(line));
            } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
                rejected.accept(line);
            }
        }
        return programs;
    }

    /** Replaces the file at once. */
    public void write(Corpus corpus) throws IOException {
        String text = corpus.exported().stream()
                .map(program -> program.toString().replace("\n", "; ") + "\n")
                .collect(Collectors.joining());
        AtomicFile.write(file, text.getBytes(StandardCharsets.ISO_8859_1));
    }
}
