package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.vma.Exit;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** A rejected operation must have no side effects. */
class RejectionTest {
    private static final Preset PRESET = Objects.requireNonNull(Presets.named("swap+fork"));

    /** The reference design with exit replaced. */
    private static Design design(boolean honest) {
        return Reference.MTE.with(Exit.class, k -> new Sloppy(k, honest));
    }

    /** An exit that, when rejected, writes to unused tag memory or gives the wrong reason. */
    private static final class Sloppy extends Exit {
        private final Core core;
        private final boolean honest;

        Sloppy(Core core, boolean honest) {
            super(core);
            this.core = core;
            this.honest = honest;
        }

        @Override
        public long exit(int mm) {
            long outcome = super.exit(mm);
            if (ResultCode.isRejected(outcome) && ResultCode.rejection(outcome) == Rejection.LAST_MM) {
                core.frames.setTag(1, 0, 1);
                return honest ? outcome : ResultCode.rejected(Rejection.OUT_OF_RANGE);
            }
            return outcome;
        }
    }

    private static Divergence findDivergence(Design design) throws IOException {
        List<Op> failing = Objects.requireNonNull(Exploration.run(
                        ExplorationSettings.wholePreset(PRESET, design, /* symmetry= */ true), Options.defaults())
                .failingSteps());
        assertThat(failing).hasSize(1);
        return Objects.requireNonNull(
                Run.of(PRESET.bounds(), design, Compare.STATE, failing).divergence());
    }

    @Test
    void findsARejectionThatChangesHiddenState() throws IOException {
        Divergence divergence = findDivergence(design(true));
        assertThat(divergence.failure()).isEqualTo(FailureClass.DIVERGENCE);
        assertThat(divergence.differences().get(0).path()).isEqualTo("internal state");
    }

    @Test
    void aWrongReasonIsFound() throws IOException {
        assertThat(findDivergence(design(false)).differences().get(0).path()).isEqualTo("result");
    }
}
