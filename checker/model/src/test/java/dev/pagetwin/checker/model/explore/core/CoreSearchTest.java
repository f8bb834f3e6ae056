package dev.pagetwin.checker.model.explore.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.op.catalog.Ops;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each core keeps its invariants in every state. */
class CoreSearchTest {
    private static CoreExplorer.Outcome exhaust(SizedCore core) {
        CoreExplorer.Outcome outcome = CoreExplorer.explore(core, Stop.NEVER);
        assertThat(outcome.exhausted()).as("%s", outcome).isTrue();
        return outcome;
    }

    private static List<String> stepsOf(Class<? extends Record> core) {
        return CoreStep.methodsOf(core).stream().map(Method::getName).toList();
    }

    @ParameterizedTest
    @CsvSource({"TaggedSwap, '[13167, 9723]'", "ContpteBlocks, [14475]", "DynamicTagStorage, [30475]"})
    @Tag("slow")
    void theSizesOfCheckTakeEveryStep(String name, String expectedStates) {
        List<SizedCore> sizes = CoreSizes.all().stream()
                .filter(core -> core.core().equals(name))
                .toList();
        Set<String> taken = new HashSet<>();
        List<Long> states = new ArrayList<>();
        for (SizedCore size : sizes) {
            CoreExplorer.Outcome outcome = exhaust(size);
            states.add(outcome.states());
            taken.addAll(outcome.stepsTaken());
        }
        assertThat(states).hasToString(expectedStates);
        assertThat(taken).hasSameElementsAs(stepsOf(sizes.get(0).start().getClass()));
    }

    @Test
    @Tag("nightly")
    void swapHoldsWithTwoProcessesOfTwoPages() {
        assertThat(exhaust(CoreSizes.swap(2, 2)).states()).isEqualTo(333_711);
    }

    @Test
    void anInterruptedSearchIsNotExhausted() {
        CoreExplorer.Outcome outcome = CoreExplorer.explore(CoreSizes.swap(1, 1), () -> true);
        assertThat(outcome.exhausted()).isFalse();
        assertThat(outcome.broken()).isNull();
    }

    /** A step must have a row, and a row must not name a step that the core lacks. */
    @Test
    void theTableNamesExactlyTheStepsOfSwap() {
        assertThat(Ops.KINDS.stream()
                        .flatMap(kind -> SwapTable.sequencesOf(kind.name()).stream())
                        .flatMap(List::stream))
                .hasSameElementsAs(stepsOf(TaggedSwap.class));
    }

    @ParameterizedTest
    @ValueSource(strings = {"TaggedSwap", "ContpteBlocks", "DynamicTagStorage"})
    void aCoreIsOneShortFile(String name) throws IOException {
        assertThat(Files.readAllLines(CoreMistakesTest.source("core/" + name))).hasSizeLessThanOrEqualTo(250);
    }
}
