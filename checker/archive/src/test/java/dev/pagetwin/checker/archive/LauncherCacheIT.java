package dev.pagetwin.checker.archive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.Output;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The AOT cache never stops or changes a run. The launcher and the JVM are real, and the jar has one class. */
class LauncherCacheIT {
    private static final String CACHED = "-XX:AOTCache=";
    private static final String DEBUGGER = "-agentlib:jdwp=transport=dt_socket,server=y,address=127.0.0.1:0";

    private static final String MAIN = """
            import java.nio.file.*;
            class Main {
                public static void main(String[] args) throws Exception {
                    String flags = java.lang.management.ManagementFactory.getRuntimeMXBean().getInputArguments() + "";
                    System.out.println("first " + flags);
                    if (flags.contains("AOTCacheOutput")) {
                        Files.writeString(Path.of("training"), args[0] + " " + flags);
                    }
                }
            }
            """;

    /** The JDK is the real one behind a script, so that a test can change its release file. */
    private static final String FUNCTIONS = """
            pagetwin() { JAVA_HOME=$PWD/jdk 'my tools/bin/pagetwin' "$@"; }
            lib='my tools/lib'
            build() {
              "$JDK/bin/javac" Main.java
              "$JDK/bin/jar" -c -0 -f "$lib/pagetwin.jar" -e Main Main.class
              touch -t 202601010000 "$lib/pagetwin.jar"
            }
            await_cache() { for i in $(seq 300); do pagetwin "$@" | grep AOTCache= && return; sleep 1; done; false; }
            """;

    @TempDir
    private static Path root;

    @BeforeAll
    static void trainAfterTheFirstCommandOfTheManual() {
        Output.write(root.resolve("Main.java"), MAIN);
        sh("""
                mkdir -p 'my tools'/{bin,lib,checker/linux} jdk/bin
                install "$LAUNCHER" 'my tools/bin'
                printf '#!/bin/sh\\nexec "$JDK/bin/java" "$@"\\n' >jdk/bin/java; chmod +x jdk/bin/java
                cp "$JDK/release" jdk
                build
                JAVA_TOOL_OPTIONS=-Dof.the.user pagetwin completion
                await_cache completion
                mkdir trained; cp -a 'my tools' jdk training trained
                """);
    }

    /** The date of the last training stays, so that none starts until a test removes it. */
    @BeforeEach
    void restore() {
        sh("rm -r 'my tools' jdk training; cp -a trained/* .; touch \"$lib\"/*.started");
    }

    private static String sh(String script) {
        Subprocess.Result result = new Subprocess("bash", "-ec", FUNCTIONS + script)
                .inDirectory(root)
                .withEnvironment("JDK", System.getProperty("java.home"))
                .withEnvironment("LAUNCHER", System.getProperty("pagetwin.root") + "/checker/pagetwin")
                .run(root, Duration.ofMinutes(10));
        assertThat(result.code()).as("%s", result).isZero();
        return result.out();
    }

    @Test
    void isTrainedOnCheckWithoutMachineCodeOrTheUsersOptions() {
        assertThat(root.resolve("training"))
                .content()
                .startsWith("check ")
                .contains("-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching")
                .doesNotContain("of.the.user");
        assertThat(sh("pagetwin check")).contains(CACHED, "-XX:-AOTAdapterCaching");
        assertThat(sh("JAVA_TOOL_OPTIONS='-Xmx1g -Da=b' pagetwin explore")).contains(CACHED);
    }

    @Test
    void theSecondProgramHasItsOwn() {
        assertThat(sh("await_cache linux list")).contains("pagetwin-linux-");
        assertThat(root.resolve("training")).content().startsWith("linux ");
        assertThat(sh("pagetwin check")).contains("pagetwin-check-");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "PAGETWIN_JAVA_OPTS=" + DEBUGGER + ",suspend=n",
                "JAVA_TOOL_OPTIONS=-Xshare:off",
                "JDK_JAVA_OPTIONS=-Xshare:auto",
                "_JAVA_OPTIONS=-XX:SharedArchiveFile=none.jsa",
                "PAGETWIN_JAVA_OPTS=--add-modules=java.sql",
                "PAGETWIN_JAVA_OPTS=-Xmx40g"
            })
    void optionsThatDoNotSuitItRunWithoutIt(String variable) {
        assertThat(sh("rm \"$lib\"/*.started; " + variable + " pagetwin check; ls \"$lib\""))
                .contains("first")
                .doesNotContain(CACHED, ".started");
    }

    @ParameterizedTest
    @ValueSource(strings = {"PAGETWIN_JAVA_OPTS", "JAVA_TOOL_OPTIONS"})
    void theJvmThatWaitsForADebuggerIsTheOneThatRuns(String variable) {
        assertThat(sh("""
                rm -f listening; set -m; %s=%s pagetwin check >listening &
                for i in $(seq 300); do [ -s listening ] || sleep 0.2; done; kill -9 -- -$!; cat listening
                """.formatted(variable, DEBUGGER))).contains("Listening for transport");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "echo 'JAVA_VERSION=\"25.0.99\"' >jdk/release",
                "truncate -s 1M \"$lib\"/*.aot",
                "dd if=/dev/zero of=\"$(echo \"$lib\"/*.aot)\" bs=1M seek=1 count=4 conv=notrunc"
            })
    void isReplacedIfJavaIsUpdatedOrItIsDamaged(String change) {
        assertThat(sh(change + "; rm training \"$lib\"/*.started; pagetwin check"))
                .contains("first")
                .doesNotContain(CACHED);
        sh("await_cache check");
        assertThat(root.resolve("training")).exists();
    }

    @Test
    void noClassOfAnotherJarRunsThoughItsSizeAndDateAreTheSame() {
        assertThat(sh("sed -i s/first/other/ Main.java; build; pagetwin check"))
                .startsWith("other")
                .doesNotContain(CACHED);
    }
}
