package dev.pagetwin.checker.model.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class LocationsTest {
    @Test
    void pointsAtEachStepAlsoIfOneTakesTwoLines() throws Exception {
        Path file = Objects.requireNonNull(SeededBugs.named("ksm-zero-ignores-tags"))
                .file();
        List<String> lines = Files.readAllLines(file);
        assertThat(lines).as("the file has a wrapped step").anyMatch(line -> line.matches(" +=.*"));
        Counterexample cex = Counterexamples.parse(file.toString(), Files.readString(file));

        TestResult.Location location = Locations.of(cex, file.toString());

        assertThat(lines.get(location.line() - 1)).startsWith("diverge ");
        assertThat(location.trace()).hasSameSizeAs(cex.steps());
        for (int step = 1; step <= cex.steps().size(); step++) {
            int line = location.trace().get(step - 1).line();
            assertThat(lines.get(line - 1)).startsWith(step + " ");
        }
    }
}
