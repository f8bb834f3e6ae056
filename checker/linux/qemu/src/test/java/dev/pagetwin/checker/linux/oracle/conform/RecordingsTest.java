package dev.pagetwin.checker.linux.oracle.conform;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.report.diagram.ArrowTrace;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RecordingsTest {
    /** {@code conform} reaches its states by long sequences of calls, so this also tests the depth of the search. */
    @Test
    void theDiagramsHaveEveryArrowThatLinuxTook() {
        Set<Sighting> drawn = new HashSet<>();
        for (ArrowTrace trace : ArrowTraces.readRecorded().all()) {
            drawn.add(new Sighting(trace.arrow(), Sighting.ANY));
            drawn.add(new Sighting(trace.arrow(), trace.operation().name()));
        }
        for (SeenOnLinux linux : Recordings.committed()) {
            assertThat(linux.programs().keySet())
                    .isNotEmpty()
                    .filteredOn(seen -> !drawn.contains(seen))
                    .as(
                            "Linux took these arrows, and the model no longer does; check it with pagetwin linux conform --record")
                    .isEmpty();
        }
    }
}
