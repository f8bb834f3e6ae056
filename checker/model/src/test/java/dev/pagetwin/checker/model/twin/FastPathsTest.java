package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** On the steps of each seeded bug, no fast path passes a step that the {@link StepChecker} fails. */
class FastPathsTest {
    static Stream<Arguments> bugs() {
        return SeededBugs.ALL.stream()
                .flatMap(bug ->
                        Stream.of(Compare.STATE, Compare.REFINEMENT).map(compare -> Arguments.of(bug.id(), compare)));
    }

    @ParameterizedTest
    @MethodSource("bugs")
    void fastPathsAcceptOnlyWhatTheRuleAccepts(String id, Compare compare) throws Exception {
        SeededBug bug = SeededBugs.named(id);
        Counterexample cex = Counterexamples.load(bug.file());
        Supplier<Twin> boot = () -> new Twin(cex.bounds(), bug.design(), compare, RunObserver.NONE);
        Twin byRule = boot.get();
        Twin quickly = boot.get();
        Twin briefly = boot.get();
        QuickChecks inPieces = new QuickChecks(boot.get().implementation());

        for (Op op : cex.allOps()) {
            Machine before = byRule.machine();
            Divergence divergence = byRule.step(op);

            assertThat(quickly.stepSkippingInvariants(op)).isEqualTo(divergence);
            assertThat(briefly.stepWithoutStateComparison(op) == null && briefly.checkState() == null)
                    .as("passes as a brief step")
                    .isEqualTo(divergence == null);
            boolean passesInPieces = passes(inPieces, op, before, compare);
            if (divergence != null) {
                assertThat(passesInPieces).isFalse();
                return;
            }
            assertThat(List.of(quickly.machine(), briefly.machine())).containsOnly(byRule.machine());
        }
        assertThat(compare == Compare.REFINEMENT || cex.compare() == Compare.PROGRESS)
                .as("may pass")
                .isTrue();
    }

    /** The pieces as the exhaustive search puts them together. */
    private static boolean passes(QuickChecks checks, Op op, Machine before, Compare compare) {
        Predicate<Outcome> isInState = outcome -> compare.permitsDesignChoices()
                ? checks.passesExactCheckAndInvariants(outcome.machine())
                : checks.passesTolerantCheck(outcome.machine());
        Outcome specified = op.apply(before);
        if (op.guard(before) != null) {
            return checks.isRejected(op, op.guard(before)) && isInState.test(specified);
        }
        if (!(op instanceof Raced raced)) {
            return checks.runAndCheckEvents(Binding.forOperation(op), op, before, specified.result())
                            != QuickChecks.CHECK_FAILED
                    && isInState.test(specified);
        }
        QuickChecks.RacedStepResult race = checks.runWithRace(raced, before);
        return race.appliedMonitors() != QuickChecks.CHECK_FAILED
                && (race.hardwareUpdate() == null
                        || Raced.accessDuring(raced)
                                .outcomes(before, race.hardwareUpdate().contiguous(), raced::apply)
                                .stream()
                                .filter(outcome -> outcome.result().equals(race.result()))
                                .anyMatch(isInState));
    }
}
