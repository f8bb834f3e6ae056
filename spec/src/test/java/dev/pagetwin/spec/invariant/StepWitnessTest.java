package dev.pagetwin.spec.invariant;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.V0;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Munlock;
import dev.pagetwin.spec.op.vma.Zap;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Each invariant of steps fails for a wrong step that leaves a valid state, and so passes every invariant of states.
 */
class StepWitnessTest {
    private static final Scenario OWNER =
            Scenario.boot().tagged(A, V0, P0).store(A, V0, 5).stg(A, V0, 6);
    private static final Scenario ISOLATED = OWNER.addToSwap(P0, S0);
    private static final Scenario UNMAPPED = ISOLATED.unmap(A, V0);
    private static final Scenario LAST_OWNER = OWNER.then(new Fork(A, B))
            .then(new Fork.CopyPte(A, Op.Alloc.OK))
            .then(new Exit(B))
            .then(new Zap(B));
    private static final Scenario THP = Scenario.from(Machine.boot(Scenario.BOUNDS.withOrder(1)))
            .then(new Mmap(A, V0, 2, Prot.RW, true))
            .then(new Pmd.Fault(A, V0, P0));
    private static final Op DROP = new Reclaim.Drop(P0, /* busy= */ false);

    private record Witness(String property, TakenStep step) {}

    private static List<Witness> witnesses() {
        return List.of(
                actsAs(
                        "VmasChangeAsRequested",
                        OWNER,
                        new Mprotect(A, V0, 1, Prot.RO, true),
                        new Mprotect(A, V0, 1, Prot.RW, true)),
                actsAs("LoadReturnsLastStore", OWNER, new Ldg(A, V0, 1), new Ldg(A, V0, 0)),
                unguarded("AccessGoesThroughPte", OWNER.protect(A, V0, Prot.RO, true), new Store(A, V0, 1)),
                actsAs("ContentChangesAsRequested", OWNER, new Stg(A, V0, 1, 2), new Stg(A, V0, 0, 2)),
                actsAs("ContentChangesAsRequested", OWNER, new Age.Touch(A, V0), new Store(A, V0, 0)),
                actsAs(
                        "ContentChangesAsRequested",
                        OWNER,
                        new Madvise(A, V0, 1, Advice.DONTNEED),
                        new Madvise(A, V0, 1, Advice.PAGEOUT)),
                unguarded(
                        "DirtyPageIsWrittenBack",
                        Scenario.boot().untagged(A, V0, P0).addToSwap(P0, S0).unmap(A, V0),
                        DROP),
                unguarded(
                        "MlockedPageStays",
                        ISOLATED.then(new Mlock(A, V0, 1)),
                        new Reclaim.Unmap(A, V0, Op.Alloc.OK, Op.Alloc.OK)),
                unguarded("NewSlotWasAvailable", OWNER.then(new Swapoff()), new Reclaim.AddToSwap(P0, S0)),
                unguarded("LocksExcludeOthers", ISOLATED, new Migrate.Isolate(P0)),
                unguarded("LocksExcludeOthers", OWNER.then(new Fork(A, B)), new Mlock(A, V0, 1)),
                actsAs("StepGivesUpOnConflict", UNMAPPED.write(P0), DROP, new Reclaim.Drop(P0, /* busy= */ true)),
                actsAs("AccessFlagFollowsUse", OWNER, new Munlock(A, V0, 1), new Age.Reference(A, V0)),
                actsAs("AccessFlagFollowsUse", OWNER, new Age.Reference(A, V0), new Age.Touch(A, V0)),
                actsAs(
                        "AccessFlagFollowsUse",
                        OWNER.then(new Age.Reference(A, V0)),
                        new Munlock(A, V0, 1),
                        new Age.Touch(A, V0)),
                unguarded("OnlySharedPageIsCopied", LAST_OWNER, new Cow.Copy(A, V0, P1, /* busy= */ false)),
                actsAs("MadvFreeMarksOwnFolio", OWNER, new LazyFree.Mark(A, V0), new Age.Touch(A, V0)),
                actsAs("PmdIsSplitOnlyIfNeeded", THP, new Age.Touch(A, V0), new Pmd.Split(A, V0, /* freeze= */ false)),
                actsAs(
                        "StepGivesUpOnConflict",
                        UNMAPPED,
                        new Reclaim.Writeback(P0, Op.Alloc.OK),
                        new Reclaim.Writeback(P0, Op.Alloc.FAILS)),
                actsAs(
                        "SuccessHasItsEffect",
                        Scenario.boot().then(new Mmap(A, V0, 1, Prot.RW, true)),
                        new Fault(A, V0, /* write= */ true, P0),
                        new Fault(A, V0, /* write= */ false, P0)));
    }

    /** A step that has the outcome of another one. */
    private static Witness actsAs(String property, Scenario before, Op op, Op other) {
        return new Witness(property, new TakenStep(before.machine(), op, other.step(before.machine())));
    }

    /** A step that is taken although its guard rejects it. */
    private static Witness unguarded(String property, Scenario before, Op op) {
        return actsAs(property, before, op, op);
    }

    @TestFactory
    Stream<DynamicTest> onlyTheWrongStepBreaksTheInvariant() {
        return witnesses().stream()
                .map(witness -> DynamicTest.dynamicTest(
                        witness.property() + ": " + witness.step().op(), () -> {
                            TakenStep wrong = witness.step();
                            assertThat(Scenario.broken(wrong)).containsExactly(witness.property());
                            assertThat(Scenario.broken(wrong.after())).isEmpty();
                            assertThat(Scenario.broken(new TakenStep(
                                            wrong.before(),
                                            wrong.op(),
                                            wrong.op().apply(wrong.before()))))
                                    .isEmpty();
                        }));
    }

    @Test
    void everyInvariantOfStepsHasAWitness() {
        assertThat(witnesses())
                .extracting(Witness::property)
                .hasSameElementsAs(Invariants.ALL.stream()
                        .filter(Invariant::isAboutSteps)
                        .map(Invariant::name)
                        .toList());
    }
}
