package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.text.Phrases;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import net.jqwik.api.Disabled;
import org.junit.platform.commons.support.ReflectionSupport;

/** Finds the litmus tests of a project that none of its test classes runs. */
final class UnrunLitmusTests {
    /** The names of the classes that Surefire runs by default. Gradle runs a class of any name. */
    private static final Pattern RUN_BY_MAVEN = Pattern.compile("Test.*|.*(Test|Tests|TestCase)");

    private UnrunLitmusTests() {}

    /**
     * Requires that a test class runs each litmus test below a directory, which need not exist.
     *
     * @param sibling a test class of the project. The others are in the same directory or jar
     * @throws AssertionError with the contract to add
     */
    static void requireNone(Path directory, Class<?> sibling) {
        List<Path> unrun = new ArrayList<>(Files.isDirectory(directory) ? Directories.files(directory) : List.of());
        unrun.removeIf(file -> !file.toString().endsWith(".litmus"));
        if (unrun.isEmpty()) {
            return;
        }
        for (RunsLitmusTests contract : contractsBeside(sibling)) {
            unrun.removeIf(contract::runs);
        }
        if (!unrun.isEmpty()) {
            throw new AssertionError("no test runs "
                    + Phrases.first(
                            2, unrun.stream().map(Path::toString).sorted().toList())
                    + "; add a class whose name ends in Test, and that extends dev.pagetwin.checker.linux.jqwik.LitmusContract, "
                    + "from the artifact dev.pagetwin:pagetwin-linux-jqwik");
        }
    }

    private static List<RunsLitmusTests> contractsBeside(Class<?> sibling) {
        List<RunsLitmusTests> contracts = new ArrayList<>();
        for (Class<?> type : ReflectionSupport.findAllClassesInClasspathRoot(
                rootOf(sibling), UnrunLitmusTests::isContract, name -> true)) {
            contracts.add(ReflectionSupport.newInstance(type.asSubclass(RunsLitmusTests.class)));
        }
        return contracts;
    }

    /** A build runs only top-level classes by default, and jqwik leaves out a disabled one. */
    private static boolean isContract(Class<?> type) {
        return RunsLitmusTests.class.isAssignableFrom(type)
                && !Modifier.isAbstract(type.getModifiers())
                && type.getEnclosingClass() == null
                && (FailureReport.IN_GRADLE
                        || RUN_BY_MAVEN.matcher(type.getSimpleName()).matches())
                && !type.isAnnotationPresent(Disabled.class);
    }

    private static URI rootOf(Class<?> type) {
        CodeSource source = type.getProtectionDomain().getCodeSource();
        URL location = source == null ? null : source.getLocation();
        if (location == null) {
            throw new IllegalStateException("cannot tell where the test class " + type.getName() + " lies");
        }
        try {
            return location.toURI();
        } catch (URISyntaxException e) {
            throw new IllegalStateException("cannot read the test classes in " + location, e);
        }
    }
}
