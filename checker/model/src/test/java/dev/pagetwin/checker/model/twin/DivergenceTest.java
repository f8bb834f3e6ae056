package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DivergenceTest {
    @ParameterizedTest
    @CsvSource({"0, 1, true", "0, d, true", "d, 1, true", "d, 0, false", "ok, failed EBUSY, false"})
    void aWrongReadLeaksInformationUnlessItReturnsZero(String expected, String read, boolean leaks) {
        Divergence divergence = new Divergence(
                FailureClass.DIVERGENCE, 1, List.of(new Difference("result", expected, read)), List.of());

        assertThat(divergence.leaksInformation()).isEqualTo(leaks);
    }

    /** Replays the counterexample of each seeded bug, and reads each difference back from its text. */
    @Test
    void aFreshDifferenceHasTheFieldsThatItsTextGives() throws IOException, CexException {
        for (SeededBug bug : SeededBugs.ALL) {
            Counterexample cex = Counterexamples.read(bug.file()).counterexample();
            Divergence divergence = Objects.requireNonNull(
                    Run.of(cex.bounds(), bug.design(), cex.compare(), cex.ops()).divergence());
            for (Difference fresh : divergence.differences()) {
                assertSameFieldsAfterReading(fresh);
                assertSameFieldsAfterReading(fresh.brief());
            }
        }
    }

    @Test
    void aFreshCrashHasTheTypeThatItsTextGives() {
        RuntimeException anonymous = new RuntimeException("no class name") {};
        for (Throwable e : List.of(new IllegalStateException("s3 is free"), new NullPointerException("x"), anonymous)) {
            Difference fresh = Difference.ofException(e);
            assertThat(fresh.exceptionType()).isEqualTo(readBack(fresh).exceptionType());
            assertSameFieldsAfterReading(fresh);
        }
    }

    @Test
    void aCrashWithoutAStackTraceGetsTheLineOfTheLastOneThatHadIt() {
        Throwable withTrace = new ArrayStoreException("first");
        withTrace.setStackTrace(
                new StackTraceElement[] {new StackTraceElement("dev.pagetwin.impl.path.vma.Zap", "zap", "Zap.java", 7)
                });
        CaughtExceptions.findRealFailure(withTrace);

        Throwable fromCompiledCode = new ArrayStoreException();
        fromCompiledCode.setStackTrace(new StackTraceElement[0]);
        assertThat(Divergence.ofException(1, fromCompiledCode, List.of()).summary())
                .startsWith("crashes at step 1: Zap.java:7, in zap");
    }

    private static void assertSameFieldsAfterReading(Difference fresh) {
        Difference read = readBack(fresh);
        String name = fresh.toString();
        assertThat(fresh).isEqualTo(read).hasSameHashCodeAs(read);
        assertThat(fresh.discrepancy()).as(name).hasSameClassAs(read.discrepancy());
        assertThat(fresh.symbols()).as(name).containsExactlyElementsOf(read.symbols());
        assertThat(fresh.showsForeignValue()).as(name).isEqualTo(read.showsForeignValue());
        assertThat(fresh.place().symbols())
                .as(name)
                .containsExactlyElementsOf(read.place().symbols());
        assertThat(fresh.place().processes()).as(name).isEqualTo(read.place().processes());
        assertThat(fresh.place().isLeak()).as(name).isEqualTo(read.place().isLeak());
    }

    private static Difference readBack(Difference difference) {
        return new Difference(difference.path(), difference.spec(), difference.impl());
    }
}
