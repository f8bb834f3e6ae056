package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.model.coverage.ThresholdReach;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.bulk.FastLoop;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Bulk;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.state.ActionChain;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The chains of {@link ImplementationTest} run the fast loops, and notice a hook that one of those leaves out. */
class ImplementationChainsTest {
    /** jqwik's default. */
    private static final int TRIES = 1_000;

    private static final int FEW_TRIES = 100;

    /**
     * The reference, as if one method of {@code impl.bulk} did not invalidate. It keeps the reference's fast loops.
     */
    private static final class SkippedHook extends MteSwapTags {
        private final String loop;

        SkippedHook(String loop) {
            this.loop = loop;
        }

        private boolean isInLoop() {
            return StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getMethodName().equals(loop)));
        }

        @Override
        public void swapInvalidatePage(int slot) {
            if (!isInLoop()) {
                super.swapInvalidatePage(slot);
            }
        }
    }

    @Test
    @Tag("slow")
    void aHookThatALoopLeavesOutFailsAChain() {
        Design broken = new StoreDesign("skipped-hook", /* canSaveAtUnmap= */ false, _ -> new SkippedHook("zapOne"));
        assertThatThrownBy(() -> run(LockstepChains.ofBuiltIn(broken).strict(), TRIES))
                .isInstanceOf(DivergenceError.class);
    }

    /** The control of the test above: that design fails only because it skips a hook. */
    @Test
    @Tag("slow")
    void theSameDesignPassesIfNoLoopLeavesOutAHook() {
        Design whole = new StoreDesign("whole", /* canSaveAtUnmap= */ false, _ -> new SkippedHook("none"));
        assertThat(run(LockstepChains.ofBuiltIn(whole).strict(), FEW_TRIES)).hasSize(FEW_TRIES);
    }

    @Test
    void theReferenceRunsEachBulkCallAndEachFastLoop() {
        List<Twin> twins = run(ImplementationChains.ofReference(), FEW_TRIES);
        assertThat(steps(twins).map(Ops::kindOf)).containsAll(Ops.BULK_KINDS);
        assertThat(FastLoop.values())
                .allMatch(loop ->
                        twins.stream().anyMatch(twin -> twin.implementation().batchedPtes(loop) > 0));
    }

    @Test
    @Tag("slow")
    void theChainsCrossEachThresholdOutsideTheManager() {
        LockstepChains spilling = LockstepChains.ofBuiltIn(SuiteDesigns.load(MteSpilled.class, "(4)"))
                .strict();
        spilling.usesOpenings = true;
        ThresholdReach reach = new ThresholdReach();
        Thresholds.observedBy(reach).run(() -> {
            run(ImplementationChains.ofReference(), 2 * FEW_TRIES);
            run(spilling, 2 * FEW_TRIES);
        });
        assertThat(reach.neverReached()).allMatch(side -> side.matches("(buddy|byte|dontneed) .*"));
    }

    /** A bulk call would take steps that the user has ruled out. */
    @Test
    void namedPresetsAndRestrictionsGetNoBulkCall() {
        assertThat(steps(run(LockstepChains.of("mte", "tiny-swap"), FEW_TRIES / 5)))
                .noneMatch(Bulk.class::isInstance);
        assertThat(steps(run(LockstepChains.of("mte").without("mremap"), FEW_TRIES / 5)))
                .noneMatch(Bulk.class::isInstance);
    }

    private static Stream<Op> steps(List<Twin> twins) {
        return twins.stream().flatMap(twin -> twin.ops().stream());
    }

    private static List<Twin> run(Arbitrary<ActionChain<Twin>> chains, int tries) {
        RandomGenerator<ActionChain<Twin>> generator = chains.generator(TRIES);
        Random random = new Random(1);
        return Stream.generate(() -> generator.next(random).value().run())
                .limit(tries)
                .toList();
    }
}
