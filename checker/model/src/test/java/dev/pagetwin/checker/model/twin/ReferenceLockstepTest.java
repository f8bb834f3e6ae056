package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The reference passes with every check in every step, at real page sizes. */
@Tag("slow")
class ReferenceLockstepTest {

    @Test
    void theZeroPageIsNotTheFirstFrame() {
        Preset small = Objects.requireNonNull(Presets.named("small-mix"));
        writesToTheZeroPage(small.bounds().withCont(2));
    }

    @ParameterizedTest
    @CsvSource({"real, 256", "real, 1024", "medium, 256"})
    void theReferenceAgreesWithRealPageSizes(String name, int granules) {
        Preset named = Objects.requireNonNull(Presets.named(name));
        Preset preset = named.withBounds(named.bounds().withGranules(granules));
        Generator generator = new Generator(preset);
        IntStream.range(0, 15).forEach(seed -> agrees(preset, generator, seed, Designs.reference()));
    }

    private static void writesToTheZeroPage(Bounds bounds) {
        Twin twin = new Twin(bounds, ContpteDesign.PER_PAGE, Compare.STATE, RunObserver.NONE);
        MmId mm = MmId.of(0);
        Va va = Va.of(0);
        assertThat(twin.step(new Mmap(mm, va, 1, Prot.RW, true))).isNull();
        assertThat(twin.step(new ZeroPage.Fault(mm, va))).isNull();
        assertThat(twin.step(new ZeroPage.Cow(mm, va, Pfn.of(0)))).isNull();
    }

    private static void agrees(Preset preset, Generator generator, int seed, Design design) {
        Bounds bounds = preset.bounds();
        Twin twin = new Twin(bounds, design, Compare.STATE, RunObserver.NONE);
        Generator.RandomRun randomRun = generator.randomRun(seed);
        for (int i = 0; i < 60; i++) {
            assertThat(twin.step(randomRun.nextOrNearMiss(twin.machine()))).isNull();
        }
    }
}
