package dev.pagetwin.checker.kernel.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.target.Output;
import dev.pagetwin.spec.syscall.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CorpusFileTest {
    @TempDir
    private Path cache;

    private final List<String> rejected = new ArrayList<>();

    /** Programs that differ in their number of pages. */
    private static Corpus corpus(int... pages) {
        return new Corpus(
                List.of(),
                IntStream.of(pages)
                        .mapToObj(n -> Program.parse("setup pages=" + n + "; mmap"))
                        .toList());
    }

    private CorpusFile opened() throws IOException {
        CorpusFile file = CorpusFile.in(cache, 4096);
        file.read(rejected::add);
        return file;
    }

    private void holds(int... pages) throws IOException {
        assertThat(CorpusFile.in(cache, 4096).read(rejected::add))
                .isEqualTo(corpus(pages).imported());
    }

    @Test
    void aSearchReplacesOnlyWhatItImported() throws IOException {
        opened().write(corpus(1));
        CorpusFile slow = opened();
        opened().write(corpus(1, 2));
        slow.write(corpus(3));
        holds(2, 3);
        slow.write(corpus(4));
        holds(2, 4);
    }

    @Test
    void addingRemovesNothingOfAnEarlierSearch() throws IOException {
        opened().write(corpus(1, 2));
        CorpusFile file = opened();
        file.add(corpus(2, 3));
        file.add(corpus(4));
        holds(1, 2, 4);
    }

    @Test
    void addingToAFullFileEvictsNothing() throws IOException {
        int[] full = IntStream.rangeClosed(1, Corpus.MAX_EXPORTED).toArray();
        opened().write(corpus(full));
        opened().add(corpus(Corpus.MAX_EXPORTED + 1));
        holds(full);
    }

    @Test
    void aShortSearchEvictsNoProgramThatItHasNotRun() throws IOException {
        int[] full = IntStream.rangeClosed(1, Corpus.MAX_EXPORTED).toArray();
        opened().write(corpus(full));
        Corpus.Entry shorter = new Corpus.Entry(Program.parse("setup"), List.of(1), 0, true);
        opened().write(new Corpus(List.of(shorter), corpus(full).imported()));
        holds(full);
    }

    @Test
    void damagedAndUndefinedProgramsAreReportedOnce() throws IOException {
        Output.write(opened().file(), "setup; mma\n;\nsetup; mmap va=9\nsetup; mmap\n");
        opened().add(corpus());
        holds(1);
        assertThat(rejected).containsExactly("setup; mma", ";", "setup; mmap va=9");
    }
}
