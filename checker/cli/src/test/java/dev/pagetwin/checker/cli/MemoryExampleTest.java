package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.pages.MarkdownPages;
import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The tests of {@code checker/example} that drive a C program as a {@code Memory}. */
@EnabledOnOs(OS.LINUX)
class MemoryExampleTest {
    private static final Path EXAMPLE = Path.of(System.getProperty("pagetwin.root"), "checker/example");

    @TempDir
    private static Path classes;

    @BeforeAll
    static void compile() {
        String[] arguments = {
            "-proc:none",
            "-d",
            classes.toString(),
            "-cp",
            System.getProperty("java.class.path"),
            EXAMPLE.resolve("src/main/java/example/LinuxMemory.java").toString(),
            EXAMPLE.resolve("src/test/java/example/CProgram.java").toString(),
            EXAMPLE.resolve("src/test/java/example/LinuxMemoryTest.java").toString(),
            EXAMPLE.resolve("src/test/java/example/QemuMemoryTest.java").toString()
        };
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .isZero();
    }

    @Test
    @Needs("gcc")
    void linuxPassesAsTheManualShows() throws Exception {
        Jqwik.Result result = run("LinuxMemoryTest", Map.of());
        assertThat(result.failure()).isNull();
        assertThat(result.printed())
                .matches(MarkdownPages.shownIn("checker/docs/test-a-memory-manager.md", "-Dtest=LinuxMemoryTest"));
    }

    /** Whether madvise reports a hole depends on QEMU's version. A failure of an access would be the driver's. */
    @Test
    @Needs({"qemu-aarch64", "aarch64-linux-gnu-gcc"})
    void withoutMremapQemuDiffersAtMostInMadvise() throws Exception {
        Jqwik.Result result =
                run("QemuMemoryTest", Map.of("qemu", "qemu-aarch64", "without", "MREMAP", "pagetwin.tries", "20"));
        assertThat(result.failure() == null ? result.printed() : result.message())
                .containsPattern("PASS: 20 chains|^(pageOut|dontNeed) is wrong");
    }

    @Test
    void qemuRunsOnlyOnRequest() throws Exception {
        assertThat(run("QemuMemoryTest", Map.of()).skipped()).isTrue();
    }

    private static Jqwik.Result run(String test, Map<String, String> properties)
            throws IOException, ClassNotFoundException {
        Properties original = (Properties) System.getProperties().clone();
        System.clearProperty("pagetwin.tries");
        System.setProperty("pagetwin.seed", "1");
        System.setProperty("example.directory", EXAMPLE.toString());
        properties.forEach(System::setProperty);
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()}, MemoryExampleTest.class.getClassLoader())) {
            return Jqwik.run(loader.loadClass("example." + test), "followsTheSpecification", classes);
        } finally {
            System.setProperties(original);
        }
    }
}
