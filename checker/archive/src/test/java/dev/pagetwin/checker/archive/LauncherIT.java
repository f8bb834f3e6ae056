package dev.pagetwin.checker.archive;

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
 * The launcher of a checkout rebuilds what an edit needs, and no stale class runs. The checkout here has the real
 * scripts and parent POMs, and a few lines of Java in each module.
 */
@Needs("mvn")
class LauncherIT {
    private static final Path CHECKOUT = Path.of(System.getProperty("pagetwin.root"));
    private static final String PAGES = "impl/src/main/java/dev/pagetwin/impl/Pages.java";
    private static final String SLOTS = "impl/src/main/java/dev/pagetwin/impl/swap/Slots.java";
    private static final String SECOND = "checker/linux/cli/src/main/java/second/Second.java";
    private static final String BY_MAVEN = "building with Maven";

    /** The arguments are the parent, its version, the module, its dependency, and the name of its jar. */
    private static final String CLI_POM = """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <parent><groupId>dev.pagetwin</groupId><artifactId>%s</artifactId><version>%s</version></parent>
              <artifactId>%s</artifactId>
              <dependencies>
                <dependency><groupId>dev.pagetwin</groupId><artifactId>%s</artifactId></dependency>
              </dependencies>
              <build><plugins><plugin>
                <artifactId>maven-shade-plugin</artifactId>
                <configuration><outputFile>${project.build.directory}/%s.jar</outputFile></configuration>
              </plugin></plugins></build>
            </project>
            """;

    private static final String LINUX_POM = """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <parent><groupId>dev.pagetwin</groupId><artifactId>pagetwin-checker</artifactId><version>%s</version></parent>
              <artifactId>pagetwin-linux</artifactId>
              <packaging>pom</packaging>
              <modules><module>cli</module></modules>
            </project>
            """;

    private static final String SECOND_PROGRAM = """
            package second;
            public final class Second implements Runnable {
                public void run() { System.out.print(", second 1 of size " + dev.pagetwin.impl.Pages.SIZE); }
            }
            """;

    private static final String MAIN = """
            package dev.pagetwin.checker.cli;
            import dev.pagetwin.impl.*;
            import dev.pagetwin.impl.swap.*;
            final class Main {
                public static void main(String[] args) {
                    System.out.print("size " + Pages.SIZE + ", pages " + Pages.count() + ", slots " + Slots.count());
                    java.util.ServiceLoader.load(Runnable.class).forEach(Runnable::run);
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
        for (String file :
                List.of("LICENSE", "spec/pom.xml", ".mvn/jvm.config", "checker/pagetwin", "checker/build.bash")) {
            write(file, Files.readString(CHECKOUT.resolve(file)));
        }
        write("pom.xml", realPom(".").replace("<module>checker/archive</module>", ""));
        write("checker/pom.xml", realPom("checker").replaceAll("<module>(?!cli<|linux<).*", ""));
        write("impl/pom.xml", realPom("impl").replaceFirst("(?s)<dependencies>.*</dependencies>", ""));
        write(
                "checker/cli/pom.xml",
                CLI_POM.formatted(
                        "pagetwin-checker", Installation.VERSION, "pagetwin-cli", "pagetwin-impl", "pagetwin"));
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
                .inDirectory(root)
                .withEnvironment("JAVA_HOME", System.getProperty("java.home"))
                .withEnvironment("PAGES", PAGES)
                .withEnvironment("SLOTS", SLOTS)
                .withEnvironment("SECOND", SECOND)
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

        anEditAboveTheSealedInterfaceGoesToMaven();
        eachProgramHasItsOwnJar();
    }

    /** The launcher compiles a package with those below it. Outside its module, javac refuses to compile Op. */
    private static void anEditAboveTheSealedInterfaceGoesToMaven() {
        String spec = "spec/src/main/java/dev/pagetwin/spec/";
        write("spec/src/main/java/module-info.java", "module dev.pagetwin.spec {}");
        write(
                spec + "Machine.java",
                "package dev.pagetwin.spec; interface Machine { static int size() { return 1; } }");
        write(
                spec + "op/Op.java",
                "package dev.pagetwin.spec.op; public sealed interface Op permits dev.pagetwin.spec.op.vma.Zap {}");
        write(
                spec + "op/vma/Zap.java",
                "package dev.pagetwin.spec.op.vma; public record Zap() implements dev.pagetwin.spec.op.Op {}");
        assertThat(launch("").code()).isZero();

        Subprocess.Result edited = launch("sed -i 's/return 1/return 2/' " + spec + "Machine.java");
        assertThat(edited.code()).as(edited.err()).isZero();
        assertThat(edited.err()).contains(BY_MAVEN);
    }

    private static void eachProgramHasItsOwnJar() {
        write("checker/linux/pom.xml", LINUX_POM.formatted(Installation.VERSION));
        write(
                "checker/linux/cli/pom.xml",
                CLI_POM.formatted(
                        "pagetwin-linux",
                        Installation.VERSION,
                        "pagetwin-linux-cli",
                        "pagetwin-cli",
                        "pagetwin-linux"));
        write("checker/linux/cli/src/main/resources/META-INF/services/java.lang.Runnable", "second.Second");
        write(SECOND, SECOND_PROGRAM);
        Subprocess.Result firstAlone = new Subprocess.Result(0, "size 4, pages 1, slots 1", "");
        assertThat(launch("")).isEqualTo(firstAlone);
        for (String command :
                List.of("linux list", "--quiet --progress none linux", "help linux", "completion", "spec")) {
            assertThat(sh("bash checker/pagetwin " + command).out()).as(command).endsWith("second 1 of size 4");
        }

        assertThat(launch("sed -i 's/second 1/second 2/' $SECOND")).isEqualTo(firstAlone);
        Subprocess.Result body = sh("bash checker/pagetwin linux");
        assertThat(body.out()).endsWith("second 2 of size 4");
        assertThat(body.err()).doesNotContain(BY_MAVEN);

        // A build of the first jar compiles the new constant, and leaves out the class that has a copy of it.
        assertThat(launch("sed -i 's/SIZE = 4/SIZE = 64/' $PAGES").out()).isEqualTo("size 64, pages 1, slots 1");
        assertThat(sh("bash checker/pagetwin linux").out()).isEqualTo("size 64, pages 1, slots 1, second 2 of size 64");

        assertThat(sh("rm -r checker/linux; bash checker/pagetwin linux"))
                .isEqualTo(new Subprocess.Result(0, "size 64, pages 1, slots 1", ""));
    }

    @Test
    void theCommandAndTheTargetChooseOneOfTwoSetsOfFlags() {
        String quick = flagsOf("replay");
        String search = flagsOf("check");
        assertThat(quick).contains("TieredStopAtLevel=1");
        assertThat(search).contains("-Xmn").doesNotContain("TieredStopAtLevel", "-Xmx");
        assertThat(List.of(
                        flagsOf("explore --features swapoff,mremap"),
                        flagsOf("check --steps 100000 --design mte-slab"),
                        flagsOf("shrink --exhaustive a.cex")))
                .containsOnly(search);
        assertThat(List.of(
                        flagsOf("check --steps=99999"),
                        flagsOf("shrink a.cex"),
                        flagsOf("linux check"),
                        flagsOf("linux explore --kernel 6.12"),
                        flagsOf("linux run --source a.c"),
                        flagsOf("linux conform --kernel 6.12")))
                .containsOnly(quick);
        assertThat(List.of(flagsOf("linux check --source a.c --tree ."), flagsOf("linux conform")))
                .containsOnly(search);
    }

    @Test
    void usesTheAotCacheOnlyWithTheJarThatItWasTrainedOn() {
        String run = "PAGETWIN_JAVA_OPTS=-Dflags bash checker/pagetwin replay";
        String trained = "rm -f target/launcher/*.started; for i in $(seq 300); do " + run
                + " | grep AOTCache && exit; sleep 1; done";
        assertThat(sh(trained).out()).contains("-XX:AOTCache=");
        assertThat(sh("touch $SLOTS; " + run).out()).contains("slots").doesNotContain("AOTCache");
    }

    @Test
    void refusesAnOldMaven() {
        Subprocess.Result refused = launch("""
                mkdir -p old; echo 'echo Apache Maven 3.9.11' >old/mvn; chmod +x old/mvn; PATH=$PWD/old:$PATH
                touch pom.xml
                """);
        assertThat(refused.code()).isEqualTo(ExitCode.INTERNAL);
        assertThat(refused.err()).contains("Maven 3.10 or later").hasLineCount(1);
        assertThat(launch("").code()).isZero();
    }

    private static String flagsOf(String command) {
        String printed = sh("PAGETWIN_JAVA_OPTS=-Dflags bash checker/pagetwin " + command)
                .out();
        // The cache may become ready between two runs.
        return printed.substring(printed.indexOf('[')).replaceAll("-XX:(-?AOT|\\+UnlockDiagnostic)[^,]*, ", "");
    }
}
