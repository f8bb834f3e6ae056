package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class CatalogTest {
    @Test
    void listsEveryInvariantFromItsDeclarationAlone() {
        CliRun run = CliRun.of("list", "invariants");
        assertThat(run.code()).isZero();
        String text = run.words();
        for (Invariant invariant : Invariants.ALL) {
            assertThat(text)
                    .containsPattern(Pattern.quote(invariant.name() + " (invariant) " + invariant.sentence())
                            + " checked by [^;]+; (on kernels|not on kernels:) "
                            + Pattern.quote(invariant.onKernels().text()));
        }
    }
}
