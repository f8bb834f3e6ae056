package dev.pagetwin.checker.design.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A static field that a test has set never gives the verdict of its default. */
class TestStaticsCheckTest {
    private static final String USERS_TEST = """
            import java.util.*;
            import java.util.function.*;
            public class UsersTest implements Consumer<String> {
                static String lastAction;
                enum Mode { A, B, C, D, E; int limit; }
                static class Base { static boolean inherited; }
                static class Late extends Base {
                    static boolean flag;
                    static Object policy = new Base();
                    static java.time.Duration delay = java.time.Duration.ZERO;
                    static final Map<Mode, Integer> SIZES = new HashMap<>(Map.of(Mode.A, 1, Mode.B, 2, Mode.C, 3, Mode.D, 4));
                }
                public static class Design extends example.FoldOnMap {
                    static final java.util.logging.Logger LOG = java.util.logging.Logger.getLogger("design");
                    static final IntUnaryOperator TWICE = size -> 2 * size;
                    static final Map<Integer, int[]> CACHE = new HashMap<>();
                    static int[] table;
                    public Design(int size) {
                        LOG.fine("size " + TWICE.applyAsInt(size));
                        CACHE.computeIfAbsent(size, int[]::new);
                        if (table == null) table = new int[] {1};
                        if (size < 0) List.of(Late.flag, Late.inherited, Late.policy, Late.delay, Late.SIZES, Mode.E.limit);
                    }
                }
                public static class WithLambda extends example.FoldOnMap {
                    static BooleanSupplier frees = () -> true;
                    public WithLambda() { frees.getAsBoolean(); }
                }
                public static class WithLambdas extends example.FoldOnMap {
                    static final BooleanSupplier[] frees = {() -> true};
                    public WithLambdas() { frees[0].getAsBoolean(); }
                }
                public void accept(String action) {
                    lastAction = action;
                    switch (action) {
                        case "flag" -> Late.flag = true;
                        case "inherited" -> Base.inherited = true;
                        case "policy" -> Late.policy = new Late();
                        case "delay" -> Late.delay = java.time.Duration.ofSeconds(1);
                        case "SIZES" -> Late.SIZES.putAll(Map.of(Mode.A, 2, Mode.B, 1));
                        case "E" -> Mode.E.limit = 1;
                        case "table" -> Design.table = new int[] {2};
                        case "CACHE" -> Design.CACHE.put(1, new int[] {2});
                        case "use" -> List.of(new Design(1), new Design(2));
                        default -> {}
                    }
                }
            }
            """;

    @TempDir
    static Path classes;

    private ClassLoader test;

    @BeforeAll
    static void compile() throws IOException {
        CompiledDesigns.compile(
                classes, Map.of("UsersTest", USERS_TEST, "FoldOnMap", CompiledDesigns.example("FoldOnMap")));
    }

    @BeforeEach
    void loadTheUsersTest() throws IOException {
        test = new URLClassLoader(
                new URL[] {classes.toUri().toURL()}, getClass().getClassLoader());
    }

    private void act(String action) throws ReflectiveOperationException {
        Class<?> type = test.loadClass("UsersTest");
        type.getMethod("accept", String.class).invoke(type.getConstructor().newInstance(), action);
    }

    private UserDesign load() throws Exception {
        return UserDesign.of(test.loadClass("UsersTest$Design"), List.of(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"flag", "inherited", "policy", "delay", "SIZES", "E", "table", "CACHE"})
    void aFieldThatWasSetIsRefused(String field) throws Exception {
        act(field);
        assertThatThrownBy(this::load)
                .isInstanceOf(BadInput.class)
                .hasMessageContainingAll("." + field + ": the test has set this static field", "pass parameters");
    }

    @Test
    void aFieldThatIsSetAfterLoadingIsRefused() throws Exception {
        UserDesign design = load();
        act("flag");
        assertThatThrownBy(() -> design.boot(Presets.get("tiny-swap").bounds())).hasMessageContaining("Late.flag");
    }

    @ParameterizedTest
    @ValueSource(strings = {"WithLambda", "WithLambdas"})
    void aLambdaThatCannotBeComparedIsRefused(String design) {
        assertThatThrownBy(() -> UserDesign.of(test.loadClass("UsersTest$" + design)))
                .hasMessageContaining("frees: the test may have replaced this static lambda");
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "use"})
    void loggersConstantsCachesAndTheTestsOwnFieldsAreAccepted(String action) throws Exception {
        act(action);
        assertThat(load().name()).isEqualTo("Design(1)");
    }
}
