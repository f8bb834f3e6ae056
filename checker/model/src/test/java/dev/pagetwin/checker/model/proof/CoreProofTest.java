package dev.pagetwin.checker.model.proof;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.model.explore.core.CoreRecords;
import dev.pagetwin.checker.model.explore.core.CoreSizes;
import dev.pagetwin.checker.model.explore.core.CoreStep;
import dev.pagetwin.checker.model.explore.core.SizedCore;
import dev.pagetwin.checker.model.fixture.Needs;
import dev.pagetwin.spec.core.StepDisabled;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each core keeps its invariants for any number of pages, processes, slots and blocks. */
@EnabledIf("hasZ3")
class CoreProofTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));

    /** Each step can happen within this many states of the start. */
    private static final int NEAREST_STATES = 1000;

    /** {@link Needs} would keep the proof out of a plain build. */
    static boolean hasZ3() {
        boolean isInstalled = Subprocess.findOnPath("z3") != null;
        if (!isInstalled) {
            Needs.Condition.warnLeftOut("the proof of the cores", "needs z3");
        }
        return isInstalled;
    }

    static List<String> cores() {
        return CoreSizes.all().stream().map(SizedCore::core).distinct().toList();
    }

    static List<SizedCore> sizesOf(String core) {
        return CoreSizes.all().stream().filter(size -> size.core().equals(core)).toList();
    }

    static Path sourceOf(String core) {
        return ROOT.resolve("spec/src/main/java/dev/pagetwin/spec/core/" + core + ".java");
    }

    static Path lemmasOf(String core) {
        return ROOT.resolve("checker/model/src/test/java/dev/pagetwin/checker/model/proof/" + core + "Lemmas.java");
    }

    @ParameterizedTest
    @MethodSource("cores")
    void theInvariantsHoldAtAnySize(String core) throws IOException, ReflectiveOperationException {
        CoreProver.Conclusion conclusion = CoreProver.prove(sourceOf(core), lemmasOf(core));
        assertThat(conclusion.proved()).as("%s %s", core, conclusion).isTrue();
        System.out.println(core + " " + conclusion);

        // The proof covers the states from which the searches start.
        for (SizedCore size : sizesOf(core)) {
            for (String name : conclusion.emptyAtStart()) {
                Object table = size.start().getClass().getMethod(name).invoke(size.start());
                assertThat(table).as("%s at the start of %s", name, size.name()).isIn(Set.of(), Map.of());
            }
        }
    }

    /**
     * The proof of a step that the lemmas rule out would be vacuous. Z3 answers "unknown" when it is asked for a state
     * in which a step of swap is possible, so Java finds one, and runs the lemmas on it.
     */
    @ParameterizedTest
    @MethodSource("cores")
    void eachStepIsPossibleWhereTheLemmasHold(String core) throws Throwable {
        Map<Method, Record> examples = new HashMap<>();
        for (SizedCore size : sizesOf(core)) {
            findStatesThatEnableSteps(size, examples);
        }
        assertThat(examples)
                .containsOnlyKeys(
                        CoreStep.methodsOf(sizesOf(core).get(0).start().getClass()));

        List<Method> lemmas = Stream.of(Class.forName(getClass().getPackageName() + "." + core + "Lemmas")
                        .getDeclaredMethods())
                .filter(method -> !Modifier.isPrivate(method.getModifiers()) && !method.isSynthetic())
                .toList();
        assertThat(lemmas).isNotEmpty();
        for (Record state : examples.values()) {
            assertThat(CoreRecords.brokenInvariant(state)).isNull();
            for (Method lemma : lemmas) {
                assertThat(lemma.invoke(null, state))
                        .as("%s in %s", lemma.getName(), state)
                        .isEqualTo(true);
            }
        }
    }

    private static void findStatesThatEnableSteps(SizedCore size, Map<Method, Record> examples) throws Throwable {
        List<Record> states = new ArrayList<>(List.of(size.start()));
        Set<Record> seen = new HashSet<>(states);
        for (int index = 0; index < Math.min(states.size(), NEAREST_STATES); index++) {
            for (CoreStep step : size.steps()) {
                Record next = CoreRecords.copy(states.get(index));
                try {
                    step.call().invoke(next);
                } catch (StepDisabled disabled) {
                    continue;
                }
                examples.putIfAbsent(step.method(), states.get(index));
                if (seen.add(next)) {
                    states.add(next);
                }
            }
        }
    }
}
