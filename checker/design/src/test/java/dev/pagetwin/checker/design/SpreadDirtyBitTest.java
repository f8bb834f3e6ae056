package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.refinement.SpreadDirtyBit;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.junit.jupiter.api.Test;
import outside.SizeDesigns;
import outside.SpreadsWrongly;
import outside.UnfoldsInPlace;

/** A racing store may dirty any PTE of a block that was folded when the step began, and no other. */
class SpreadDirtyBitTest {
    private static final Preset PRESET = Presets.get("contpte+madv-free@bbml3");
    private static final MmId MM_A = MmId.of(0);
    private static final Va VA_0 = Va.of(0);
    private static final Va VA_1 = Va.of(1);

    private static ExplorationResult explore(Design design) {
        return Exploration.run(
                ExplorationSettings.wholePreset(PRESET, design, /* symmetry= */ false)
                        .withCompare(Compare.REFINEMENT),
                Options.defaults());
    }

    /** The properties that a design breaks, in a run that ends with a race. */
    private static List<String> brokenInARace(Class<? extends DesignHooks> hooks) throws DesignException {
        Design design = UserDesign.of(hooks, List.of());
        List<Op> failing = explore(design).failingSteps();
        assertThat(failing).last().isInstanceOf(Raced.class);
        return Run.of(PRESET.bounds(), design, Compare.REFINEMENT, failing)
                .failure()
                .broken();
    }

    @Test
    void anUnfoldInPlaceMaySpreadTheBit() throws DesignException {
        ExplorationResult result = explore(UserDesign.of(UnfoldsInPlace.class, List.of()));
        assertThat(result.failingSteps()).isNull();
        assertThat(result.isExhausted()).isTrue();
    }

    @Test
    void aSearchThatTrustsTheSpecificationHasTheSameResult() throws DesignException {
        for (Class<? extends DesignHooks> hooks :
                List.of(SizeDesigns.Folding.class, UnfoldsInPlace.class, SpreadsWrongly.LosesTheBit.class)) {
            Design design = UserDesign.of(hooks, List.of());
            ExplorationResult full = explore(design);

            ExplorationResult trusting =
                    Exploration.run(full.settings().withTrustInSpecification(true), Options.defaults());

            assertThat(trusting.failingSteps()).isEqualTo(full.failingSteps());
            assertThat(trusting.outcome().distinctStates())
                    .isEqualTo(full.outcome().distinctStates());
        }
    }

    @Test
    void aLostBitFails() throws DesignException {
        assertThat(brokenInARace(SpreadsWrongly.LosesTheBit.class)).contains("NoLostDirtyBit");
    }

    @Test
    void aBlockThatWasNotFoldedMustNotSpreadTheBit() throws DesignException {
        PteRace storeToV1 = new PteRace(RacingAccess.STORE, MM_A, VA_1, /* beforeWrite= */ false, 2);
        List<Op> unfoldThenDiscard = List.of(
                new Mmap(MM_A, VA_0, 2, Prot.RW, /* mte= */ false),
                new Large.Fault(MM_A, VA_0, 1, Pfn.of(0)),
                new Mprotect(MM_A, VA_0, 1, Prot.RW, /* mte= */ false),
                new Mprotect.ChangePte(MM_A),
                new Batch.Free(MM_A, VA_0),
                new Raced(new LazyFree.Discard(MM_A, VA_0, /* busy= */ false), storeToV1));
        Design design = UserDesign.of(SpreadsWrongly.WithoutAFold.class, List.of());

        Run run = Run.of(PRESET.bounds(), design, Compare.REFINEMENT, unfoldThenDiscard);

        assertThat(run.failure().step()).isEqualTo(unfoldThenDiscard.size());
    }

    @Test
    void aBitThatTheStepHadToClearIsNotExcused() {
        Machine mapped = new Mmap(MM_A, VA_0, 2, Prot.RW, /* mte= */ false)
                .apply(Machine.boot(PRESET.bounds()))
                .machine();
        Machine dirty = new Large.Fault(MM_A, VA_0, 1, Pfn.of(0)).apply(mapped).machine();
        assertThat(isDirtyAtV0(dirty)).isTrue();
        PteRace storeToV1 = new PteRace(RacingAccess.STORE, MM_A, VA_1, /* beforeWrite= */ true, 1);

        List<Outcome> allowed = new SpreadDirtyBit(storeToV1, dirty, /* design= */ dirty)
                .outcomes(m -> Outcome.ok(
                        m.withPte(MM_A, VA_0, m.mm(MM_A).presentAt(VA_0).withDirty(false))));

        assertThat(allowed).isNotEmpty().noneMatch(outcome -> isDirtyAtV0(outcome.machine()));
    }

    private static boolean isDirtyAtV0(Machine m) {
        return m.mm(MM_A).presentAt(VA_0).dirty();
    }
}
