package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import example.AskingTags;
import example.EndlessTags;
import example.LosingTags;
import example.SlotTags;
import example.WaitingTags;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class UserDesignTest {
    @ParameterizedTest
    @EnumSource(Claim.class)
    void decidesWhereTagsAreSavedAndNothingElse(Claim claim) throws DesignException {
        UserDesign design = UserDesign.load(MteSaveAtUnmap.class.getName(), List.of());
        assertThat(design.adaptProfile(
                        new Profile(SaveAt.WRITEBACK, /* slotCache= */ true, Device.ASYNC, /* scrub= */ false, claim)))
                .isEqualTo(new Profile(SaveAt.UNMAP, /* slotCache= */ true, Device.ASYNC, /* scrub= */ false, claim));
    }

    @Test
    void detectsAHookThatNeverReturns() throws DesignException {
        assertThat(firstFailure(EndlessTags.class)).endsWith("EndlessTags.java:10: does not return from swapRestore");
    }

    @Test
    void detectsADeadlockedHook() throws DesignException {
        assertThat(firstFailure(WaitingTags.class)).endsWith("WaitingTags.java:12: does not return from swapRestore");
    }

    @Test
    void detectsALeakedBuffer() throws DesignException {
        assertThat(firstFailure(LosingTags.class)).contains("a tag buffer that was never freed");
    }

    @Test
    @Tag("slow")
    void exhaustiveSearchDetectsALeakedBuffer() throws DesignException, IOException {
        assertThat(failing(SlotTags.class)).isNull();
        assertThat(failing(LosingTags.class)).isNotNull();
    }

    private static @Nullable List<Op> failing(Class<?> type) throws DesignException, IOException {
        Preset preset = Objects.requireNonNull(Presets.named("tiny-swap-in-free"));
        ExplorationSettings question =
                ExplorationSettings.wholePreset(preset, UserDesign.of(type), /* symmetry= */ false);
        return Exploration.run(question, Options.defaults()).failingSteps();
    }

    @Test
    void findsAnAllocationInAtomicContext() throws DesignException {
        assertThat(firstFailure(AskingTags.class))
                .contains("AskingTags.java:9, in swapRestore")
                .contains("must not sleep");
    }

    private static String firstFailure(Class<?> type) throws DesignException {
        Preset preset = Presets.presetOrFamily("tiny-swap").get(0);
        RandomSearch search = new RandomSearch(preset, UserDesign.of(type), Compare.STATE);
        return Objects.requireNonNull(search.run(1, Limit.ofSteps(10_000), Progress.NONE))
                .divergence()
                .summary();
    }
}
