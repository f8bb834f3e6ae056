package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.twin.state.Abstraction;
import dev.pagetwin.checker.model.twin.state.ReferenceCounts;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** The fast comparison of states agrees with the plain one. */
@Tag("slow")
class FastComparisonTest {
    private static final int STEPS = 100;
    private static final Map<String, Generator> GENERATORS = new ConcurrentHashMap<>();

    @TestFactory
    Stream<DynamicTest> singlePassCountsMatchTheAccounting() {
        return Presets.forRandomTests().stream()
                .map(preset -> DynamicTest.dynamicTest(preset.name(), () -> assertSameCounts(preset)));
    }

    private static void assertSameCounts(Preset preset) {
        ReferenceCounts counted = new ReferenceCounts(preset.bounds());
        Generator generator = GENERATORS.computeIfAbsent(preset.name(), _ -> new Generator(preset));
        for (int seed = 0; seed < 4; seed++) {
            Machine m = Machine.boot(preset.bounds());
            Generator.RandomRun randomRun = generator.randomRun(seed);
            for (int i = 0; i < randomRun.stepsFromBoot(); i++) {
                m = randomRun.next(m).apply(m).machine();
                counted.recomputeFor(m);
                assertThat(counted.accounting()).isEqualTo(Accounting.of(m));
            }
        }
    }

    /** Compares each buggy kernel's intermediate states with the specification's most recent ones. */
    @TestFactory
    Stream<DynamicTest> anExactMatchImpliesEqualStates() {
        return SeededBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.id(), () -> {
                    Preset preset = Objects.requireNonNull(Presets.named(bug.preset()));
                    Generator generator = GENERATORS.computeIfAbsent(preset.name(), _ -> new Generator(preset));
                    Bounds bounds = preset.bounds();
                    Kernel kernel = bug.design().boot(preset.bounds());
                    Abstraction abstraction = new Abstraction(kernel.view(), bounds);
                    ReferenceCounts counted = new ReferenceCounts(preset.bounds());
                    Generator.RandomRun randomRun = generator.randomRun(bug.id().hashCode());
                    Deque<Machine> last = new ArrayDeque<>(List.of(Machine.boot(preset.bounds())));
                    for (int i = 0; i < Math.min(randomRun.stepsFromBoot(), STEPS); i++) {
                        Op op = randomRun.next(last.getLast());
                        try {
                            Binding.forOperation(op).callWithHangDetection(kernel, op);
                        } catch (RuntimeException _) {
                            return; // A buggy kernel may also throw.
                        }
                        last.add(op.apply(last.getLast()).machine());
                        for (Machine m : last) {
                            counted.recomputeFor(m);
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
}
