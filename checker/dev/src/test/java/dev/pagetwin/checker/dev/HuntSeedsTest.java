package dev.pagetwin.checker.dev;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.cli.Ran;
import dev.pagetwin.checker.target.ExitCode;
import org.junit.jupiter.api.Test;

/** {@code pagetwin-dev hunt --seeds}. */
class HuntSeedsTest {
    @Test
    void printsAColumnPerSeedAndTheRatio() {
        Ran ran = Dev.run("hunt", "fork-keeps-write", "cow-forgets-tags", "--seed", 1, "--seeds", 2, "--steps", 50_000);
        assertThat(ran.err()).isEmpty();
        assertThat(ran.code()).isEqualTo(ExitCode.PASS);
        assertThat(ran.out())
                .containsPattern("bug +shortest +seed 1 +seed 2 +reached")
                .containsPattern("fork-keeps-write +4 +4 +4 +2/2\n")
                .containsPattern("cow-forgets-tags +8 +14 +7 +0/2 +not proven\n")
                .containsPattern("reached, of proven +1 +1 +1 +2/2\n");
        assertThat(ran.words())
                .endsWith("PASS: 2 of 2 hunts end at the proven length, 100.0%; 1 of 1 bug from every seed, "
                        + "1 from at least one");
    }

    @Test
    void aMissedBugIsInconclusive() {
        Ran ran = Dev.run("hunt", "fork-keeps-write", "--seeds", 2, "--steps", 1, "--json");
        assertThat(ran.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        JsonObject json = JsonParser.parseString(ran.out()).getAsJsonObject();
        assertThat(json.get("verdict").getAsString()).isEqualTo("inconclusive");
        JsonObject bug = json.getAsJsonArray("bugs").get(0).getAsJsonObject();
        assertThat(bug.getAsJsonArray("lengths")).hasToString("[null,null]");
        assertThat(bug.get("reached").getAsInt()).isZero();
        assertThat(bug.get("proven").getAsBoolean()).isTrue();
        assertThat(json.getAsJsonArray("reachedBySeed")).hasToString("[0,0]");
    }

    @Test
    void severalSeedsWriteNothing() {
        Ran ran = Dev.run("hunt", "fork-keeps-write", "--seeds", 2, "--bless");
        assertThat(ran.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(ran.err().lines().toList())
                .singleElement()
                .asString()
                .contains("--seeds: found --out, --bless or --compare too");
        assertThat(Dev.run("hunt", "fork-keeps-write", "--seeds", 0).code()).isEqualTo(ExitCode.BAD_INPUT);
    }
}
