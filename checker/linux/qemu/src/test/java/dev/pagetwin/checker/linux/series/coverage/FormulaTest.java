package dev.pagetwin.checker.linux.series.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.common.csyntax.IfSection;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FormulaTest {
    @ParameterizedTest
    @CsvSource({
        "ifdef CONFIG_ON, YES",
        "ifndef CONFIG_ON, NO",
        "ifdef MACRO, UNKNOWN",
        "if 0, NO",
        "if !0, YES",
        "if defined (CONFIG_OFF) || IS_ENABLED(CONFIG_ON), YES",
        "if defined(CONFIG_OFF) && (A || B), NO",
        "if !(defined(CONFIG_ON) || MACRO), NO",
        "if defined(CONFIG_ON) && CONFIG_LEVELS > 2, UNKNOWN",
        "if CONFIG_ON || A ? 0 : 1, UNKNOWN",
        "if IS_MODULE(CONFIG_ON), UNKNOWN"
    })
    void evaluatesADirective(String directive, Truth expected) {
        SourceFile file = SourceFile.of("a.c", "#" + directive + "\n#endif\n");
        List<String> condition = IfSection.in(file).get(0).arms().get(0).condition();
        assertThat(Formula.parse(condition, true).evaluate(Set.of("CONFIG_ON"))).isEqualTo(expected);
        assertThat(Formula.parse(condition, false).evaluate(Set.of("CONFIG_ON")))
                .isEqualTo(expected.not());
    }
}
