package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Every profile that a file can ask for either is refused, or has a reference that agrees with the specification. */
class ProfilesTest {
    private static final int RUNS = 4;
    private static final int STEPS = 80;
    private static final String REFUSED = "scrub=on does not go with regions=";

    @TempDir
    private Path temp;

    /** A user's design that scrubs. */
    public static final class Scrubbing extends MteSaveAtUnmap {
        public Scrubbing() {
            super(/* scrub= */ true);
        }
    }

    @ParameterizedTest
    @EnumSource(SaveAt.class)
    void theReferenceAgreesWithFixedTagStorage(SaveAt save) {
        for (boolean scrub : List.of(false, true)) {
            Profile profile = Profile.DEFAULT.withTagHandling(save, scrub);
            assertAgrees("small-mix", profile, Designs.reference());
            assertAgrees("small-mix", profile, StoreDesign.SLAB);
        }
    }

    @ParameterizedTest
    @EnumSource(SaveAt.class)
    void theReferenceAgreesWithDynamicTagStorage(SaveAt save) {
        for (Claim claim : Claim.values()) {
            assertAgrees(
                    "medium-storage-huge",
                    Profile.DEFAULT.withTagHandling(save, /* scrubs= */ false).withClaim(claim),
                    Designs.reference());
        }
    }

    private static void assertAgrees(String presetName, Profile profile, Design design) {
        Preset preset = Presets.get(presetName);
        Bounds bounds = preset.bounds().withProfile(design.adaptProfile(profile));
        Generator generator = new Generator(preset.withBounds(bounds));
        for (int seed = 0; seed < RUNS; seed++) {
            Twin twin = new Twin(bounds, design, Compare.STATE, RunObserver.NONE);
            Generator.RandomRun run = generator.randomRun(seed);
            for (int i = 0; i < STEPS; i++) {
                Op op = run.nextOrNearMiss(twin.machine());
                assertThat(twin.step(op))
                        .as("%s with %s, seed %d: %s", design.name(), profile, seed, op)
                        .isNull();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bounds pages=5 ratio=4 regions=0+4:4+1/1\nprofile save=unmap scrub=on",
                "preset tiny-storage-eager\nprofile scrub=on",
                "preset tiny-storage-carved\nprofile scrub=on",
                "preset tiny-adi\nbounds pages=5 ratio=4 regions=0+4:4+1/1"
            })
    void aStepFileCannotScrubWithDynamicTagStorage(String settings) throws IOException {
        Path file =
                Files.writeString(temp.resolve("scrub.steps"), settings + "\nmmap mte=no\nfault write=no page=p0\n");
        CliRun run = CliRun.of("replay", file);
        assertThat(run.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(run.err()).hasLineCount(1).contains("scrub.steps:2:", REFUSED);
    }

    @Test
    void aCounterexampleCannotScrubWithDynamicTagStorage() throws IOException {
        String text = Files.readString(Path.of(
                System.getProperty("pagetwin.root"),
                "counterexamples/tagstorage/tagstorage-failed-alloc-leaks-page.cex"));
        Path file = Files.writeString(temp.resolve("scrub.cex"), text.replace("device=sync", "device=sync scrub=on"));
        CliRun run = CliRun.of("replay", file);
        assertThat(run.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(run.err()).hasLineCount(1).contains(REFUSED);
    }

    @Test
    void aDesignThatScrubsSkipsDynamicTagStorage() throws DesignException {
        Design design = UserDesign.of(Scrubbing.class);
        assertThat(design.skipReason(Presets.get("tiny-storage-swap").bounds())).contains("scrubs()");
        assertThat(design.skipReason(Presets.get("tiny-swap").bounds())).isNull();
    }
}
