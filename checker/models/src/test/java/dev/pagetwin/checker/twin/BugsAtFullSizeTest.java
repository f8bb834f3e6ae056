package dev.pagetwin.checker.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.bug.SeededBugs;
import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.cex.CexException;
import dev.pagetwin.checker.cex.Counterexample;
import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.spec.Bounds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Every seeded bug reproduces in a large kernel with 4K, 16K and 64K pages. */
class BugsAtFullSizeTest {
    private static final SpareCapacity ROOM = new SpareCapacity(4, 1000, 20_000, 4, 600, 30);

    /** This bug saves tags to a slot outside the file's bounds, where it is detected at once. */
    private static final String SEEN_EARLIER = "store-forgets-type";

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
                        Divergence alone = Twin.run(bounds, bug.design(), cex.compare(), cex.ops())
                                .divergence();
                        Window window = ROOM.window(bounds, granules + bug.id().hashCode());
                        Divergence inside = Twin.run(window, bug.design(), cex.compare(), cex.ops())
                                .divergence();
                        assertThat(alone).as("%d granules", granules).isNotNull();
                        assertThat(inside)
                                .as("%d granules, %s", granules, window)
                                .isNotNull();
                        assertThat(alone.failure()).isEqualTo(cex.divergence().failure());
                        assertThat(alone.step()).isEqualTo(cex.divergence().step());
                        assertThat(alone.broken()).isEqualTo(cex.divergence().broken());
                        assertThat(inside.failure()).isEqualTo(cex.divergence().failure());
                        if (bug.id().equals(SEEN_EARLIER)) {
                            assertThat(inside.step())
                                    .isLessThan(cex.divergence().step());
                            assertThat(inside.differences())
                                    .isNotEmpty()
                                    .allMatch(d -> d.path().startsWith("leaked tag storage"));
                        } else {
                            assertThat(inside.step()).isEqualTo(cex.divergence().step());
                            assertThat(inside.broken())
                                    .isEqualTo(cex.divergence().broken());
                        }
                    }
                }));
    }
}
