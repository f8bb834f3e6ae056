package dev.pagetwin.checker.dev;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.cli.Ran;
import dev.pagetwin.checker.search.Assumptions;
import dev.pagetwin.checker.target.ExitCode;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** What pagetwin-dev blindspots says. */
class BlindSpotsCommandTest {
    private static final Object[] SMALL = {
        "blindspots", "--preset", "tiny-reuse", "--steps", 300, "--explore", "tiny-reuse", "--depth", 6
    };

    @Test
    void printsReachedAndPossibleCoverage() {
        Ran ran = Dev.run(SMALL);
        assertThat(ran.err()).isEmpty();
        assertThat(ran.code()).isEqualTo(ExitCode.PASS);
        assertThat(ran.out())
                .startsWith("random: 300 steps in 1 preset, seed 0")
                .contains("operation × reason of rejection", "Reached by the exhaustive search, never at random")
                .contains(Assumptions.ALL.get(0).what().substring(0, 40));
        assertThat(ran.words()).contains(" PASS: ").endsWith("coverage targets not checked");
    }

    @Test
    void theDocumentHasEveryCountAndIsTheSameTwice() {
        Object[] args = Arrays.copyOf(SMALL, SMALL.length + 1);
        args[SMALL.length] = "--json";
        Ran ran = Dev.run(args);
        assertThat(Dev.run(args).out()).isEqualTo(ran.out());
        JsonObject json = JsonParser.parseString(ran.out()).getAsJsonObject();
        assertThat(json.get("verdict").getAsString()).isEqualTo("pass");
        assertThat(json.getAsJsonArray("groups")).hasSize(3);
        JsonObject rejections = json.getAsJsonArray("groups").get(0).getAsJsonObject();
        assertThat(rejections.getAsJsonArray("counts"))
                .hasSize(rejections.get("random").getAsInt());
        assertThat(json.getAsJsonArray("assumptions")).hasSize(Assumptions.ALL.size());
    }

    @Test
    void aPresetThatIsUnknownIsNamed() {
        Ran ran = Dev.run("blindspots", "--explore", "nonsense", "--steps", 10);
        assertThat(ran.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(ran.err()).contains("found 'nonsense', expected a preset");
    }
}
