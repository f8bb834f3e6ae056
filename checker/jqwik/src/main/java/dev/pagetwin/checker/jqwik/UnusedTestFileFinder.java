package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import net.jqwik.api.Disabled;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Finds the {@code .cex}, {@code .steps} and {@code .litmus} files of a user's project that no contract runs, for
 * example because they are in the wrong directory or have a mistyped suffix.
 */
final class UnusedTestFileFinder {
    /** The names of the classes that Surefire runs by default. Gradle runs a class of any name. */
    private static final Pattern RUN_BY_MAVEN = Pattern.compile("Test.*|.*(Test|Tests|TestCase)");

    /** The property of {@code mvn -Dtest=...}. */
    private static final String MAVEN_FILTER = "test";

    private record ContractDirectory(Path path, List<String> suffixes) {
        boolean runs(Path file) {
            return absolute(file).startsWith(absolute(path)) && CexFiles.hasSuffix(file, suffixes);
        }
    }

    private UnusedTestFileFinder() {}

    /**
     * @param test a test class of the project. The other test classes are in the same directory or jar
     * @param ranHere the test instances that have run in this JVM
     */
    static List<String> findProblems(Path project, Class<?> test, Collection<Object> ranHere) {
        List<@Nullable Object> contracts = new ArrayList<>(ranHere);
        List<Class<?>> otherContractClasses = ReflectionSupport.findAllClassesInClasspathRoot(
                rootOf(test), type -> TestMethods.isContract(type) && mayRunElsewhere(type), _ -> true);
        for (Class<?> type : otherContractClasses) {
            contracts.add(ReflectionSupport.newInstance(type));
        }
        return findUnrunFiles(directoriesOf(contracts, project), project);
    }

    private static List<ContractDirectory> directoriesOf(List<@Nullable Object> contracts, Path project) {
        List<ContractDirectory> directories = new ArrayList<>();
        for (Object contract : contracts) {
            if (contract instanceof LockstepContract lockstep) {
                directories.add(
                        new ContractDirectory(project.resolve(lockstep.counterexamples()), LockstepContract.SUFFIXES));
            }
            if (contract instanceof RunsLitmusTests litmus) {
                directories.add(new ContractDirectory(project.resolve(litmus.directory()), CexFiles.LITMUS));
            }
        }
        return directories;
    }

    /**
     * The candidates are the files below {@code src} that have one of pagetwin's suffixes, and all files in the default
     * directories and in the contracts' directories.
     */
    private static List<String> findUnrunFiles(List<ContractDirectory> directories, Path project) {
        Set<Path> files = new TreeSet<>(filesBelow(project.resolve("src")));
        files.removeIf(file -> !CexFiles.hasSuffix(file, List.of(".cex", ".steps", ".litmus")));
        files.addAll(filesBelow(project.resolve(LockstepContract.DEFAULT_COUNTEREXAMPLES)));
        files.addAll(filesBelow(project.resolve(RunsLitmusTests.DEFAULT_DIRECTORY)));
        directories.forEach(directory -> files.addAll(filesBelow(directory.path())));

        Map<String, List<String>> unrunByAdvice = new TreeMap<>();
        for (Path file : files) {
            if (!isNote(file) && directories.stream().noneMatch(directory -> directory.runs(file))) {
                unrunByAdvice
                        .computeIfAbsent(advice(file), _ -> new ArrayList<>())
                        .add(file.toString());
            }
        }
        List<String> problems = new ArrayList<>();
        unrunByAdvice.forEach(
                (advice, unrun) -> problems.add("no test runs " + Phrases.first(2, unrun) + "; " + advice));
        return problems;
    }

    private static String advice(Path file) {
        if (CexFiles.hasSuffix(file, LockstepContract.SUFFIXES)) {
            return "such a file needs a class whose name ends in Test and that extends LockstepContract, "
                    + "and belongs in its counterexamples(), by default " + LockstepContract.DEFAULT_COUNTEREXAMPLES;
        }
        if (CexFiles.hasSuffix(file, CexFiles.LITMUS)) {
            return "such a file needs a class whose name ends in Test and "
                    + "that extends dev.pagetwin.checker.linux.jqwik.LitmusContract, "
                    + "from the artifact dev.pagetwin:pagetwin-linux-jqwik, and belongs in its litmusTests(), by default "
                    + RunsLitmusTests.DEFAULT_DIRECTORY;
        }
        return "end a test's name in .cex, .steps or .litmus, and a note's in .md";
    }

    /** A README, the HTML report of a counterexample, or a hidden file such as .gitkeep. Never a test. */
    private static boolean isNote(Path file) {
        String name = String.valueOf(file.getFileName());
        return (name.startsWith(".") || CexFiles.hasSuffix(file, List.of(".md", ".html"))) && !CexFiles.isTest(file);
    }

    private static List<Path> filesBelow(Path directory) {
        return Files.isDirectory(directory) ? CexFiles.walk(directory) : List.of();
    }

    private static Path absolute(Path path) {
        return path.toAbsolutePath().normalize();
    }

    /**
     * Whether a contract class counts as run, although it has not run in this JVM. The build may run it in another JVM,
     * or the user may have left it out with {@code mvn -Dtest=...}. Nested, abstract and disabled classes never count,
     * since a default build does not run them.
     */
    static boolean mayRunElsewhere(Class<?> type) {
        boolean hasUsualName = FailureReport.IN_GRADLE
                || RUN_BY_MAVEN.matcher(type.getSimpleName()).matches();
        boolean userChoseTests = System.getProperty(MAVEN_FILTER) != null;
        return type.getEnclosingClass() == null
                && !Modifier.isAbstract(type.getModifiers())
                && (hasUsualName || userChoseTests)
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
