package dev.pagetwin.checker.model.cex;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.cex.Minimal.Claim;
import dev.pagetwin.checker.model.cex.shrink.Toy;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Uses fake designs: only the specification runs, and the simulated bug reads every tag as zero. */
class ReplayTest {
    private static final Bounds BOUNDS = new Bounds(1, 1, 1, 1, 1, 2, 1, Profile.DEFAULT);
    private static final Design BUGGY = new Named("buggy");
    private static final Design REFERENCE = new Named("reference");

    private static final List<Op> STEPS = List.of(
            new Mmap(MmId.of(0), Va.of(0), 1, Prot.RW, true),
            new Fault(MmId.of(0), Va.of(0), /* write= */ true, Pfn.of(0)),
            new Stg(MmId.of(0), Va.of(0), 0, 1),
            new Ldg(MmId.of(0), Va.of(0), 0));

    private final Replay replay = new Replay(ReplayTest::run);
    private final Counterexample good = counterexample(STEPS);

    private record Named(String name) implements Design {
        @Override
        public Kernel boot(Bounds bounds) {
            throw new UnsupportedOperationException("a toy");
        }
    }

    private record ReadsZero() implements Toy.Bug {
        @Override
        public boolean shows(Machine before, Op op, Outcome outcome) {
            return op instanceof Ldg && outcome.result().text().equals("1");
        }
    }

    private static Run run(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        List<Toy.Bug> bugs = design.equals(BUGGY) ? List.of(new ReadsZero()) : List.of();
        return new Toy(bounds, bugs).run(ops);
    }

    private static Counterexample counterexample(List<Op> ops) {
        Run run = run(BOUNDS, BUGGY, Compare.RESULTS, ops);
        return Counterexample.ofFailingRun(
                "good",
                "toy",
                "tiny",
                BOUNDS,
                Compare.RESULTS,
                run,
                new Minimal(run.ops().size(), null, Claim.ONE_MINIMAL),
                "a test");
    }

    private List<String> findings(Counterexample cex) {
        return replay.findings(cex, BUGGY, REFERENCE);
    }

    private static Counterexample with(Counterexample cex, UnaryOperator<Divergence> change) {
        return cex.withRun(
                new Run(
                        cex.ops(),
                        cex.steps().stream().map(Counterexample.Step::result).toList(),
                        change.apply(cex.divergence())),
                cex.minimal());
    }

    @Test
    void aGoodFileHasNoFindings() {
        assertThat(findings(good)).isEmpty();
    }

    @Test
    void reportsABugThatNoLongerReproduces() {
        assertThat(replay.findings(good, REFERENCE, REFERENCE))
                .containsExactly("on reference, all steps agree; the file says: "
                        + "diverges at step 4: toy: spec right, impl wrong");
    }

    @Test
    void aReferenceThatFailsIsFound() {
        assertThat(replay.findings(good, BUGGY, BUGGY))
                .containsExactly("on buggy, which should agree, it diverges at step 4: toy: spec right, impl wrong");
    }

    @Test
    void otherDifferencesAreFound() {
        Counterexample other = with(
                good,
                d -> new Divergence(
                        d.failure(), d.step(),
                        List.of(new Difference("toy", "right", "left"), new Difference("more", "1", "2")), d.broken()));
        assertThat(findings(other))
                .containsExactly(
                        "on buggy, difference 1 is toy: spec right, impl wrong; "
                                + "the file says toy: spec right, impl left",
                        "on buggy, difference 2 is none; the file says more: spec 1, impl 2");
    }

    @Test
    void anotherClassAndOtherPropertiesAreFound() {
        Counterexample other =
                with(good, d -> new Divergence(FailureClass.CRASH, d.step(), d.differences(), List.of("NoLostTags")));
        assertThat(findings(other))
                .containsExactly(
                        "on buggy, verdict is diverges; the file says crashes",
                        "on buggy, breaks is none; the file says NoLostTags");
    }

    @Test
    void anEarlierDivergenceIsFound() {
        List<Op> longer = new ArrayList<>(STEPS);
        longer.add(STEPS.get(3));
        Run run = run(BOUNDS, REFERENCE, Compare.RESULTS, longer);
        Divergence late = new Divergence(
                good.divergence().failure(),
                5,
                good.divergence().differences(),
                good.divergence().broken());
        Counterexample other = good.withRun(new Run(longer, run.results(), late), new Minimal(5, 9, Claim.ONE_MINIMAL));
        assertThat(findings(other))
                .contains("on buggy, step is 4; the file says 5")
                .contains("step 4 can be dropped", "step 5 can be dropped");
    }

    @Test
    void anotherResultOfTheSpecificationIsFound() {
        String text = Counterexamples.print(good).replaceFirst("= ok", "= rejected no-such-mm");
        assertThat(replay.findings(parsed(text), BUGGY, REFERENCE))
                .containsExactly("the specification's result of step 1 is ok; the file says rejected no-such-mm");
    }

    @Test
    void aStepThatCanBeDroppedAndAWrongCountAreFound() {
        List<Op> ops = new ArrayList<>(STEPS);
        ops.add(2, STEPS.get(0));
        assertThat(findings(counterexample(ops))).containsExactly("step 3 can be dropped");
        assertThat(findings(good.withMinimal(new Minimal(3, null, Claim.SHORTEST))))
                .containsExactly("the number of steps is 4; the file says 3");
    }

    private static Counterexample parsed(String text) {
        try {
            return Counterexamples.parse("good.cex", text);
        } catch (CexException e) {
            throw new AssertionError(Objects.requireNonNull(e.getMessage()), e);
        }
    }

    @Test
    void aLaterInvariantMayStandForARecordedPromise() {
        List<String> promise = List.of("PtesReadAsWritten");
        assertThat(Reproduction.stillBreaks(promise, List.of("PteFollowsVma"))).isTrue();
        assertThat(Reproduction.stillBreaks(promise, List.of("HooksReturn"))).isFalse();
        assertThat(Reproduction.stillBreaks(List.of("NoLostTags"), List.of("PteFollowsVma")))
                .isFalse();
    }
}
