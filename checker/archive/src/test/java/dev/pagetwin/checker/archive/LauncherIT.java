package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The launcher of a checkout rebuilds what an edit needs, and no stale class runs. The checkout here has the real scripts and parent POMs,
 * and a few lines of Java in each module.
 */
@Needs("mvn")
class LauncherIT {
    private static final Path CHECKOUT = Path.of(System.getProperty("pagetwin.root"));
    private static final String PAGES = "impl/src/main/java/dev/pagetwin/impl/Pages.java";
    private static final String SLOTS = "impl/src/main/java/dev/pagetwin/impl/swap/Slots.java";
    private static final String BY_MAVEN = "building with Maven";

    private static final String CLI_POM = """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <parent><groupId>dev.pagetwin</groupId><artifactId>pagetwin-checker</artifactId><version>%s</version></parent>
              <artifactId>pagetwin-cli</artifactId>
              <dependencies>
                <dependency><groupId>dev.pagetwin</groupId><artifactId>pagetwin-impl</artifactId></dependency>
              </dependencies>
              <build><plugins><plugin>
                <artifactId>maven-shade-plugin</artifactId>
                <configuration><outputFile>${project.build.directory}/pagetwin.jar</outputFile></configuration>
              </plugin></plugins></build>
            </project>
            """;

    private static final String MAIN = """
            package dev.pagetwin.checker.cli;
            import dev.pagetwin.impl.*;
            import dev.pagetwin.impl.swap.*;
            final class Main {
                public static void main(String[] args) {
                    System.out.print("size " + Pages.SIZE + ", pages " + Pages.count() + ", slots " + Slots.count());
                    if (System.getProperty("flags") != null) {
                        System.out.print(java.lang.management.ManagementFactory.getRuntimeMXBean().getInputArguments());
                    }
                }
            }
            """;

    @TempDir
    private static Path temp;

    private static Path root;

    @BeforeAll
    static void checkOut() throws IOException {
        root = temp.resolve("my checkout");
        for (String file : List.of(
                "LICENSE", "pom.xml", "spec/pom.xml", ".mvn/jvm.config", "checker/pagetwin", "checker/build.bash")) {
            write(file, Files.readString(CHECKOUT.resolve(file)));
        }
        write("checker/pom.xml", realPom("checker").replaceAll("<module>(?!cli<).*", ""));
        write("impl/pom.xml", realPom("impl").replaceFirst("(?s)<dependencies>.*</dependencies>", ""));
        write("checker/cli/pom.xml", CLI_POM.formatted(System.getProperty("pagetwin.version")));
        write("checker/cli/src/main/java/dev/pagetwin/checker/cli/Main.java", MAIN);
        write(
                PAGES,
                "package dev.pagetwin.impl; public interface Pages { int SIZE = 4; static int count() { return 1; } }");
        write(SLOTS, "package dev.pagetwin.impl.swap; public interface Slots { static int count() { return 1; } }");
        assertThat(launch("").err()).contains(BY_MAVEN);
    }

    private static String realPom(String module) throws IOException {
        return Files.readString(CHECKOUT.resolve(module).resolve("pom.xml"));
    }

    private static void write(String file, String text) {
        Output.write(root.resolve(file), text);
    }

    /** Runs a script, and then the launcher. */
    private static Subprocess.Result launch(String script) {
        return sh(script + "\nbash checker/pagetwin replay");
    }

    private static Subprocess.Result sh(String script) {
        return new Subprocess("bash", "-ec", script)
                .in(root)
                .with("JAVA_HOME", System.getProperty("java.home"))
                .with("PAGES", PAGES)
                .with("SLOTS", SLOTS)
                .run(temp, Duration.ofMinutes(10));
    }

    /** One test, since each build starts from what the last has left. */
    @Test
    void rebuildsWhatEachEditNeeds() {
        assertThat(launch("")).isEqualTo(new Subprocess.Result(0, "size 4, pages 1, slots 1", ""));

        Subprocess.Result body =
                launch("cp -a impl/src first; cp -p $SLOTS slots.old; sed -i 's/return 1/return 2/' $SLOTS");
        assertThat(body.out()).isEqualTo("size 4, pages 1, slots 2");
        assertThat(body.err()).doesNotContain(BY_MAVEN);

        Subprocess.Result typo = launch("sed -i 's/return 2/retrun 2/' $SLOTS");
        assertThat(typo.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(typo.err()).contains("Slots.java:1: error").doesNotContain(BY_MAVEN);

        // Main has the value of the constant in its own class file.
        assertThat(launch("sed -i 's/retrun/return/' $SLOTS; sed -i 's/SIZE = 4/SIZE = 16/' $PAGES")
                        .out())
                .isEqualTo("size 16, pages 1, slots 2");

        Subprocess.Result olderCopy = launch("mv slots.old $SLOTS");
        assertThat(olderCopy.out()).isEqualTo("size 16, pages 1, slots 1");
        assertThat(olderCopy.err()).doesNotContain(BY_MAVEN);

        Subprocess.Result deleted = launch("mv $SLOTS slots.old");
        assertThat(deleted.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(deleted.err()).contains("Main.java");

        // Without a rebuild, Main would call a method that no longer exists.
        assertThat(launch("mv slots.old $SLOTS; sed -i 's/static int/static long/' $PAGES")
                        .out())
                .isEqualTo("size 16, pages 1, slots 1");

        assertThat(launch("mv impl/src last; mv first impl/src").out()).isEqualTo("size 4, pages 1, slots 1");
    }

    @Test
    void theCommandAndTheTargetChooseOneOfTwoSetsOfFlags() {
        String quick = flagsOf("replay");
        String search = flagsOf("check");
        assertThat(quick).contains("TieredStopAtLevel=1");
        assertThat(search).contains("-Xmn").doesNotContain("TieredStopAtLevel", "-Xmx");
        assertThat(List.of(flagsOf("explore --features swapoff,mremap"), flagsOf("check --steps 1 --design mte-slab")))
                .containsOnly(search);
        assertThat(List.of(flagsOf("check --linux ."), flagsOf("explore --kernel 6.12")))
                .containsOnly(quick);
    }

    private static String flagsOf(String command) {
        String printed = sh("PAGETWIN_JAVA_OPTS=-Dflags bash checker/pagetwin " + command)
                .out();
        return printed.substring(printed.indexOf('['));
    }
}
