package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.path.vma.Zap;
import dev.pagetwin.spec.id.Errno;
import java.io.IOException;

/** A design whose zap retries for ever, in a new state each time. The progress check gives up on it. */
public final class EndlessRetry {
    private EndlessRetry() {}

    public static ExplorationResult explore() throws IOException {
        class Counting extends MteSwapTags {
            private long retries;

            @Override
            public long[] save() {
                return new long[] {retries};
            }

            @Override
            public void load(long[] saved) {
                retries = saved[0];
            }
        }
        Design design = new Reference("mte", _ -> new Counting(), Reference.MTE.paths())
                .with(Zap.class, k -> new Zap(k) {
                    @Override
                    public long zap(int mm) {
                        ((Counting) k.designState).retries++;
                        return ResultCode.failed(Errno.EAGAIN);
                    }
                });
        return Exploration.run(
                ExplorationSettings.wholePreset(LivenessTest.only(1, 1, "mmap fault"), design, /* symmetry= */ false),
                Options.defaults());
    }
}
