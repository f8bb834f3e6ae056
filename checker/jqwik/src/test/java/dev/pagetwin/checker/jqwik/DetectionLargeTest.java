package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import java.util.OptionalLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A benchmark: jqwik's chains beside the command line's generator, on every seeded bug. {@code -Dseed=} varies it. */
@Tag("nightly")
class DetectionLargeTest {
    @Test
    void chainsFindWhatTheCommandLineFinds() {
        long seed = Long.getLong("seed", 1);
        int byCommandLine = 0;
        int byChains = 0;
        int byBoth = 0;
        System.out.println("bug\tcommand line\tchains");
        for (SeededBug bug : SeededBugs.ALL) {
            OptionalLong commandLine = Detection.byCommandLine(bug, seed);
            OptionalLong chains = Detection.byChains(bug, seed);
            System.out.println(bug.id() + "\t" + text(commandLine) + "\t" + text(chains));
            byCommandLine += commandLine.isPresent() ? 1 : 0;
            byChains += chains.isPresent() ? 1 : 0;
            byBoth += commandLine.isPresent() && chains.isPresent() ? 1 : 0;
        }
        double share = 100.0 * byBoth / byCommandLine;
        System.out.printf(
                "seed %d, %d bugs, %,d steps each: the command line finds %d, chains %d, both %d (%.1f %%)%n",
                seed, SeededBugs.ALL.size(), Detection.BUDGET, byCommandLine, byChains, byBoth, share);
        assertThat(share).isGreaterThanOrEqualTo(95);
    }

    private static String text(OptionalLong steps) {
        return steps.isPresent() ? String.valueOf(steps.getAsLong()) : "missed";
    }
}
