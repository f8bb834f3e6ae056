package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.vma.Munmap;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class CheckedStateCacheTest {
    private static final Preset PRESET = Objects.requireNonNull(Presets.named("tiny-unmap"));

    /** Miscounts a PTE when munmap has nothing to zap, a step that returns to a visited state. */
    private static final class Miscounting extends Munmap {
        private final Core core;

        Miscounting(Core core) {
            super(core);
            this.core = core;
        }

        @Override
        public long munmap(int mm, int va, int len) {
            long answer = super.munmap(mm, va, len);
            if (answer == ResultCode.OK && !core.calls.is(mm, CallKind.ZAPPING)) {
                core.mms
                        .tables()
                        .updatePteCounts(
                                0,
                                PteCodec.NONE,
                                PteCodec.present(Ids.pfn(0), Prot.RO, /* tagged= */ false, /* dirty= */ false),
                                1);
            }
            return answer;
        }
    }

    /** The error is not in the snapshot, so the state looks already checked. */
    @Test
    void countsAreCheckedOnEveryTransitionIntoAState() throws IOException {
        Design design = Reference.MTE.with(Munmap.class, Miscounting::new);
        List<Op> failing = Objects.requireNonNull(Exploration.run(
                        ExplorationSettings.wholePreset(PRESET, design, /* symmetry= */ true), Options.defaults())
                .failingSteps());
        Divergence found = Objects.requireNonNull(
                Run.of(PRESET.bounds(), design, Compare.STATE, failing).divergence());
        assertThat(failing).hasSize(2);
        assertThat(found.failure()).isEqualTo(FailureClass.REPRESENTATION);
    }

    @Test
    void resultDoesNotDependOnCacheSizeOrWorkerCount() throws IOException {
        ExplorationSettings question = ExplorationSettings.wholePreset(PRESET, Reference.MTE, /* symmetry= */ true)
                .withDepthLimit(9);
        String withSmallCache = searchResult(question, 2, 1);
        assertThat(searchResult(question, 1 << 16, 1)).isEqualTo(withSmallCache);
        assertThat(searchResult(question, 1 << 16, 4)).isEqualTo(withSmallCache);
    }

    private static String searchResult(ExplorationSettings question, int remembered, int workers) throws IOException {
        return new Search(
                        new PairModel(question, remembered), Options.defaults().withWorkers(workers))
                .run()
                .toString();
    }
}
