package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What the compiler cannot check of the workflow, the services and the manual's page on CI. */
class CiFilesTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));

    private static String read(String file) throws IOException {
        return Files.readString(ROOT.resolve(file));
    }

    private static List<String> groups(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    /** A fork's pull request can read the cache. Failures and what a search has learnt lie in the other directories. */
    @Test
    void theWorkflowCachesOnlyToolsSourcesAndObjects() throws IOException {
        assertThat(groups("(?m)^ +(?:path: )?~/.cache(.*)", read(".github/workflows/ci.yml")))
                .isNotEmpty()
                .allMatch(path ->
                        path.matches("/pagetwin/kernel/(qemu|cross|bubblewrap|sources|ci-tree|builds/workspaces)"));
    }

    /** In a container, the home directory of Java is not that of the cache action. */
    @Test
    void mavenUsesTheRepositoryThatIsCached() throws IOException {
        assertThat(read(".github/actions/java/action.yml")).contains("~/.m2/repository");
        assertThat(List.of(read(".ci/run"), read(".ci/nightly")))
                .allMatch(script -> script.contains("-Duser.home=$HOME"));
    }

    /** Also in a module that only a profile builds, or that lies below another. */
    @Test
    void eachServiceOfOursNamesClassesThatExist() throws IOException {
        List<Path> services = Directories.subdirectories(ROOT.resolve("checker")).stream()
                .flatMap(module -> Stream.concat(Stream.of(module), Directories.subdirectories(module).stream()))
                .map(module -> module.resolve("src/main/resources/META-INF/services"))
                .filter(Files::isDirectory)
                .flatMap(directory -> Directories.filesBelow(directory).stream())
                .toList();
        assertThat(services).isNotEmpty();
        for (Path service : services) {
            assertThatCode(() -> Class.forName(Directories.name(service))).doesNotThrowAnyException();
            for (String provider : Files.readAllLines(service)) {
                Path sources = service.getParent().resolve("../../../java");
                assertThat(sources.resolve(provider.replace('.', '/') + ".java"))
                        .exists();
            }
        }
    }

    @Test
    void theManualNamesTheVersionOfSpark() throws IOException {
        String version = groups("<spark.version>(.*)<", read("pom.xml")).get(0);
        assertThat(read("checker/docs/ci.md")).contains("Spark " + version);
    }
}
