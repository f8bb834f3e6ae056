package dev.pagetwin.checker.model.twin.cleanup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.SwapIn;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CleanupTest {
    private static final String SHMEM_IN_SWAP =
            "profile device=sync; shmem.mmap mte=yes; shmem.add; shmem.fault; stg tag=7; munmap; finish; pageout.isolate; pageout.writepage";

    private static LiveRun after(String steps) throws CexException {
        return CompiledDesigns.take(Designs.reference(), Compare.STATE, steps);
    }

    private static List<String> cleanupOf(String steps) throws CexException {
        LiveRun run = after(steps);
        int ownSteps = run.ops().size();
        Cleanup.appendTo(run);
        assertThat(run.divergence()).isNull();
        return run.ops().stream()
                .skip(ownSteps)
                .map(op -> Ops.kindOf(op).name())
                .toList();
    }

    /** Each operation has a seeded bug, so a new step that the cleanup cannot finish fails here. */
    @Test
    void endsEveryBugRunAfterEachOfItsSteps() throws NotApplicable {
        for (SeededBugRun bugRun : SeededBugRun.committed()) {
            for (int steps = 1; steps <= bugRun.ops().size(); steps++) {
                LiveRun run = LiveRun.boot(bugRun.preset().bounds(), Designs.reference(), Compare.STATE)
                        .skippingInvariantsWhileEqual();
                bugRun.ops().subList(0, steps).forEach(run::take);
                Cleanup.appendTo(run);
                assertThat(run.divergence()).isNull();
                assertThat(Cleanup.leftOver(run.machine())).isEmpty();
            }
        }
    }

    @Test
    void readsShmemThatNoProcessMaps() throws CexException {
        assertThat(cleanupOf(SHMEM_IN_SWAP)).containsSubsequence("shmem.mmap", "shmem.swap-in", "shmem.fault", "punch");
    }

    @Test
    void opensAPageWithProtNone() throws CexException {
        assertThat(cleanupOf("mmap mte=yes; fault; mprotect prot=none mte=yes; finish"))
                .startsWith("mprotect", "mprotect.change-pte");
    }

    @ParameterizedTest
    @ValueSource(strings = {"mmap va=1; fault va=1; mlock va=1", "mmap va=1; fault va=1; pin va=1", "shmem.add"})
    void freesTheOnlyFrameForAPageInSwap(String holder) throws CexException {
        assertThat(cleanupOf("bounds pages=1 vas=2; " + CompiledDesigns.SWAP_OUT + "; " + holder))
                .contains("swap-in.map");
    }

    @Test
    void readsAResidentPageBeforeItTakesItsFrame() throws CexException {
        assertThat(cleanupOf("bounds pages=1 vas=2; " + CompiledDesigns.SWAP_OUT
                        + "; mmap va=1; fault va=1; mprotect va=1 prot=none; finish"))
                .containsSubsequence("mprotect.change-pte", "zap", "swap-in.map");
    }

    @Test
    void mapsShmemWithoutTagsWithoutMte() throws CexException {
        LiveRun run = after("shmem.add");
        Cleanup.appendTo(run);
        assertThat(run.ops()).anyMatch(op -> op instanceof Shmem.Mmap mmap && !mmap.mte());
    }

    @Test
    void storesDataInFormerTagStorage() throws CexException {
        assertThat(cleanupOf("bounds pages=5 ratio=4 regions=0+4:4+1/1; mmap mte=yes; fault"))
                .containsSubsequence("munmap", "fault", "store");
    }

    @Test
    void aMissingStepIsAnErrorOfOurs() throws CexException {
        LiveRun run = after("mmap; fault; fork");
        KernelGoals incomplete = new KernelGoals(run.machine().bounds(), op -> !(op instanceof Fork.CopyPte));
        assertThatIllegalStateException()
                .isThrownBy(new Cleanup(run, incomplete)::appendReadBackAndTeardown)
                .withMessageContaining("cannot finish its calls")
                .withMessageContaining("A forking");
    }

    @Test
    void aMissingStepOfAPageFaultIsAnErrorToo() throws CexException {
        LiveRun run = after(CompiledDesigns.SWAP_OUT);
        KernelGoals incomplete = new KernelGoals(run.machine().bounds(), op -> !(op instanceof SwapIn.Lookup));
        assertThatIllegalStateException()
                .isThrownBy(new Cleanup(run, incomplete)::appendReadBackAndTeardown)
                .withMessageContaining("cannot read every page");
    }

    @Test
    void aStepThatTheUserRulesOutIsNoError() throws CexException {
        LiveRun run = after("mmap; fault; fork").restrictedTo(op -> !(op instanceof Fork.CopyPte));
        Cleanup.appendTo(run);
        assertThat(Cleanup.leftOver(run.machine())).contains("A forking");
    }
}
