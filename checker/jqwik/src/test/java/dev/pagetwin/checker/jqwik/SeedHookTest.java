package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.arch.DesignHooks;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.state.ActionChain;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import outside.Watched;

class SeedHookTest {
    private final Properties optionsOfTheBuild = System.getProperties();

    @TempDir
    private Path temp;

    @PropertyDefaults(tries = 3, shrinking = ShrinkingMode.OFF)
    static class Seeded {
        static final List<List<String>> TRIED = new ArrayList<>();

        @Property
        void passes(@ForAll("chains") ActionChain<Twin> chain) {
            System.out.print("[try]");
            chain.run();
            TRIED.add(chain.transformations());
        }

        @Property
        void fails(@ForAll("chains") ActionChain<Twin> chain) {
            throw new AssertionError("on purpose");
        }

        @Property(seed = "9", tries = 2)
        void pinned(@ForAll("chains") ActionChain<Twin> chain) {
            chain.run();
        }

        @Property
        void unrelated(@ForAll long number) {}

        @Provide
        Arbitrary<ActionChain<Twin>> chains() {
            return LockstepChains.of("mte", "tiny-swap");
        }
    }

    static class SmallContract extends LockstepContract {
        @Override
        protected Class<? extends DesignHooks> design() {
            return Watched.class;
        }

        @Override
        protected List<String> presets() {
            return List.of("tiny-swap");
        }
    }

    @BeforeEach
    void clearTheOptions() {
        System.setProperties((Properties) optionsOfTheBuild.clone());
        System.clearProperty(TestOptions.SEED);
        System.clearProperty(TestOptions.TRIES);
    }

    @AfterEach
    void restoreTheOptions() {
        System.setProperties(optionsOfTheBuild);
    }

    private String printedBy(String property) {
        Seeded.TRIED.clear();
        return Jqwik.run(Seeded.class, property, temp).printed();
    }

    @Test
    void theSeedComesBeforeTheFirstTryAndRepeatsTheRun() {
        String printed = printedBy("passes");
        assertThat(printed)
                .matches(
                        "pagetwin: passes, seed -?\\d+:(\\[try]){3} PASS: 3 chains .*a sample: another seed may find more.*not tested: .*\\R");
        List<List<String>> first = List.copyOf(Seeded.TRIED);
        assertThat(printedBy("passes")).as("the next run has a new seed").isNotEqualTo(printed);

        System.setProperty(TestOptions.SEED, printed.replaceFirst("(?s).*?seed (-?\\d+).*", "$1"));
        assertThat(printedBy("passes")).isEqualTo(printed);
        assertThat(Seeded.TRIED).isEqualTo(first);
    }

    @Test
    void theRunAfterAFailureKeepsItsSeed() {
        String printed = printedBy("fails");
        assertThat(printed).matches("pagetwin: fails, seed -?\\d+: did not pass\\R");
        assertThat(printedBy("fails")).isEqualTo(printed);
    }

    @Test
    void theOptionsSetTheSeedAndBudgetOfAContract() {
        System.setProperty(TestOptions.SEED, "-5");
        System.setProperty(TestOptions.TRIES, "7");
        assertThat(Jqwik.run(SmallContract.class, "randomRunsAgree", temp).printed())
                .contains("seed -5:", "PASS: 7 chains");
        assertThat(Jqwik.run(SmallContract.class, "searchAgrees", temp).printed())
                .contains("seed -5:", "PASS: 14 runs");
        assertThat(printedBy("pinned")).contains("seed 9:", "PASS: 2 chains");
    }

    @ParameterizedTest
    @CsvSource({"pagetwin.seed, abc", "pagetwin.seed, ''", "pagetwin.tries, 0", "pagetwin.tries, 1000001"})
    void aBadValueGetsOneLineAndLeavesOtherPropertiesAlone(String option, String value) {
        System.setProperty(option, value);
        assertThat(Jqwik.run(Seeded.class, "passes", temp).failure())
                .hasLineCount(1)
                .startsWith("-D" + option + ": found '" + value + "', expected ");
        Jqwik.Result unrelated = Jqwik.run(Seeded.class, "unrelated", temp);
        assertThat(unrelated.failure()).isNull();
        assertThat(unrelated.printed()).isEmpty();
    }
}
