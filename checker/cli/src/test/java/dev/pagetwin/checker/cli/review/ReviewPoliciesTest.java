package dev.pagetwin.checker.cli.review;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code pagetwin review tag-storage --policies}. */
@Tag("slow")
class ReviewPoliciesTest {
    private static CliRun runReview(String more) {
        return CliRun.of((Object[]) ("review tag-storage --policies --pages 32 --ratio 4 --ticks 5" + more).split(" "));
    }

    @Test
    void allPoliciesButNumaPass() {
        CliRun result = runReview("");
        assertThat(result.code()).as(result.err()).isEqualTo(ExitCode.PASS);
        assertThat(result.out())
                .contains(
                        "32 data pages, 8 pages of tag storage",
                        "numa: gives a tagged page frame ",
                        "cma-put-back",
                        "verified steps; failed: numa in services");
    }

    @Test
    void aLargeMachineHasTheRatioOfHardwareAndSaysWhatItChecked() {
        CliRun result = CliRun.of("review", "tag-storage", "--policies", "--pages", "1024");
        assertThat(result.code()).as(result.err()).isEqualTo(ExitCode.PASS);
        assertThat(result.out().replaceAll("\\s+", " "))
                .contains("32 pages of tag storage", "1,024 ticks", "by reading back", "no step was verified");
    }

    @Test
    void jsonHasEveryRow() {
        JsonObject json =
                JsonParser.parseString(runReview(" --json --seed 2").out()).getAsJsonObject();
        assertThat(json.get("verdict").getAsString()).isEqualTo("pass");
        assertThat(json.get("seed").getAsLong()).isEqualTo(2);
        assertThat(json.getAsJsonArray("rows")).hasSize(36);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "review tag-storage --policies --pages 20|review: --pages=20 is not 32 to 1048576",
                "review tag-storage --policies --block 9|review: --block=9 is not 1 to 4",
                "review tag-storage --ticks 5|--ticks: has no effect without --policies",
                "review adi --policies|--policies: is only for review tag-storage",
                "review tag-storage --policies --out x|--out: has no effect with --policies"
            })
    void reportsBadOptionsInOneLine(String args, String message) {
        CliRun result = CliRun.of((Object[]) args.split(" "));
        assertThat(result.err()).isEqualTo("pagetwin: " + message + System.lineSeparator());
        assertThat(result.out()).isEmpty();
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
    }
}
