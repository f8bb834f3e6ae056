package dev.pagetwin.checker.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.bug.SeededBugs;
import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.cex.CexException;
import dev.pagetwin.checker.cex.Counterexample;
import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.design.Designs;
import dev.pagetwin.checker.search.Generator;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Incremental comparison finds the same failures as full comparison, at the same step. */
class IncrementalComparisonTest {
    private static final int STEPS = Integer.getInteger("pagetwin.increment.steps", 400);
    private static final CompareInterval SELDOM = new CompareInterval(Integer.MAX_VALUE);
    private static final Map<String, Generator> GENERATORS = new ConcurrentHashMap<>();

    private static Counterexample read(SeededBug bug) throws IOException, CexException {
        Path file = bug.file();
        return Counterexamples.parse(bug.id(), Files.readString(file));
    }

    @TestFactory
    Stream<DynamicTest> everyCounterexampleHasTheSameDivergenceInBothModes() {
        return SeededBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.id(), () -> {
                    Counterexample cex = read(bug);
                    Run whole = Twin.run(cex.bounds(), bug.design(), cex.compare(), cex.ops());
                    Run touched = Twin.run(cex.bounds(), bug.design(), cex.compare(), cex.ops(), SELDOM);
                    assertThat(whole.divergence()).isNotNull();
                    assertThat(touched.divergence()).isEqualTo(whole.divergence());
                    Run stateOfWhole = Twin.run(cex.bounds(), bug.design(), Compare.STATE, cex.ops());
                    Run stateOfTouched = Twin.run(cex.bounds(), bug.design(), Compare.STATE, cex.ops(), SELDOM);
                    assertThat(stateOfTouched.divergence()).isEqualTo(stateOfWhole.divergence());
                }));
    }

    @TestFactory
    Stream<DynamicTest> aRandomHuntFindsTheSameInBothModes() {
        return SeededBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.id(), () -> {
                    Preset preset = Objects.requireNonNull(Presets.named(bug.preset()));
                    Generator generator = GENERATORS.computeIfAbsent(preset.name(), name -> new Generator(preset));
                    int taken = 0;
                    for (long seed = bug.id().hashCode(); taken < STEPS; seed++) {
                        taken += sameInBothModes(preset, generator, bug.design(), seed);
                    }
                }));
    }

    private static int sameInBothModes(Preset preset, Generator generator, Design design, long seed) {
        Twin twin = new Twin(preset.bounds(), design, Compare.STATE, Observer.NONE);
        Generator.RandomRun randomRun = generator.randomRun(seed);
        List<Op> ops = new ArrayList<>();
        Divergence found = null;
        while (ops.size() < randomRun.length() && found == null) {
            Op op = randomRun.next(twin.machine());
            ops.add(op);
            found = twin.step(op);
        }
        Run touched = Twin.run(preset.bounds(), design, Compare.STATE, ops, SELDOM);
        assertThat(touched.divergence()).isEqualTo(found);
        return ops.size();
    }

    @TestFactory
    Stream<DynamicTest> singlePassCountsMatchTheAccounting() {
        return Presets.ALL.stream()
                .map(preset -> DynamicTest.dynamicTest(preset.name(), () -> assertSameCounts(preset)));
    }

    private static void assertSameCounts(Preset preset) {
        ReferenceCounts counted = new ReferenceCounts(preset.bounds());
        Generator generator = GENERATORS.computeIfAbsent(preset.name(), name -> new Generator(preset));
        for (int seed = 0; seed < 4; seed++) {
            Machine m = Machine.boot(preset.bounds());
            Generator.RandomRun randomRun = generator.randomRun(seed);
            for (int i = 0; i < randomRun.length(); i++) {
                m = randomRun.next(m).apply(m).machine();
                counted.count(m);
                assertThat(counted.accounting()).isEqualTo(Accounting.of(m));
            }
        }
    }

    /** Compares each buggy kernel's intermediate states with the specification's most recent ones. */
    @TestFactory
    Stream<DynamicTest> whoeverAgreesPlainlyAgrees() {
        return SeededBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.id(), () -> {
                    Preset preset = Objects.requireNonNull(Presets.named(bug.preset()));
                    Generator generator = GENERATORS.computeIfAbsent(preset.name(), name -> new Generator(preset));
                    Window window = Window.whole(preset.bounds());
                    Kernel kernel = bug.design().boot(preset.bounds());
                    Abstraction abstraction = new Abstraction(kernel.view(), window);
                    ReferenceCounts counted = new ReferenceCounts(preset.bounds());
                    Generator.RandomRun randomRun = generator.randomRun(bug.id().hashCode());
                    Deque<Machine> last = new ArrayDeque<>(List.of(Machine.boot(preset.bounds())));
                    for (int i = 0; i < Math.min(randomRun.length(), STEPS / 4); i++) {
                        Op op = randomRun.next(last.getLast());
                        try {
                            new Binding(op).ask(kernel, window);
                        } catch (RuntimeException e) {
                            return; // A buggy kernel may also throw.
                        }
                        last.add(op.apply(last.getLast()).machine());
                        for (Machine m : last) {
                            counted.count(m);
                            if (abstraction.matchesExactly(m, counted)) {
                                assertThat(abstraction.machine(m)).isEqualTo(m);
                                assertThat(abstraction.accounting(m)).isEqualTo(Accounting.of(m));
                            }
                        }
                        if (last.size() > 8) {
                            last.removeFirst();
                        }
                    }
                }));
    }

    @TestFactory
    Stream<DynamicTest> theReferenceAgreesWhereOnlyWhatIsTouchedIsCompared() {
        return Presets.ALL.stream()
                .map(preset -> DynamicTest.dynamicTest(preset.name(), () -> {
                    Generator generator = GENERATORS.computeIfAbsent(preset.name(), name -> new Generator(preset));
                    for (int seed = 0; seed < 3; seed++) {
                        Window window = Window.whole(preset.bounds());
                        Design design = Designs.reference();
                        Twin twin = new Twin(window, window.enter(design), Compare.STATE, Observer.NONE, SELDOM);
                        Generator.RandomRun randomRun = generator.randomRun(seed);
                        for (int i = 0; i < randomRun.length(); i++) {
                            assertThat(twin.step(randomRun.next(twin.machine())))
                                    .isNull();
                        }
                        assertThat(twin.whole()).isNull();
                    }
                }));
    }
}
