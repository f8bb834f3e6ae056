package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.spec.Bounds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Every seeded bug reproduces with 4K, 16K and 64K pages. */
class BugsAtFullSizeTest {

    private static final int[] GRANULES = {256, 1024, 4096};

    private static Counterexample read(SeededBug bug) throws IOException, CexException {
        Path file = bug.file();
        return Counterexamples.parse(bug.id(), Files.readString(file));
    }

    @TestFactory
    Stream<DynamicTest> everyBugAlsoDivergesWithRealPages() {
        return SeededBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.id(), () -> {
                    Counterexample cex = read(bug);
                    for (int granules : GRANULES) {
                        Bounds bounds = cex.bounds().withGranules(granules);
                        Divergence found = Run.of(bounds, bug.design(), cex.compare(), cex.ops())
                                .divergence();
                        assertThat(found).as("%d granules", granules).isNotNull();
                        assertThat(found.failure()).isEqualTo(cex.divergence().failure());
                        assertThat(found.step()).isEqualTo(cex.divergence().step());
                        assertThat(found.broken()).isEqualTo(cex.divergence().broken());
                    }
                }));
    }
}
