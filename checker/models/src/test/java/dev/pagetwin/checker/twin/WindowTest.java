package dev.pagetwin.checker.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.design.ContpteDesign;
import dev.pagetwin.checker.design.Designs;
import dev.pagetwin.checker.design.Reference;
import dev.pagetwin.checker.search.Generator;
import dev.pagetwin.impl.path.Paths;
import dev.pagetwin.impl.path.Store;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Mmap;
import dev.pagetwin.spec.op.ZeroPage;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The reference passes regardless of the kernel's size and the window's position in it. */
class WindowTest {
    private static final SpareCapacity ROOM = new SpareCapacity(3, 67, 1500, 3, 40, 5);

    @TestFactory
    Stream<DynamicTest> theReferenceAgreesInALargerKernel() {
        return Presets.ALL.stream()
                .map(preset -> DynamicTest.dynamicTest(preset.name(), () -> {
                    Generator generator = new Generator(preset);
                    IntStream.range(0, 3).forEach(seed -> agrees(preset, generator, seed, Designs.reference()));
                }));
    }

    /** Hardware events must use window-relative ids too. */
    @TestFactory
    Stream<DynamicTest> aDesignThatFoldsAgreesInALargerKernel() {
        return Presets.ALL.stream()
                .filter(preset -> preset.bounds().contPtes() > 1)
                .map(preset -> DynamicTest.dynamicTest(preset.name(), () -> {
                    Generator generator = new Generator(preset);
                    IntStream.range(0, 3).forEach(seed -> agrees(preset, generator, seed, ContpteDesign.MERGED));
                }));
    }

    @Test
    void theZeroPageIsNoFrameOfTheWindow() {
        Preset small = Objects.requireNonNull(Presets.named("small-mix"));
        Window window = ROOM.window(small.bounds().withCont(2), 1);
        assertThat(window.frame()).isPositive();
        writesToTheZeroPage(window);
    }

    @Test
    void theZeroPageIsNotTheFirstFrame() {
        Preset small = Objects.requireNonNull(Presets.named("small-mix"));
        writesToTheZeroPage(Window.whole(small.bounds().withCont(2)));
    }

    @Test
    void reportsAWriteOutsideTheWindow() {
        Window window =
                ROOM.window(Objects.requireNonNull(Presets.named("tiny-swap")).bounds(), 1);
        assertThat(window.frame()).isPositive();
        Paths stray = Paths.REFERENCE.with(Store.class, core -> new Store(core) {
            @Override
            public long store(int mm, int va, int data) {
                k.frames.setData(0, k.frames.data(0));
                return super.store(mm, va, data);
            }
        });
        Design design = new Reference("stray-store", Reference::hooks, stray);
        Twin twin = new Twin(window, design, Compare.STATE, Observer.NONE, CompareInterval.TOUCHED);
        Divergence found = twin.step(new dev.pagetwin.spec.op.Store(MmId.of(0), Va.of(0), 1));
        assertThat(Objects.requireNonNull(found).differences())
                .containsExactly(new Difference("the background", "unchanged", "frame 0 was written to"));
    }

    @ParameterizedTest
    @CsvSource({"real, 256", "real, 1024", "medium, 256"})
    void theReferenceAgreesWithRealPageSizes(String name, int granules) {
        Preset named = Objects.requireNonNull(Presets.named(name));
        Preset preset = named.withBounds(named.bounds().withGranules(granules));
        Generator generator = new Generator(preset);
        IntStream.range(0, 15).forEach(seed -> agrees(preset, generator, seed, Designs.reference()));
    }

    private static void writesToTheZeroPage(Window window) {
        Twin twin = new Twin(window, ContpteDesign.PER_PAGE, Compare.STATE, Observer.NONE);
        MmId mm = MmId.of(0);
        Va va = Va.of(0);
        assertThat(twin.step(new Mmap(mm, va, 1, Prot.RW, true))).isNull();
        assertThat(twin.step(new ZeroPage.Fault(mm, va))).isNull();
        assertThat(twin.step(new ZeroPage.Cow(mm, va, Pfn.of(0)))).isNull();
    }

    private static void agrees(Preset preset, Generator generator, int seed, Design design) {
        Window window = ROOM.window(preset.bounds(), seed);
        Twin twin = new Twin(window, design, Compare.STATE, Observer.NONE);
        Generator.RandomRun randomRun = generator.randomRun(seed);
        for (int i = 0; i < 60; i++) {
            assertThat(twin.step(randomRun.next(twin.machine()))).isNull();
        }
    }
}
