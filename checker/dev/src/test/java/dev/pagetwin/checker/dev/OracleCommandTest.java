package dev.pagetwin.checker.dev;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.cli.Ran;
import dev.pagetwin.checker.target.ExitCode;
import dev.pagetwin.checker.twin.OracleChecks;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What pagetwin-dev oracle says. */
class OracleCommandTest {
    private static final Path DIRECTORY = Path.of(System.getProperty("pagetwin.root", ".."), "counterexamples");

    private static Ran oracle(Object... args) {
        return Dev.run(Stream.concat(Stream.of("oracle", "--counterexamples", DIRECTORY), Stream.of(args))
                .toArray());
    }

    @Test
    void everyPartIsListed() {
        Ran ran = Dev.run("oracle", "--list");
        assertThat(ran.code()).isEqualTo(ExitCode.PASS);
        assertThat(ran.out()).contains("page-tags", "FlagAfterTags (monitor)", "NoLostTags (invariant)");
        JsonArray parts = JsonParser.parseString(
                        Dev.run("oracle", "--list", "--json").out())
                .getAsJsonArray();
        assertThat(parts).hasSize(OracleChecks.ALL.size());
    }

    @Test
    void aBugIsFoundByWhatElseThereIs() {
        Ran ran = oracle("--bug", "unuse-forgets-restore", "--steps", 1);
        assertThat(ran.code()).isEqualTo(ExitCode.PASS);
        assertThat(ran.out()).startsWith("1 bug, replayed");
        assertThat(ran.words())
                .endsWith("0 of 1 bugs depend on a single part to be found at the same "
                        + "step, 0 to be found at all; " + (OracleChecks.ALL.size() - 2) + " parts are redundant");
        JsonObject json = JsonParser.parseString(
                        oracle("--bug", "unuse-forgets-restore", "--json").out())
                .getAsJsonObject();
        assertThat(json.get("bugs").getAsInt()).isOne();
        assertThat(json.getAsJsonArray("parts")).hasSize(OracleChecks.ALL.size());
    }

    @Test
    void withoutBothOfThoseThatSeeItABugIsFoundLaterOrNotAtAll() {
        Ran ran = oracle(
                "--bug",
                "copy-sets-flag-early",
                "--bug",
                "unuse-forgets-restore",
                "--without",
                "page-tags",
                "--without",
                "properties",
                "--steps",
                500);
        assertThat(ran.code()).isEqualTo(ExitCode.PASS);
        assertThat(ran.out())
                .contains("copy-sets-flag-early")
                .contains("not at all")
                .contains("of 2 bugs: ");
        JsonObject json = JsonParser.parseString(
                        oracle("--bug", "copy-sets-flag-early", "--without", "FlagAfterTags", "--steps", 1, "--json")
                                .out())
                .getAsJsonObject();
        JsonObject bug = json.getAsJsonArray("bugs").get(0).getAsJsonObject();
        assertThat(bug.get("found").getAsString()).isEqualTo("lost");
        assertThat(bug.get("step").getAsInt()).isEqualTo(5);
    }

    @Test
    void rejectsUnknownNames() {
        Ran part = oracle("--without", "nonsense");
        assertThat(part.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(part.err()).contains("--without nonsense: unknown, expected a part of the oracle");
        Ran bug = oracle("--bug", "nonsense");
        assertThat(bug.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(bug.err()).contains("--bug: found 'nonsense', expected a seeded bug; see pagetwin list bugs");
    }
}
