package dev.pagetwin.checker.cli.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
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
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules that hold for each program, with all classes that it stands on. */
@Tag("slow")
public abstract class ArchitectureRules {
    protected static final Path CHECKER = Path.of(System.getProperty("pagetwin.root"), "checker");

    /** The modules of the first program, below {@link #CHECKER}. */
    protected static final List<String> MODULES =
            List.of("common", "memory", "model", "design", "jqwik", "reviews", "cli", "spark", "bench");

    private static final String KERNEL_VIEW = "dev.pagetwin.impl.KernelView";

    /** The abstraction function, and its parts for address spaces, swap, pages, raw PTEs and counters. */
    private static final String ABSTRACTION = "dev[.]pagetwin[.]checker[.]model[.]twin[.]state[.]"
            + "((Mm|Swap|Page|Pte|Counter|HiddenState|Manager)?Abstraction|(Contpte|TagRestore)Tolerance)";

    private static final String CONTPTE_ABSTRACTION = "dev.pagetwin.checker.model.explore.core.ContpteTranslator";

    /**
     * A root package holds the types that all its subpackages use (Geometry), and beside it the façade, which uses all
     * below it. So that this is no cycle, each façade counts as a slice of its own.
     */
    private static final Set<String> FACADES = Set.of("dev.pagetwin.impl.Kernel", KERNEL_VIEW);

    protected static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages("dev.pagetwin");

    /** The only classes that may give verdicts. */
    protected abstract List<Class<?>> verdictTables();

    /** The packages that take steps for a user. */
    protected abstract List<String> frontEnds();

    /** The sources of some modules, tests included. Unlike classes they cover every profile. */
    protected static List<Path> sources(List<String> modules) throws IOException {
        List<Path> sources = new ArrayList<>();
        for (String module : modules) {
            try (Stream<Path> files = Files.walk(CHECKER.resolve(module).resolve("src"))) {
                files.map(CHECKER::relativize)
                        .filter(file -> file.toString().matches(".*/java/dev/.*/[A-Z]\\w*\\.java"))
                        .forEach(sources::add);
            }
        }
        return sources;
    }

    protected static void assertPackageRoot(String module, String root) throws IOException {
        assertThat(sources(List.of(module)))
                .isNotEmpty()
                .allSatisfy(file -> assertThat(file.toString())
                        .contains("/dev/pagetwin/checker/" + root + "/")
                        .doesNotContain("/target/", "/build/"));
    }

    @Test
    protected void packagesAreFreeOfCycles() {
        slices().assignedFrom(new PackagesAndFacades())
                .should()
                .beFreeOfCycles()
                .check(CLASSES);
    }

    /** The formats of reports, in {@code common}, only read verdicts. */
    @Test
    protected void onlyTheTablesGiveVerdicts() {
        noClasses()
                .that(resideInAPackage("dev.pagetwin.checker..")
                        .and(DescribedPredicate.not(resideInAPackage("dev.pagetwin.checker.common..")))
                        .and(DescribedPredicate.not(
                                belongToAnyOf(verdictTables().toArray(Class<?>[]::new)))))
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
    protected void frontEndsTakeStepsOnlyThroughTheRun() {
        noClasses()
                .that(resideInAnyPackage(frontEnds().toArray(String[]::new))
                        .and(DescribedPredicate.not(within(LiveRun.class.getName())))
                        .and(DescribedPredicate.not(within(Twin.class.getName()))))
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "it steps a twin",
                        access -> access.getTargetOwner().isEquivalentTo(Twin.class)
                                && access.getName().startsWith("step")))
                .check(CLASSES);
    }

    /**
     * The tie of contpte has an abstraction function of its own, since the full specification has no {@code PTE_CONT}.
     */
    @Test
    protected void onlyTheAbstractionReadsTheStateOfTheImplementation() {
        noClasses()
                .that(resideInAPackage("dev.pagetwin.checker..")
                        .and(DescribedPredicate.not(
                                belongTo(nameMatching(ABSTRACTION)).or(within(CONTPTE_ABSTRACTION)))))
                .should()
                .dependOnClassesThat(within(KERNEL_VIEW))
                .check(CLASSES);
    }

    protected static void assertLayered(String module, String... groupNames) {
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

    protected static void assertOrdered(List<String> groups) {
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
