package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.design.DesignException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The error for a class that is not found names the near one, or the damage. */
class MissingClassTest {
    @TempDir
    private static Path temp;

    private static Path classes;

    @BeforeAll
    static void compile() throws IOException {
        classes = Files.createDirectory(temp.resolve("classes"));
        CompiledDesigns.compile(
                classes,
                Map.of(
                        "Dedup", "package a; public class Dedup {}",
                        "Outer", "package a; public class Outer { public static class Inner {} }"));
    }

    private static void assertRefused(String name, Path classpath, String text) {
        assertThatThrownBy(() -> UserDesign.load(name, List.of(classpath)))
                .isInstanceOf(DesignException.class)
                .hasMessageContaining(text);
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '"',
            value = {
                "Dedup, a.Dedup",
                "b.Dedup, a.Dedup",
                "a.Dedpu, a.Dedup",
                "a.dedup, a.Dedup",
                "a.Outer.Inner, 'a.Outer$Inner'"
            })
    void namesTheNearClass(String given, String near) {
        assertRefused(given, classes, "did you mean " + near + "?");
    }

    @Test
    void namesADirectoryThatIsTooDeep() {
        assertRefused("a.Dedup", classes.resolve("a"), "give the directory above that package");
    }

    @Test
    void namesASourceThatIsNotCompiled() {
        Path source = temp.resolve("src/a/Dedup.java");
        Output.write(source, "package a; public class Dedup {}");
        assertRefused("a.Dedup", temp.resolve("src"), "there is only the source " + source);
    }

    @Test
    void namesACutJar() throws IOException {
        Path own = Files.createDirectory(temp.resolve("own"));
        CompiledDesigns.compile(own, Map.of("Dedup", "package a; public class Dedup {}"));
        Path jar = CompiledDesigns.moveToJar(own, "a", temp.resolve("cut.jar"));
        assertRefused("Dedup", jar, "did you mean a.Dedup?");
        byte[] whole = Files.readAllBytes(jar);
        Files.write(jar, Arrays.copyOf(whole, whole.length / 2));
        assertRefused("a.Dedup", jar, jar + " is no readable jar");
    }
}
