package dev.pagetwin.checker.cli.review;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code pagetwin review} as it runs by default: minutes, most of them for the designs that hold everywhere. */
@Tag("nightly")
class ReviewLargeTest {
    @TempDir
    private Path temp;

    @ParameterizedTest
    @ValueSource(strings = {"adi", "mte-2020", "contpte"})
    void alternativeDesignsPassExhaustiveSearch(String series) throws Exception {
        assertThat(ReviewCommandTest.answered(series, temp).getAsJsonArray("others"))
                .isNotEmpty();
    }

    @Test
    void postedMteFailsOnlyOnItsKnownBugs() throws Exception {
        assertThat(ReviewCommandTest.strings(
                        ReviewCommandTest.answered("mte-2020", temp, "--posted").getAsJsonArray("questions"), "answer"))
                .contains("FAIL")
                .contains("PASS");
    }

    @Test
    void contpteAsPostedHoldsInTheFourCasesThatItsReviewNames() throws Exception {
        JsonObject json = ReviewCommandTest.answered("contpte", temp, "--posted");
        for (String preset : List.of(
                "tiny-contpte-dontneed",
                "tiny-contpte-mprotect",
                "tiny-contpte-blocks",
                "tiny-contpte-mlock",
                "swap+contpte",
                "contpte+mremap",
                "contpte+mremap+mprotect")) {
            JsonArray inPreset = ReviewCommandTest.answersIn(json.getAsJsonArray("questions"), preset);
            assertThat(ReviewCommandTest.strings(inPreset, "design").get(0))
                    .as(preset)
                    .isEqualTo("contpte-v2");
            assertThat(ReviewCommandTest.strings(inPreset, "answer").get(0))
                    .as(preset)
                    .isEqualTo("PASS");
        }
        JsonArray fork = ReviewCommandTest.answersIn(json.getAsJsonArray("questions"), "contpte+fork");
        assertThat(ReviewCommandTest.strings(fork, "answer"))
                .as("what is not exit holds, without what is")
                .containsExactly("PASS", "PASS", "FAIL");
    }
}
