package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.cli.TargetOptions;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.reviews.Answers.Answer;
import dev.pagetwin.checker.reviews.Concern;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The committed litmus tests, and {@code review} with a kernel. {@code .ci/linux} runs both on a real one. */
class KernelReviewTest {
    private static List<Litmus> tests(Review review) {
        return new TargetOptions()
                .tests(List.of(KernelReview.directory(review)), /* exhaustive= */ false)
                .litmus();
    }

    @Test
    void everyQuestionHasOneLitmusTestWithClaims() {
        for (Review review : Review.ALL) {
            assertThat(tests(review))
                    .allSatisfy(
                            test -> assertThat(test.claims()).as(test.name()).isNotEmpty())
                    .map(KernelReview::question)
                    .allMatch(question -> question.endsWith("?"))
                    .doesNotHaveDuplicates()
                    .containsAll(
                            review.concerns().stream().map(Concern::question).toList());
        }
    }

    @Test
    void aQuestionGetsTheWorstResultOfItsTestAndClaims() {
        Review review = Review.ALL.get(0);
        String second = review.concerns().get(1).question();
        List<Answer> model = review.concerns().stream()
                .map(concern -> new Answer(
                        review.series(),
                        Presets.get(concern.preset()),
                        1,
                        concern.question().equals(second) ? null : "the search ended early",
                        null))
                .toList();
        List<Litmus> tests = List.of(
                Litmus.parse("a", "# " + second + "\n# In part: why?\nmmap"),
                Litmus.parse("ab", "# Failed?\nmmap"),
                Litmus.parse("c", "# Not judged?\nmmap"),
                Litmus.parse("d", "# Skipped?\nmmap"),
                Litmus.parse("e", "# Not run?\nmmap"));
        List<TestResult> results = List.of(
                TestResult.of("a", Verdict.PASS, ""),
                TestResult.of("ab", Verdict.FAIL, ""),
                TestResult.of("c", Verdict.PASS, ""),
                TestResult.of("c:3", Verdict.INCONCLUSIVE, ""),
                TestResult.of("d", Verdict.SKIP, ""));

        RunResult combined =
                new KernelReview(review, model, tests).combinedWith(new RunResult(results, List.of("kernel 6.99")));

        assertThat(combined.tests()).isEqualTo(results);
        assertThat(combined.summary().stream().map(line -> line.replaceAll(" +", " ")))
                .contains(second + " PASS PASS (in part)", "Failed? - FAIL", "kernel 6.99");
        assertThat(ReviewCommandTest.strings(
                        Json.of(combined.json()).getAsJsonObject().getAsJsonArray("questions"), "kernel"))
                .containsExactly("PASS", "FAIL", "INCONCLUSIVE", "SKIP", "INCONCLUSIVE");
    }

    @ParameterizedTest
    @CsvSource({
        "tag-storage --kernel 6.12, --kernel",
        "adi --kernel 6.12 --posted, --posted",
        "adi --bisect, --bisect",
        "adi --append quiet, --append"
    })
    void anOptionWithoutEffectIsRejected(String arguments, String option) {
        CliRun result = CliRun.of((Object[]) ("review " + arguments).split(" "));

        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).contains(option + ": has no effect");
    }
}
