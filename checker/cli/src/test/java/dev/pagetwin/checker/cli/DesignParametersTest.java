package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.checker.jqwik.LockstepChains;
import dev.pagetwin.checker.jqwik.LockstepContract;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.impl.arch.DesignHooks;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A design's parameters go from a test into its counterexample, and from there into each command. */
@Tag("slow")
class DesignParametersTest {
    private static final String POOL = """
            package example;
            public class Pool extends BySlot {
                public enum Frees { ALWAYS, NEVER }
                private final Frees frees;
                public Pool() { this(1, Frees.ALWAYS); }
                public Pool(int size, Frees frees) { this.frees = frees; }
                @Override public void swapInvalidatePage(int slot) {
                    if (frees == Frees.ALWAYS) super.swapInvalidatePage(slot);
                }
            }
            """;

    @TempDir
    static Path temp;

    private static Class<? extends DesignHooks> pool;
    private static String failure;
    private static Path file;

    static class Leaking extends LockstepContract {
        @Override
        protected Class<? extends DesignHooks> design() {
            return pool;
        }

        @Override
        protected List<?> parameters() {
            return List.of(8, "NEVER");
        }

        @Override
        protected List<String> presets() {
            return List.of("tiny-swap");
        }

        @Override
        protected Path reports() {
            return temp;
        }

        @Override
        protected Path counterexamples() {
            return temp;
        }
    }

    static class Freeing extends Leaking {
        @Override
        protected List<?> parameters() {
            return List.of(8, "ALWAYS");
        }
    }

    @BeforeAll
    static void failInAProperty() throws Exception {
        CompiledDesigns.compile(temp, Map.of("Pool", POOL, "BySlot", CompiledDesigns.example("BySlot")));
        ClassLoader loader = new URLClassLoader(new URL[] {temp.toUri().toURL()}, Leaking.class.getClassLoader());
        pool = loader.loadClass("example.Pool").asSubclass(DesignHooks.class);
        failure = Jqwik.run(Leaking.class, "randomRunsAgree", temp).failure();
        file = CexFiles.listFilesBelow(temp).get(0);
    }

    private static CliRun run(String command, String parameters) {
        return CliRun.of(command, file, "--design", "example.Pool" + parameters, "--classpath", temp);
    }

    @Test
    void theCounterexampleReplaysWithItsParameters() {
        assertThat(failure).contains("--design 'example.Pool(8,NEVER)'");
        assertThat(file).content().contains("design   pool(8,NEVER)");
        assertThat(run("replay", "(8,NEVER)").code()).isEqualTo(ExitCode.FAIL);
        assertThat(run("show", "(08, NEVER)").out()).contains("pool(8,NEVER)");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {"replay;''", "show;(8,ALWAYS)", "shrink;(9,NEVER)"})
    void aCommandRefusesOtherParameters(String command, String parameters) {
        CliRun refused = run(command, parameters);
        assertThat(refused.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(refused.err()).contains("expected the file's pool(8,NEVER)");
    }

    @Test
    void aContractRefusesOtherParameters() {
        assertThat(Jqwik.run(Freeing.class, "fixedCounterexamplesPass", temp).failure())
                .contains("expected the file's pool(8,NEVER)");
    }

    @Test
    void wrongParametersAreBadInput() {
        assertThat(run("replay", "(8,SOON)").err())
                .contains("found the parameters (8,SOON), expected () or (int,ALWAYS|NEVER)");
        assertThat(run("replay", "(8,").err()).contains("expected parameters such as");
        assertThatThrownBy(() -> LockstepChains.of(pool, List.of("8,NEVER")))
                .hasMessageContaining("found the parameter '8,NEVER'");
    }
}
