package dev.pagetwin.checker.cli;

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
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.result.VerdictRow;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The dependencies between packages. Maven enforces those between modules. */
@Tag("slow")
class ArchitectureTest {
    private static final Path CHECKER = Path.of(System.getProperty("pagetwin.root"), "checker");
    private static final String KERNEL_VIEW = "dev.pagetwin.impl.KernelView";
    private static final String ABSTRACTION = "dev.pagetwin.checker.model.twin.Abstraction";

    /**
     * A root package holds the types that all its subpackages use (Geometry), and beside it the façade, which uses all
     * below it. So that this is no cycle, each façade counts as a slice of its own.
     */
    private static final Set<String> FACADES = Set.of("dev.pagetwin.impl.Kernel", KERNEL_VIEW);

    static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages("dev.pagetwin");

    @Test
    void importsSpecImplAndChecker() {
        for (String module : new String[] {"spec", "impl", "checker"}) {
            assertThat(CLASSES).as(module).anyMatch(c -> c.getPackageName().startsWith("dev.pagetwin." + module));
        }
    }

    /** The checker's sources, tests included, relative to its directory. Unlike classes they cover every profile. */
    private static List<Path> checkerSources() throws IOException {
        List<Path> sources = new ArrayList<>();
        for (String module :
                List.of("common", "litmus", "model", "jqwik", "csource", "linux", "reviews", "cli", "spark", "bench")) {
            try (Stream<Path> files = Files.walk(CHECKER.resolve(module).resolve("src"))) {
                files.map(CHECKER::relativize)
                        .filter(file -> file.toString().matches(".*/java/dev/.*/[A-Z]\\w*\\.java"))
                        .forEach(sources::add);
            }
        }
        return sources;
    }

    @Test
    void eachModuleHasOnePackageRootWithItsName() throws IOException {
        assertThat(checkerSources())
                .isNotEmpty()
                .allSatisfy(file -> assertThat(file.toString())
                        .contains("/dev/pagetwin/checker/" + file.getName(0) + "/")
                        .doesNotContain("/target/", "/build/"));
    }

    @Test
    void noTwoClassesOfTheCheckerShareAName() throws IOException {
        assertThat(checkerSources()).extracting(Path::getFileName).doesNotHaveDuplicates();
    }

    @Test
    void specDependsOnNothingButJava() {
        classes()
                .that()
                .resideInAPackage("dev.pagetwin.spec..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage("dev.pagetwin.spec..", "java..", "org.apiguardian..", "org.checkerframework..")
                .check(CLASSES);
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
                        "org.apiguardian..",
                        "org.checkerframework..",
                        "java..")
                .check(CLASSES);
    }

    @Test
    void packagesAreFreeOfCycles() {
        slices().assignedFrom(new PackagesAndFacades())
                .should()
                .beFreeOfCycles()
                .check(CLASSES);
    }

    @Test
    void eachChapterUsesOnlyEarlierChapters() {
        List<String> packages = new ArrayList<>(List.of("shared"));
        packages.addAll(Ops.CHAPTERS);
        packages.addAll(List.of("compound", "catalog"));
        assertOrdered(
                packages.stream().map(name -> "dev.pagetwin.spec.op." + name).toList());
        assertThat(Ops.KINDS).extracting(OpKind::chapter).hasSameElementsAs(Ops.CHAPTERS);
    }

    /** A nested type is named with its outer one, as in {@code Cow.Copy}. */
    @Test
    void noTwoTypesOfTheSpecificationShareAName() {
        assertThat(CLASSES.that(resideInAPackage("dev.pagetwin.spec..")))
                .map(type -> type.getName().substring(type.getPackageName().length() + 1))
                .filteredOn(name -> !name.equals("package-info"))
                .doesNotHaveDuplicates();
    }

    @Test
    void eachGroupOfTheModelUsesOnlyEarlierGroups() {
        assertLayered(
                "model", "twin", "design", "cex", "bug", "explore", "random", "script", "explain", "verdict", "report",
                "check");
    }

    @Test
    void eachGroupOfTheKernelCheckerUsesOnlyEarlierGroups() {
        assertLayered("linux", "guest", "series", "oracle", "search", "triage", "verdict", "report", "run");
    }

    private static void assertLayered(String module, String... groupNames) {
        String root = "dev.pagetwin.checker." + module;
        List<String> groups =
                Stream.of(groupNames).map(group -> root + "." + group + "..").toList();
        classes()
                .that()
                .resideInAPackage(root + "..")
                .should()
                .resideInAnyPackage(groups.toArray(String[]::new))
                .check(CLASSES);
        assertOrdered(groups);
    }

    private static void assertOrdered(List<String> groups) {
        for (int later = 1; later < groups.size(); later++) {
            noClasses()
                    .that()
                    .resideInAnyPackage(groups.subList(0, later).toArray(String[]::new))
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage(groups.get(later))
                    .check(CLASSES);
        }
    }

    /** The formats of reports, in {@code common}, only read verdicts. */
    @Test
    void onlyTheTwoTablesGiveVerdicts() {
        noClasses()
                .that(resideInAPackage("dev.pagetwin.checker..")
                        .and(DescribedPredicate.not(resideInAPackage("dev.pagetwin.checker.common..")))
                        .and(DescribedPredicate.not(within(VerdictTable.class.getName())))
                        .and(DescribedPredicate.not(within(ModelVerdicts.class.getName()))))
                .should()
                .accessField(Verdict.class, "FAIL")
                .orShould()
                .accessField(Verdict.class, "INCONCLUSIVE")
                .orShould()
                .callMethod(TestResult.class, "of", String.class, Verdict.class, String.class)
                .orShould()
                .callMethod(TestResult.class, "asKnown")
                .orShould()
                .dependOnClassesThat(within(VerdictRow.class.getName()))
                .orShould()
                .callConstructorWhere(DescribedPredicate.describe(
                        "it makes a TestResult", call -> call.getTargetOwner().isEquivalentTo(TestResult.class)))
                .check(CLASSES);
    }

    @Test
    void frontEndsTakeStepsOnlyThroughTheRun() {
        noClasses()
                .that(resideInAPackage("dev.pagetwin.checker.model..")
                        .or(resideInAPackage("dev.pagetwin.checker.cli.."))
                        .and(DescribedPredicate.not(within(LiveRun.class.getName())))
                        .and(DescribedPredicate.not(within(Twin.class.getName()))))
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "it steps a twin",
                        access -> access.getTargetOwner().isEquivalentTo(Twin.class)
                                && access.getName().startsWith("step")))
                .check(CLASSES);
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

    @Test
    void onlyTheAbstractionReadsTheStateOfTheImplementation() {
        noClasses()
                .that(resideInAPackage("dev.pagetwin.checker..").and(DescribedPredicate.not(within(ABSTRACTION))))
                .should()
                .dependOnClassesThat(within(KERNEL_VIEW))
                .check(CLASSES);
    }

    @Test
    void engineDoesNotDependOnTheMemoryModel() {
        classes()
                .that()
                .resideInAPackage("dev.pagetwin.checker.model.explore.engine..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.pagetwin.checker.model.explore.engine..",
                        "dev.pagetwin.checker.common.stop",
                        "java..",
                        "org.checkerframework..")
                .check(CLASSES);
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
