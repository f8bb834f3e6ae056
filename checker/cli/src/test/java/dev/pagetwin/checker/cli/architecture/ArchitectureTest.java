package dev.pagetwin.checker.cli.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.memory.runner.RunnerVerdicts;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The dependencies between the packages of the first program. Maven enforces those between modules. */
class ArchitectureTest extends ArchitectureRules {
    @Override
    protected List<Class<?>> verdictTables() {
        return List.of(ModelVerdicts.class, RunnerVerdicts.class);
    }

    @Override
    protected List<String> frontEnds() {
        return List.of("dev.pagetwin.checker.model..", "dev.pagetwin.checker.design..", "dev.pagetwin.checker.cli..");
    }

    @Test
    void eachModuleHasOnePackageRootWithItsName() throws IOException {
        for (String module : MODULES) {
            assertPackageRoot(module, module);
        }
    }

    @Test
    void noTwoClassesOfTheCheckerShareAName() throws IOException {
        assertThat(sources(MODULES)).extracting(Path::getFileName).doesNotHaveDuplicates();
    }

    @Test
    void importsSpecImplAndChecker() {
        for (String module : new String[] {"spec", "impl", "checker"}) {
            assertThat(CLASSES).as(module).anyMatch(c -> c.getPackageName().startsWith("dev.pagetwin." + module));
        }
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
    void implDependsOnlyOnIdsMemoryAndPrimitiveCollections() {
        classes()
                .that()
                .resideInAPackage("dev.pagetwin.impl..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.pagetwin.impl..",
                        "dev.pagetwin.spec.id",
                        "dev.pagetwin.spec.memory",
                        "org.eclipse.collections..",
                        "org.apiguardian..",
                        "org.checkerframework..",
                        "java..")
                .check(CLASSES);
    }

    @Test
    void implDoesNotUseTheSpecificationOfMemory() {
        noClasses()
                .that()
                .resideInAPackage("dev.pagetwin.impl..")
                .should()
                .dependOnClassesThat()
                .haveNameMatching(".*[.](MemorySpecification|LinuxOutcomes).*")
                .check(CLASSES);
    }

    /** So a command can run it as well as a test. */
    @Test
    void thePropertyOfMemoryNeedsOnlyItsSpecificationAndArbitraries() {
        classes()
                .that()
                .resideInAPackage("dev.pagetwin.checker.memory")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.pagetwin.checker.memory",
                        "dev.pagetwin.spec.id",
                        "dev.pagetwin.spec.memory",
                        "net.jqwik.api",
                        "net.jqwik.api.arbitraries",
                        "net.jqwik.api.sessions",
                        "org.checkerframework..",
                        "java..")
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

    @Test
    void eachOperationIsInTheSameChapterOfSpecAndImpl() {
        for (OpKind kind : Ops.KINDS) {
            String path = kind.type().getNestHost().getSimpleName();
            assertThat(CLASSES.that(resideInAPackage("dev.pagetwin.impl.path..")))
                    .as(path)
                    .filteredOn(type -> type.getSimpleName().equals(path))
                    .extracting(type -> type.getPackageName())
                    .containsExactly("dev.pagetwin.impl.path." + kind.chapter());
        }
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
                "model",
                "guard",
                "code",
                "twin",
                "coverage",
                "harm",
                "design",
                "cex",
                "bug",
                "explore",
                "random",
                "script",
                "explain",
                "manager",
                "verdict",
                "report",
                "check");
    }

    /** So {@code model} cannot ask whether a design is a user's: it does not know the class of such a design. */
    @Test
    void modelDoesNotKnowTheModuleThatLoadsAUsersClass() {
        assertOrdered(List.of("dev.pagetwin.checker.model..", "dev.pagetwin.checker.design.."));
    }

    @Test
    void modelNeitherCompilesNorLoadsNorInspectsClasses() {
        noClasses()
                .that()
                .resideInAPackage("dev.pagetwin.checker.model..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "javax.tools..", "org.objectweb.asm.tree..", "org.jacoco..", "com.esotericsoftware..")
                .orShould()
                .beAssignableTo(ClassLoader.class)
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
}
