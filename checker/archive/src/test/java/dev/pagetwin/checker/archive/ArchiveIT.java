package dev.pagetwin.checker.archive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The first program in the release archive, and the files of the archive. */
class ArchiveIT {
    private static final List<String> LIBRARY_MODULES =
            List.of("spec", "impl", "common", "memory", "model", "design", "jqwik");
    private static final String VERSION = Installation.VERSION;
    private static final Path CHECKOUT = Path.of(System.getProperty("pagetwin.root"));
    private static final Pattern LINK = Pattern.compile("]\\(([^):#]+)[)#]");

    @TempDir
    private static Path root;

    private static Installation archive;
    private static Path installed;

    @BeforeAll
    static void unpack() {
        archive = new Installation(root);
        installed = archive.directory();
    }

    private static String sh(int expectedCode, String script) {
        return archive.sh(expectedCode, script);
    }

    @Test
    void hasOneVersion() {
        assertThat(sh(0, "pagetwin --version")).startsWith("pagetwin " + VERSION + ",");
        assertThat(installed.resolve("checker/example/pom.xml"))
                .content()
                .contains("<pagetwin.version>" + VERSION + "<");
        assertThat(installed.resolve("checker/docs/CHANGELOG.md")).content().contains("## " + VERSION);
    }

    /** .ci/examples builds the example project from this repository. */
    @Test
    void hasAMavenRepository() {
        for (String parent : List.of("pagetwin", "pagetwin-checker")) {
            archive.assertPublished(parent, ".pom");
        }
        for (String module : LIBRARY_MODULES) {
            archive.assertPublished("pagetwin-" + module, ".pom", ".jar", "-sources.jar");
        }
    }

    @Test
    void theLibraryHasModuleNamesAndOneJavadocOfItsSupportedTypes() throws IOException {
        String stem = "repository/dev/pagetwin/pagetwin-%1$s/%2$s/pagetwin-%1$s-%2$s";
        for (String module : LIBRARY_MODULES) {
            Path jar = installed.resolve(stem.formatted(module, VERSION) + ".jar");
            assertThat(ModuleFinder.of(jar).findAll())
                    .singleElement()
                    .matches(found -> found.descriptor().name().matches("dev\\.pagetwin\\.(checker\\.)?" + module));
        }
        Path javadoc = installed.resolve(stem.formatted("jqwik", VERSION) + "-javadoc.jar");
        try (FileSystem pages = FileSystems.newFileSystem(javadoc)) {
            assertThat(pages.getPath("allclasses-index.html"))
                    .content()
                    .contains("LockstepChains", "ArchHooks", "Machine")
                    .doesNotContain("CounterexampleHook", "RandomCheck");
            assertThat(pages.getPath("dev/pagetwin/checker/model/twin/Twin.html"))
                    .content()
                    .contains("implMachine")
                    .doesNotContain("implementation()");
        }
    }

    @Test
    void theReplayCommandOfAFailureRunsAsPastedInAnotherDirectory() {
        String design = "--design example.ByAddress --classpath 'my classes'";
        String failure = sh(
                1,
                "mkdir -p loop && cd loop && \"$JAVA_HOME/bin/javac\" -cp \"$INSTALLED/lib/pagetwin.jar\" -d 'my classes'"
                        + " \"$INSTALLED/checker/example/src/main/java/example/ByAddress.java\" && pagetwin check "
                        + design);
        String command = failure.split("to replay: ")[1].lines().findFirst().orElseThrow();
        assertThat(sh(1, "cd / && " + command)).contains("leaked tag storage", "last write of the leaked saved[");
    }

    @Test
    void theReplayCommandOfAPropertyRunsAsPastedIfTheDesignUsesALibrary() throws Exception {
        Path classes = Files.createDirectory(root.resolve("property's classes"));
        String design = CompiledDesigns.example("ByAddress")
                .replaceFirst("class ByAddress[^{]*\\{", "$0 { new library.Needed(); }");
        String property =
                Files.readString(installed.resolve("checker/example/src/test/java/example/ByAddressPropertyTest.java"));
        CompiledDesigns.compile(
                classes,
                Map.of(
                        "ByAddress",
                        design,
                        "ByAddressPropertyTest",
                        property,
                        "Needed",
                        "package library; public class Needed {}"));
        Path library = CompiledDesigns.moveToJar(classes, "library", root.resolve("a library.jar"));
        URL[] classpath = {classes.toUri().toURL(), library.toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(classpath, getClass().getClassLoader())) {
            String failure = Jqwik.run(
                            loader.loadClass("example.ByAddressPropertyTest"), "followsTheSpecification", classes)
                    .message();
            // The line names the launcher of the checkout, which would build.
            String command = failure.split("to replay: ")[1]
                    .lines()
                    .findFirst()
                    .orElseThrow()
                    .replaceFirst(".*? replay ", "pagetwin replay ");
            assertThat(sh(1, "cd / && " + command)).contains("leaked tag storage", "last write of the leaked saved[");
        }
    }

    @Test
    void eachJarHasTheLicence() throws IOException {
        List<String> jars = new ArrayList<>(List.of("lib/pagetwin.jar"));
        for (String module : LIBRARY_MODULES) {
            String stem = "repository/dev/pagetwin/pagetwin-%1$s/%2$s/pagetwin-%1$s-%2$s".formatted(module, VERSION);
            jars.addAll(List.of(stem + ".jar", stem + "-sources.jar"));
        }
        for (String jar : jars) {
            try (FileSystem contents = FileSystems.newFileSystem(installed.resolve(jar))) {
                Path licence = contents.getPath("META-INF/LICENSE");
                assertThat(licence).as(jar).hasSameTextualContentAs(installed.resolve("LICENSE"));
            }
        }
    }

    @Test
    void findsItsCounterexamples() {
        assertThat(sh(0, "pagetwin replay unuse-forgets-restore --quiet"))
                .isEqualTo("PASS: 1 seeded (deliberately planted) bug reproduced\n");
    }

    @Test
    void hasTheBrowsableSpecification() {
        assertThat(installed.resolve("spec/index.html")).content().contains("arrows/pte_swap-pte_present.html");
        assertThat(installed.resolve("spec/arrows/pte_swap-pte_present.html"))
                .content()
                .contains("unuse_pte");
        assertThat(installed.resolve("spec/assets/mermaid.min.js")).isNotEmptyFile();
        assertThat(sh(ExitCode.BAD_INPUT, "pagetwin spec --update 2>&1")).contains("of a checkout");
    }

    @Test
    void refusesAnOldJava() {
        assertThat(sh(ExitCode.INTERNAL, """
                install -D /bin/false old/bin/java; echo 'JAVA_VERSION="24.0.2"' >old/release
                JAVA_HOME=old pagetwin --version 2>&1
                """)).contains("Java 25 or later");
    }

    @Test
    void theJvmThatWaitsForADebuggerIsTheOneThatRuns() {
        String agent = "-agentlib:jdwp=transport=dt_socket,server=y,address=127.0.0.1:0";
        // The launcher keeps the output of its probe to itself, so only the real JVM can print this.
        String script = "PAGETWIN_JAVA_OPTS=" + agent + " pagetwin --version >listening &"
                + " for i in $(seq 300); do [ -s listening ] || sleep 0.2; done; kill -9 $!; cat listening";
        assertThat(sh(0, script)).contains("Listening for transport");
    }

    @Test
    void aJvmThatCannotStartIsNoFail() {
        assertThat(sh(ExitCode.INTERNAL, "JAVA_TOOL_OPTIONS=-XX:+UseG1GC pagetwin --version 2>&1"))
                .startsWith("pagetwin: Java does not start")
                .hasLineCount(1);
    }

    @Test
    void runsFromANonAsciiDirectoryInTheCLocale() {
        sh(
                0,
                "d=$(printf '\\303\\251'); trap 'rm -r $d' EXIT; cp -r \"$INSTALLED\" $d; LC_ALL=C $d/bin/pagetwin --version");
    }

    @Test
    void anErrorStopsGitBisect() {
        sh(ExitCode.BISECT_ABORT, "pagetwin replay --bisect typo.cex");
        sh(ExitCode.BISECT_ABORT, "JAVA_HOME=none pagetwin replay --bisect unuse-forgets-restore");
    }

    @Test
    void theFindingsCanRun() {
        assertThat(installed.resolve("checker/linux/findings/in-linux-6.1")).isExecutable();
    }

    @Test
    void hasLicencesAndCompletion() {
        assertThat(installed.resolve("NOTICE")).isNotEmptyFile();
        assertThat(sh(0, "pagetwin completion")).contains("mte-slab", "invariants");
        assertThat(installed.resolve("LICENSE")).hasSameBinaryContentAs(CHECKOUT.resolve("LICENSE"));
        assertThat(installed.resolve("THIRD-PARTY.txt")).content().contains("picocli");
        assertThat(installed.resolve("share/bash-completion/completions/pagetwin"))
                .hasContent(sh(0, "pagetwin completion"));
    }

    @Test
    @Needs("manpath")
    void manFindsThePagesThroughPath() {
        assertThat(installed.resolve("share/man/man1/pagetwin-check.1"))
                .content()
                .contains(".TH ", "\\-\\-design", ".SH \"EXAMPLES\"");
        assertThat(sh(0, "unset MANPATH; PATH=$INSTALLED/bin:$PATH manpath")).contains(installed + "/share/man");
    }

    @Test
    void hasEveryFileThatAPageLinksTo() throws IOException {
        List<Path> pages = Directories.filesBelow(installed).stream()
                .filter(file -> file.toString().endsWith(".md"))
                .toList();
        assertThat(pages).contains(installed.resolve("README.md"));
        for (Path page : pages) {
            for (Matcher link = LINK.matcher(Files.readString(page)); link.find(); ) {
                Path target = page.resolveSibling(link.group(1)).normalize();
                // Prose may name the second program, also where its directory has been deleted.
                if (Files.exists(CHECKOUT.resolve("checker/linux"))
                        || !target.startsWith(installed.resolve("checker/linux"))) {
                    assertThat(target).as("link in %s", page).exists();
                }
            }
        }
    }

    @Test
    void hasTheFilesThatTheExamplesName() {
        sh(0, "cd \"$INSTALLED\"; ls $(grep -ho ' checker/example/[^ :]*' README.md checker/docs/*.md)");
    }
}
