package dev.pagetwin.checker.model.bug;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Replay;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Each seeded bug has exactly one counterexample, which is canonical, minimal and still reproduces. */
class CommittedCounterexamplesTest {
    @Test
    void everyBugHasAFileAndEveryFileABug() throws IOException {
        Path directory = Counterexamples.directory();
        try (Stream<Path> tree = Files.walk(directory)) {
            Stream<Path> files = tree.filter(file -> file.toString().endsWith(Counterexamples.EXTENSION))
                    // KernelCexTest checks these.
                    .filter(file -> !file.startsWith(directory.resolve("syscalls")))
                    // ReferenceSearchTest replays these.
                    .filter(file -> !file.startsWith(directory.resolve("fixed")));
            assertThat(files)
                    .containsExactlyInAnyOrderElementsOf(
                            SeededBugs.ALL.stream().map(SeededBug::file).toList());
        }
    }

    @TestFactory
    @Tag("slow")
    Stream<DynamicTest> everyFileIsCanonicalAndReproduces() {
        return SeededBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.id(), () -> {
                    CexFile file = Counterexamples.read(bug.file());
                    Counterexample cex = file.counterexample();
                    FailureIdentity keep = new FailureIdentity(cex.divergence().failure(), bug.propertiesToBreak());
                    assertThat(bug.file()).hasFileName(cex.id() + Counterexamples.EXTENSION);
                    assertThat(file.text()).isEqualTo(Counterexamples.print(cex));
                    assertThat(new Replay(Run::of).findings(cex, bug.design(), Designs.reference(), keep))
                            .isEmpty();
                }));
    }

    @TestFactory
    Stream<DynamicTest> everyFileMatchesTheCatalogue() {
        return SeededBugs.ALL.stream()
                .map(bug -> DynamicTest.dynamicTest(bug.id(), () -> {
                    Counterexample cex = Counterexamples.read(bug.file()).counterexample();
                    assertThat(cex.bug()).isEqualTo(bug.id());
                    assertThat(Presets.named(cex.preset())).isNotNull();
                    assertThat(cex.compare()).isEqualTo(bug.compare());
                    assertThat(bug.isShownBy(cex.divergence())).isTrue();
                    assertThat(cex.why()).doesNotContain("Not explained");
                }));
    }
}
