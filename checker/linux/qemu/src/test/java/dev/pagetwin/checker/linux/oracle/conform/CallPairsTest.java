package dev.pagetwin.checker.linux.oracle.conform;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.check.DesignColumn;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The {@link CallPairs} on the model and on stock Linux. No difference in data, tags, signals or errors is accepted.
 */
class CallPairsTest {
    /** A prime, so that the part has every call in each place. */
    private static final int STRIDE = 199;

    /** How one program has ended. */
    private enum Result {
        AGREES,
        PARTLY_UNKNOWN,
        SKIPPED_BY_THE_MODEL,
        KNOWN_BUG_OF_LINUX,
        DIFFERS
    }

    private final List<String> differences = new ArrayList<>();

    /** A sample, and the pairs in which the order of a reverse map walk decides what the child reads. */
    @ParameterizedTest
    @ValueSource(strings = {"6.12", "7.3"})
    @Tag("qemu")
    void somePairsAgree(String release) throws IOException {
        List<Program> programs = CallPairs.programs();
        List<Call> pair = List.of(Call.parse("munmap va=3"), Call.parse("madvise.free mm=B len=4"));
        compare(
                release,
                IntStream.range(0, programs.size())
                        .filter(i -> i % STRIDE == 0 || programs.get(i).calls().containsAll(pair))
                        .mapToObj(programs::get)
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"6.12", "7.3"})
    @Tag("nightly")
    void everyPairAgrees(String release) throws IOException {
        compare(release, CallPairs.programs());
    }

    private void compare(String release, List<Program> programs) throws IOException {
        List<Signature> known = knownBugs(release);
        Map<Result, Integer> counts = new EnumMap<>(Result.class);
        try (StockColumn kernel = new StockColumn(release)) {
            for (Program program : programs) {
                counts.merge(compare(program, kernel, release, known), 1, Integer::sum);
            }
        }
        System.out.println(programs.size() + " pairs of calls on Linux " + release + ": " + counts);

        assertThat(differences).isEmpty();
        assertThat(counts.get(Result.AGREES))
                .as("the pairs that were compared in full")
                .isGreaterThan(programs.size() * 4 / 5);
    }

    private Result compare(Program program, StockColumn kernel, String release, List<Signature> known) {
        Litmus test = Litmus.parse("pair.litmus", program.toString());
        DesignColumn model = ConformancePropertyTest.onModel(test);
        List<RunOutcome> allowed = model.allowedOutcomes(test.cases().get(0), release);
        if (allowed.isEmpty()) {
            return Result.SKIPPED_BY_THE_MODEL;
        }
        List<RunOutcome> ofLinux = kernel.outcomes(test);
        if (ofLinux.isEmpty()) {
            return judgeFailures(program, kernel.failures(), known);
        }
        Set<Fact> differing = ofLinux.get(0).differencesFromClosest(allowed);
        if (!differing.isEmpty()) {
            return differs(program + "\ndiffers in " + differing);
        }
        return model.limitsHidingFacts().isEmpty() ? Result.AGREES : Result.PARTLY_UNKNOWN;
    }

    /** The program of a possible security bug is not printed. Leave its whole class out of {@link CallPairs}. */
    private Result judgeFailures(Program program, List<Finding> failures, List<Signature> known) {
        if (failures.isEmpty()) {
            return differs(program + "\nends early");
        }
        for (Finding finding : failures) {
            if (finding.failure().mayBeSecurityBug()) {
                return differs("a pair fails with " + finding.failure().title());
            }
            if (known.stream().noneMatch(bug -> bug.covers(finding.signature()))) {
                return differs(program + "\nfails with " + finding.failure().text());
            }
        }
        return Result.KNOWN_BUG_OF_LINUX;
    }

    private Result differs(String description) {
        differences.add(description);
        return Result.DIFFERS;
    }

    static List<Signature> knownBugs(String release) throws IOException {
        return Files.readAllLines(Path.of("../counterexamples/known", release + ".txt")).stream()
                .filter(line -> !line.startsWith("#"))
                .map(Signature::parse)
                .toList();
    }
}
