package dev.pagetwin.checker.bench.mutation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.bench.mutation.MutantResult.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntUnaryOperator;
import org.jacoco.core.analysis.IBundleCoverage;
import org.junit.jupiter.api.Test;

class MutationAnalysisTest {
    private final Mutants mutants = new Mutants(List.of(Subject.class.getName()));
    private IntUnaryOperator subject;

    /** The code under test. */
    public static final class Subject implements IntUnaryOperator {
        @Override
        public int applyAsInt(int count) {
            if (count < 0) {
                return -count;
            }
            long[] scratch = new long[count >> 28];
            long[] spare = new long[count + 3];
            int rounds = 0;
            for (long left = count; left > 0; left = left - 1) {
                rounds++;
            }
            return rounds;
        }
    }

    /** A test has no agent, so a new class loader stands in for the swap. */
    private void redefine(Map<String, byte[]> classes) {
        byte[] bytes = classes.get(Subject.class.getName());
        var loader = new ClassLoader(Subject.class.getClassLoader()) {
            Class<?> define() {
                return defineClass(null, bytes, 0, bytes.length);
            }
        };
        try {
            subject = (IntUnaryOperator) loader.define().getConstructor().newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private MutationReport analyse(MutationTarget.Test test) throws IOException, ClassNotFoundException {
        MutationAnalysis analysis = new MutationAnalysis(mutants, this::redefine);
        IBundleCoverage coverage =
                analysis.recordTests(() -> List.of(new MutationTarget.Group("group", List.of(test))), _ -> {});
        List<MutantResult> results = new ArrayList<>();
        analysis.testMutants(mutants.all(), 1, results::add);
        return new MutationReport(results, coverage, /* crashCountsAsKill= */ false);
    }

    @Test
    void tellsTheFatesOfMutantsApart() throws Exception {
        MutationReport report = analyse(() -> subject.applyAsInt(2) == 2 ? null : "wrong");

        assertThat(statuses(report, "removed negation")).containsExactly(Status.NOT_RUN);
        assertThat(statuses(report, "boundary")).containsExactly(Status.NO_DIFFERENCE, Status.KILLED);
        assertThat(statuses(report, "integer addition")).containsExactly(Status.THREW);
        assertThat(statuses(report, "long subtraction")).as("an endless loop").containsExactly(Status.RAN_AWAY);
        assertThat(statuses(report, "Shift Right")).as("an array of 4 GiB").containsExactly(Status.RAN_AWAY);
        assertThat(report.score()).isEqualTo(100.0 * 5 / 8);
        assertThat(report.coverage().getLineCounter().getMissedCount()).isEqualTo(1);
        assertThat(report.coverage().getBranchCounter().getCoveredRatio()).isEqualTo(0.75);
    }

    @Test
    void aMutantSurvivesAWeakTest() throws Exception {
        assertThat(statuses(analyse(() -> subject.applyAsInt(2) < 9 ? null : "wrong"), "increment"))
                .containsExactly(Status.SURVIVED);
    }

    @Test
    void aTestThatFailsWithoutAMutantIsAnError() {
        assertThatThrownBy(() -> analyse(() -> "wrong")).hasMessage("group #0 fails without a mutant: wrong");
    }

    @Test
    void stateThatAMutantHasSpoiltIsAnError() {
        AtomicBoolean isSpoilt = new AtomicBoolean();
        MutationTarget.Test test = () -> {
            isSpoilt.compareAndSet(false, subject.applyAsInt(2) != 2);
            return isSpoilt.get() ? "wrong" : null;
        };
        assertThatThrownBy(() -> analyse(test)).hasMessageStartingWith("after the mutants of");
    }

    private static List<Status> statuses(MutationReport report, String mutation) {
        return report.results().stream()
                .filter(result -> result.mutant().description().contains(mutation))
                .map(MutantResult::status)
                .toList();
    }
}
