package dev.pagetwin.checker.model.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class FailureAdviceTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));

    @Test
    void bothFilesOfEachOperationExist() {
        for (OpKind kind : Ops.KINDS) {
            assertThat(ROOT.resolve(FailureAdvice.implementationOf(kind.type())))
                    .isRegularFile();
            assertThat(ROOT.resolve(FailureAdvice.ruleOf(kind.type()))).isRegularFile();
        }
    }

    @Test
    void aFailureOfTheImplementationNamesItsSourceAndThisLauncher() throws Exception {
        Path file = Counterexamples.directory().resolve("fixed/large-swap-in-drops-tags.cex");
        Counterexample cex = Counterexamples.load(file);
        Design design = Designs.named(cex.design());
        assertThat(String.join("\n", FailureAdvice.lines(cex, RecordedRun.of(cex, design), design, file)))
                .contains(
                        "to open: impl/src/main/java/dev/pagetwin/impl/path/LargeSwapIn.java, which runs step 8",
                        ROOT.resolve("checker/pagetwin")
                                .toAbsolutePath()
                                .normalize()
                                .toString(),
                        "copy it to counterexamples/fixed");
    }
}
