package dev.pagetwin.checker;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.Architectures;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Arrows run one way: cli → search, shrink, cex, report → twin → spec, impl. Spec and impl share only ids. */
class ArchitectureTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));
    private static final String KERNEL_VIEW = "dev.pagetwin.impl.KernelView";
    private static final String ABSTRACTION = "dev.pagetwin.checker.twin.Abstraction";

    /**
     * A root package holds what all below it use (Geometry), and beside it the façade, which uses all below it. So that
     * this is no cycle, each façade counts as a slice of its own.
     */
    private static final Set<String> FACADES = Set.of("dev.pagetwin.impl.Kernel", KERNEL_VIEW);

    private static final JavaClasses HOUSE = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages("dev.pagetwin");

    @Test
    void theThreeModulesAreAllRead() {
        for (String module : new String[] {"spec", "impl", "checker"}) {
            assertThat(HOUSE).as(module).anyMatch(c -> c.getPackageName().startsWith("dev.pagetwin." + module));
        }
    }

    /** The order of checker/docs/internals.md. Maven already rules out cycles. */
    @Test
    void modulesDependOnlyOnThoseBelowThem() {
        var modules = Architectures.layeredArchitecture().consideringOnlyDependenciesInLayers();
        for (String module : new String[] {"core", "models", "wasm", "kernel", "report", "run", "linux", "cli"}) {
            modules = modules.layer(module).definedBy(inModule(module));
        }
        modules.whereLayer("core")
                .mayNotAccessAnyLayer()
                .whereLayer("models")
                .mayOnlyAccessLayers("core")
                .whereLayer("wasm")
                .mayOnlyAccessLayers("core", "models")
                .whereLayer("kernel")
                .mayOnlyAccessLayers("core", "models")
                .whereLayer("report")
                .mayOnlyAccessLayers("core", "models")
                .whereLayer("run")
                .mayOnlyAccessLayers("core", "models", "wasm", "kernel", "report")
                .whereLayer("linux")
                .mayOnlyAccessLayers("core", "models", "kernel", "report", "run")
                .whereLayer("cli")
                .mayOnlyAccessLayers("core", "models", "wasm", "kernel", "report", "run", "linux")
                .check(HOUSE);
    }

    /** Reads the sources, so that it also sees the modules and benchmarks that only a profile compiles. */
    @Test
    void noPackageIsSplitAcrossModules() throws IOException {
        Map<Path, Set<Path>> modules = new TreeMap<>();
        for (Path module : directories(List.of(ROOT, ROOT.resolve("checker")))) {
            for (Path sourceSet : directories(List.of(module.resolve("src")))) {
                if (!sourceSet.endsWith("test")) {
                    packagesIn(sourceSet)
                            .forEach(name -> modules.computeIfAbsent(name, key -> new TreeSet<>())
                                    .add(module.getFileName()));
                }
            }
        }
        assertThat(modules).containsKey(Path.of("java/dev/pagetwin/checker/spark"));
        modules.values().removeIf(owners -> owners.size() == 1);
        assertThat(modules).isEmpty();
    }

    /** A module leaves its tests to this one, which finds only those of its dependencies. */
    @Test
    void theTestsOfEveryModuleRunHere() throws IOException {
        List<Path> modules = directories(List.of(ROOT, ROOT.resolve("checker"))).stream()
                .filter(module -> Files.isDirectory(module.resolve("src/test/java")))
                .filter(module -> !module.endsWith("spark") && !module.endsWith("example"))
                .toList();
        assertThat(modules).contains(ROOT.resolve("spec"), ROOT.resolve("checker/cli"));
        for (Path module : modules) {
            Path sources = module.resolve("src/test/java");
            try (Stream<Path> files = Files.walk(sources)) {
                assertThat(files.map(file -> sources.relativize(file).toString()))
                        .filteredOn(name -> name.endsWith("Test.java"))
                        .as("checker/dev/pom.xml needs the test jar of %s", module)
                        .allMatch(name -> getClass().getResource("/" + name.replace(".java", ".class")) != null);
            }
        }
    }

    private static List<Path> directories(List<Path> parents) {
        return parents.stream()
                .map(parent -> parent.toFile().listFiles(File::isDirectory))
                .filter(Objects::nonNull)
                .flatMap(Stream::of)
                .map(File::toPath)
                .toList();
    }

    private static List<Path> packagesIn(Path sourceSet) throws IOException {
        try (Stream<Path> files = Files.walk(sourceSet)) {
            return files.filter(file -> file.toString().endsWith(".java"))
                    .map(file -> sourceSet.relativize(file.getParent()))
                    .toList();
        }
    }

    private static DescribedPredicate<JavaClass> inModule(String module) {
        Path sources = ROOT.resolve(Path.of("checker", module, "src/main/java"));
        return DescribedPredicate.describe(
                "in " + module,
                c -> c.getName().startsWith("dev.pagetwin.checker.")
                        && sources.resolve(c.getName().split("[$]")[0].replace('.', '/') + ".java")
                                .toFile()
                                .exists());
    }

    @Test
    void specDependsOnNothingButJava() {
        classes()
                .that()
                .resideInAPackage("dev.pagetwin.spec..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage("dev.pagetwin.spec..", "java..", "org.checkerframework..")
                .check(HOUSE);
    }

    @Test
    void implDependsOnlyOnIdsAndPrimitiveCollections() {
        classes()
                .that()
                .resideInAPackage("dev.pagetwin.impl..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.pagetwin.impl..",
                        "dev.pagetwin.spec.id",
                        "org.eclipse.collections..",
                        "org.checkerframework..",
                        "java..")
                .check(HOUSE);
    }

    @Test
    void packagesAreFreeOfCycles() {
        slices().assignedFrom(new PackagesAndFacades())
                .should()
                .beFreeOfCycles()
                .check(HOUSE);
    }

    @Test
    void onlyTheAbstractionReadsTheStateOfTheImplementation() {
        noClasses()
                .that(resideInAPackage("dev.pagetwin.checker..").and(DescribedPredicate.not(within(ABSTRACTION))))
                .should()
                .dependOnClassesThat(within(KERNEL_VIEW))
                .check(HOUSE);
    }

    @Test
    void theEngineKnowsNothingOfPages() {
        classes()
                .that()
                .resideInAPackage("dev.pagetwin.checker.engine..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.pagetwin.checker.engine..",
                        "dev.pagetwin.checker.checkpoint",
                        "dev.pagetwin.checker.stop",
                        "java..",
                        "org.checkerframework..")
                .check(HOUSE);
    }

    @Test
    void theTwinKnowsNothingAboveIt() {
        noClasses()
                .that()
                .resideInAPackage("dev.pagetwin.checker.twin..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "dev.pagetwin.checker.cli..",
                        "dev.pagetwin.checker.search..",
                        "dev.pagetwin.checker.shrink..",
                        "dev.pagetwin.checker.cex..",
                        "dev.pagetwin.checker.report..")
                .allowEmptyShould(true)
                .check(HOUSE);
    }

    @Test
    void onlyTheCommandLineKnowsTheCommandLine() {
        noClasses()
                .that()
                .resideInAnyPackage(
                        "dev.pagetwin.checker.search..",
                        "dev.pagetwin.checker.shrink..",
                        "dev.pagetwin.checker.cex..",
                        "dev.pagetwin.checker.report..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("dev.pagetwin.checker.cli..")
                .allowEmptyShould(true)
                .check(HOUSE);
    }

    /** The class of that name, and the classes nested in it. */
    private static DescribedPredicate<JavaClass> within(String className) {
        return belongTo(
                DescribedPredicate.describe(className, c -> name(className).test(c)));
    }

    private static final class PackagesAndFacades implements SliceAssignment {
        @Override
        public SliceIdentifier getIdentifierOf(JavaClass c) {
            String outermost = c.getName().replaceFirst("\\$.*", "");
            if (FACADES.contains(outermost)) {
                return SliceIdentifier.of(outermost);
            }
            return c.getPackageName().startsWith("dev.pagetwin.")
                    ? SliceIdentifier.of(c.getPackageName())
                    : SliceIdentifier.ignore();
        }

        @Override
        public String getDescription() {
            return "packages, each façade apart,";
        }
    }
}
