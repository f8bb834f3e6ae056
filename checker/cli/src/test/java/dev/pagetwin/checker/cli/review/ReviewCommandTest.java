package dev.pagetwin.checker.cli.review;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.reviews.Concern;
import dev.pagetwin.checker.reviews.Review;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code pagetwin review}; {@link ReviewLargeTest} covers the other patch series and their alternative designs. */
@Tag("slow")
class ReviewCommandTest {
    /** Length of the shortest run for each answer that has no committed counterexample. */
    private static final Map<String, Integer> WITHHELD_STEPS = Map.of(
            "adi-swapoff",
            10,
            "adi-fault",
            9,
            "adi-mremap",
            9,
            "adi-mprotect",
            16,
            "adi-fork",
            9,
            "adi-shmem",
            9,
            "adi-swap-count",
            4,
            "mte-2020-flag",
            2,
            "contpte-v2-device",
            4);

    @TempDir
    private Path temp;

    @Test
    @Tag("nightly")
    void postedAdiFailsAllButThePmdQuestionsAndRepairedAdiNone() throws Exception {
        JsonObject json = answered("adi", temp, "--posted");
        assertThat(CliRun.of("replay", temp.resolve("adi-fork.cex")).code())
                .as("an answer outside the catalogue can be replayed, and fails on its design")
                .isEqualTo(ExitCode.FAIL);
        assertThat(strings(json.getAsJsonArray("questions"), "answer")).containsOnly("FAIL", "PASS");
        assertThat(strings(answersIn(json.getAsJsonArray("questions"), "tiny-adi-pmd"), "answer"))
                .as("nothing is saved for one, and the copy has the tags")
                .containsOnly("PASS")
                .hasSize(2);
        assertThat(strings(answersIn(json.getAsJsonArray("questions"), "tiny-adi-pmd"), "design"))
                .containsOnly("adi");
        assertThat(strings(answersIn(json.getAsJsonArray("proposals"), "tiny-adi-pin"), "answer"))
                .as("asked first whether a page is pinned, nothing is saved for one")
                .doesNotContain("FAIL")
                .hasSize(1);
        assertThat(strings(answersIn(json.getAsJsonArray("proposals"), "mremap+adi"), "answer"))
                .as("what happens to a save elsewhere is as it was")
                .containsOnly("FAIL");
    }

    /** The series has to answer as the catalogue says; the designs beside it, if asked, have to hold. */
    static JsonObject answered(String name, Path temp, String... more) throws Exception {
        List<Object> args = new ArrayList<>(List.of("review", name, "--json", "--out", temp));
        args.addAll(List.of(more));
        CliRun result = CliRun.of(args.toArray());
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        JsonObject json = JsonParser.parseString(result.out()).getAsJsonObject();
        Review review = Objects.requireNonNull(Review.named(name));
        List<String> answers = strings(json.getAsJsonArray("questions"), "answer");
        assertThat(answers).hasSameSizeAs(review.concerns());
        for (int i = 0; i < answers.size(); i++) {
            check(review.concerns().get(i), answers.get(i), temp);
        }
        assertThat(strings(json.getAsJsonArray("others"), "answer"))
                .hasSize(
                        more.length > 0
                                ? 0
                                : review.alternatives().size()
                                        * review.presets().size())
                .allMatch("PASS"::equals);
        return json;
    }

    private static void check(Concern concern, String answer, Path temp) throws Exception {
        SeededBug bug = concern.bug();
        assertThat(answer).as(concern.question()).isEqualTo(bug == null ? "PASS" : "FAIL");
        if (bug != null) {
            Counterexample cex = Counterexamples.load(temp.resolve(bug.id() + Counterexamples.EXTENSION));
            int shortest = WITHHELD_STEPS.getOrDefault(bug.id(), bug.shortest());
            boolean proven = bug.compare() == Compare.STATE;
            assertThat(cex.steps()).as(concern.question()).hasSizeBetween(shortest, proven ? shortest : 2 * shortest);
        }
    }

    static JsonArray answersIn(JsonArray answers, String preset) {
        JsonArray inPreset = new JsonArray();
        for (JsonElement answer : answers) {
            if (answer.getAsJsonObject().get("preset").getAsString().equals(preset)) {
                inPreset.add(answer);
            }
        }
        return inPreset;
    }

    static List<String> strings(JsonArray objects, String name) {
        List<String> strings = new ArrayList<>();
        for (JsonElement object : objects) {
            strings.add(object.getAsJsonObject().get(name).getAsString());
        }
        return strings;
    }

    @Test
    void v2OfTagStorageReservesFourPagesWhereTwoAreNeeded() {
        CliRun result = CliRun.of("review", "tag-storage", "--json");
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        JsonObject json = JsonParser.parseString(result.out()).getAsJsonObject();
        JsonObject first = json.getAsJsonArray("questions").get(0).getAsJsonObject();
        assertThat(List.of(first.get("order").getAsInt(), first.get("block").getAsInt()))
                .containsExactly(6, 2);
        assertThat(first.get("needed").getAsInt()).isEqualTo(2);
        assertThat(first.getAsJsonObject("v2").toString())
                .isEqualTo("{\"reserved\":4,\"missing\":0,\"surplus\":2,\"beyond\":0}");
        assertThat(first.getAsJsonObject("ours").get("reserved").getAsInt()).isEqualTo(2);
        for (String way : List.of("v2", "reply", "v3")) {
            assertThat(countWrongRows(json, way)).as(way).isPositive();
        }
        assertThat(countWrongRows(json, "ours")).isZero();
    }

    private static long countWrongRows(JsonObject json, String way) {
        long wrong = 0;
        for (String list : List.of("questions", "grid")) {
            for (JsonElement row : json.getAsJsonArray(list)) {
                JsonObject reserved = row.getAsJsonObject().getAsJsonObject(way);
                int reservedBlocks = row.getAsJsonObject().get("needed").getAsInt()
                        - reserved.get("missing").getAsInt()
                        + reserved.get("surplus").getAsInt();
                assertThat(reserved.get("reserved").getAsInt()).isEqualTo(reservedBlocks);
                wrong += reserved.get("missing").getAsInt()
                        + reserved.get("surplus").getAsInt();
            }
        }
        return wrong;
    }

    @Test
    void tagStorageIsShownInPagesThenInBlocksThenInOneLine() {
        CliRun result = CliRun.of("review", "tag-storage");
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.out().lines().map(line -> line.replaceAll(" +", " ")))
                .contains("Order 6, blocks of 2 2 4 (+2) 2 2 2")
                .contains("aligned 2 0-5 any 1 1 1 1 1")
                .contains("aligned 3 6 2 2 2 1 (-1) 1 (-1) 2")
                .contains("16 pages on 1 5 any 2 1 (-1) 1 (-1) 1 (-1) 2");
        String quiet = CliRun.of("review", "tag-storage", "--quiet").out();
        assertThat(result.out().replaceAll("\\s+", " ")).endsWith(quiet.replaceAll("\\s+", " "));
        assertThat(quiet.lines()).singleElement().asString().endsWith("; ours reserves what is needed in all 120 rows");
    }

    @Test
    void onlySavingTagsByPfnSurvivesTheRaceWithMprotect() {
        CliRun result = CliRun.of("review", "tag-storage", "--json", "--out", temp);

        JsonObject json = JsonParser.parseString(result.out()).getAsJsonObject();
        assertThat(json.getAsJsonArray("race"))
                .extracting(row -> row.getAsJsonObject().get("answer").getAsString())
                .containsExactly("FAIL", "FAIL", "PASS", "FAIL");
        assertThat(temp.resolve("tagstorage-mprotect-race-loses-tags.cex"))
                .content()
                .containsPattern("(?s)\\d +migrate-alloc .*\\d +mprotect .*\\d +migrate.copy ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"adi", "tag-storage", "tag-storage --policies"})
    void anInterruptedReviewIsInconclusive(String arguments) {
        CliRun result = CliRun.interrupted((Object[]) ("review " + arguments).split(" "));
        assertThat(result.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.out()).contains("\nINCONCLUSIVE: interrupted").doesNotContain("fails 0");
    }

    @Test
    void tagStorageHasNoDesignsToLeaveOut() {
        CliRun result = CliRun.of("review", "tag-storage", "--posted");

        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).contains("--posted: has no effect with tag-storage");
    }

    @Test
    void anUnknownSeriesIsBadInput() {
        CliRun result = CliRun.of("review", "mips");
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err())
                .isEqualTo("pagetwin: review: found 'mips', expected one of adi, mte-2020, contpte, tag-storage; "
                        + "see pagetwin help review\n");
    }
}
