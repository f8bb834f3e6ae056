package dev.pagetwin.checker.linux.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.architecture.ArchitectureRules;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.jqwik.LitmusContract;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.verdict.LitmusVerdicts;
import dev.pagetwin.checker.memory.runner.RunnerVerdicts;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The dependencies between the packages of the second program, and that the first does not know it. */
class LinuxArchitectureTest extends ArchitectureRules {
    /** The root package of each module, below {@code dev/pagetwin/checker}. */
    private static final Map<String, String> PACKAGE_ROOTS = Map.of(
            "linux/common", "linux/common",
            "linux/litmus", "litmus",
            "linux/csource", "csource",
            "linux/qemu", "linux",
            "linux/jqwik", "linux/jqwik",
            "linux/cli", "linux/cli");

    private static final Pattern SECOND_PROGRAM = Pattern.compile("pagetwin[./]checker[./](linux|litmus|csource)\\b");

    /** The error of a LockstepContract names the contract to add. That is prose, and no dependency. */
    private static final String ADVICE = "that extends " + LitmusContract.class.getName();

    @Override
    protected List<Class<?>> verdictTables() {
        return List.of(ModelVerdicts.class, RunnerVerdicts.class, LitmusVerdicts.class, VerdictTable.class);
    }

    @Override
    protected List<String> frontEnds() {
        return List.of("dev.pagetwin.checker.litmus..", "dev.pagetwin.checker.linux.cli..");
    }

    @Test
    void eachModuleHasOnePackageRoot() throws IOException {
        for (Map.Entry<String, String> module : PACKAGE_ROOTS.entrySet()) {
            assertPackageRoot(module.getKey(), module.getValue());
        }
    }

    /** Commands of the same name have classes of the same name. */
    @Test
    void noTwoClassesOfTheProgramsShareANameButTheirCommands() throws IOException {
        List<Path> ofSecond = sources(List.copyOf(PACKAGE_ROOTS.keySet()));
        assertThat(ofSecond).extracting(Path::getFileName).doesNotHaveDuplicates();
        assertThat(ofSecond)
                .filteredOn(file -> !file.toString().matches("linux/cli/src/main/.*Command\\.java"))
                .extracting(Path::getFileName)
                .doesNotContainAnyElementsOf(
                        sources(MODULES).stream().map(Path::getFileName).toList());
    }

    @Test
    void noJavaSourceOutsideItsDirectoryNamesTheSecondProgram() throws IOException {
        List<Path> outside = new ArrayList<>();
        for (Path top : List.of(CHECKER.resolveSibling("spec"), CHECKER.resolveSibling("impl"), CHECKER)) {
            try (Stream<Path> files = Files.walk(top)) {
                files.filter(file -> file.toString().endsWith(".java") && !file.startsWith(CHECKER.resolve("linux")))
                        .forEach(outside::add);
            }
        }

        assertThat(outside)
                .map(file -> file.getFileName().toString())
                .contains("Main.java", "CliRun.java", "SparkCluster.java");
        for (Path file : outside) {
            String source = Files.readString(file).replace(ADVICE, "");
            assertThat(SECOND_PROGRAM.matcher(source).results().map(MatchResult::group))
                    .as("%s", file)
                    .isEmpty();
        }
    }

    @Test
    void litmusTestsStandOnTheModelAndKernelsOnBoth() {
        assertOrdered(List.of(
                "dev.pagetwin.checker.model..",
                "dev.pagetwin.checker.litmus..",
                "dev.pagetwin.checker.linux.guest..",
                "dev.pagetwin.checker.linux.cli.."));
    }

    @Test
    void eachGroupOfLitmusTestsUsesOnlyEarlierGroups() {
        assertOrdered(Stream.of(
                        "litmus.syscall..",
                        "litmus",
                        "litmus.plan..",
                        "litmus.run..",
                        "litmus.verdict..",
                        "litmus.check..")
                .map("dev.pagetwin.checker."::concat)
                .toList());
    }

    @Test
    void eachGroupOfTheKernelCheckerUsesOnlyEarlierGroups() {
        assertLayered(
                "linux", "common", "guest", "series", "oracle", "search", "triage", "verdict", "report", "run", "jqwik",
                "cli");
    }

    @Test
    void reportsAndVerdictsRunNoKernel() {
        noClasses()
                .that()
                .resideInAnyPackage("..linux.verdict..", "..linux.report..")
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(Runner.class, Vm.class, KernelBuilder.class)
                .check(CLASSES);
    }
}
