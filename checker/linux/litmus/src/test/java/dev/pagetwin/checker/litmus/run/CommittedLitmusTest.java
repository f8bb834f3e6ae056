package dev.pagetwin.checker.litmus.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.plan.FolioSizes;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The committed litmus tests hold on Linux. So they must hold on the reference, in every run that it can make. */
class CommittedLitmusTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));

    private static final Map<String, String> LACKING = Map.of(
            "migrate.litmus",
            "vmsplice",
            "mremap.litmus",
            "below=1",
            "migration-entry-fork.litmus",
            "delay=200000",
            "migration-entry-mremap.litmus",
            "delay=200000",
            "migration-entry-zap.litmus",
            "delay=200000");

    private static Stream<Litmus> tests(boolean withThp) throws IOException {
        List<Litmus> tests = new ArrayList<>();
        try (Stream<Path> files = Files.walk(ROOT.resolve("checker/linux/counterexamples/litmus"))) {
            for (Path file : files.filter(path -> path.toString().endsWith(Litmus.EXTENSION))
                    .sorted()
                    .toList()) {
                tests.add(Litmus.parse(ROOT.relativize(file).toString(), Files.readString(file)));
            }
        }
        return tests.stream()
                .filter(test -> !test.hasWildcardLine()
                        && FolioSizes.of(test.cases().get(0).program().setup()).hasPmdSize() == withThp);
    }

    @Test
    @Tag("slow")
    void testsHoldOnTheReference() throws IOException {
        assertThat(tests(false)).hasSizeGreaterThan(35).allSatisfy(CommittedLitmusTest::check);
    }

    @Test
    @Tag("nightly")
    void testsOfThpsHoldOnTheReference() throws IOException {
        assertThat(tests(true)).isNotEmpty().allSatisfy(CommittedLitmusTest::check);
    }

    private static void check(Litmus test) {
        for (Litmus.Case testCase : test.cases()) {
            CaseResult result = new CaseRunner(Designs.reference(), Compare.STATE).run(test, testCase);
            if (result.skipReason() != null) {
                assertThat(result.skipReason())
                        .as(test.name())
                        .containsPattern(
                                test.name().contains("/shmem/")
                                        ? "large shmem folios|khugepaged"
                                        : LACKING.getOrDefault(test.fileName(), "nothing"));
                continue;
            }
            assertThat(result.failures()).as(test.name()).isEmpty();
            assertThat(result.incomplete()).as(test.name()).isNull();
            assertThat(testCase.facts().named())
                    .as(test.name())
                    .noneMatch(fact -> fact.isUnknownIn(result.outcomes().keySet()));
            assertThat(test.claims())
                    .as(test.name())
                    .allMatch(claim -> !claim.appliesTo(testCase)
                            || claim.holdsFor(testCase, result.outcomes().keySet()));
        }
    }
}
