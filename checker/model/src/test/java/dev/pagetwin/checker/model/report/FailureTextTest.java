package dev.pagetwin.checker.model.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexParser.HarmReader;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.twin.steps.StepGroups;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailureTextTest {
    private static Counterexample committed(String bug) throws Exception {
        return Counterexamples.load(SeededBugs.named(bug).file());
    }

    private static String steps(Counterexample cex) {
        return String.join(
                "\n",
                CexText.steps(
                        cex, RecordedRun.of(cex, SeededBugs.named(cex.bug()).design())));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            unuse-forgets-restore   | process A reads tag 0 at v0, but stored 1
            mte-cached-forgets-drop | the tags that process A stored at v0 are lost
            set-keeps-cont          | an access to the contpte block at v2 may reach an unmapped page
            """)
    void theFirstSentenceIsAboutTheProgram(String bug, String sentence) throws Exception {
        assertThat(FailureSentence.of(committed(bug))).isEqualTo(sentence);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            m[Key(a=0, b=1)]             | saved tags leak: no page needs m[Key(a=0, b=1)] any more, but it is not freed
            one of l = E(slot=0)         | saved tags leak: one of l = E(slot=0)
            block p2, which holds no tag | tag storage leaks: block p2, which holds no tag
            """)
    void aLeakKeepsTheDesignsOwnWords(String leaked, String sentence) throws Exception {
        Counterexample.Impact impact = new Counterexample.Impact(
                List.of(), HarmReader.read("NoLeakedTagStorage", "saved tags leak: " + leaked));

        assertThat(FailureSentence.of(committed("adi-zap-leaks-tags").withImpact(impact)))
                .isEqualTo(sentence);
    }

    @Test
    void withoutAKnownEffectTheSentenceIsAboutTheState() throws Exception {
        assertThat(FailureSentence.of(committed("unuse-forgets-restore").withImpact(null)))
                .isEqualTo("after unuse, page p0 should read tag 1, reads 0");
        assertThat(FailureSentence.of(committed("set-keeps-cont").withImpact(null)))
                .startsWith("mremap.move-pte breaks a rule: ");
    }

    @Test
    void stepsAreGroupedByCallWithoutTheArgumentsThatInjectNothing() throws Exception {
        assertThat(steps(committed("unuse-forgets-restore")).replaceAll("(?m)(?<=[a-z0-9])  +[A-Za-z][0-9]? .*", ""))
                .containsSubsequence(
                        "   4  reclaim.add-to-swap page=p0 slot=s0",
                        "   5    reclaim.unmap mm=A va=v0\n",
                        "   7    reclaim.drop page=p0\n",
                        "   8  swapoff",
                        "> 10    unuse mm=A va=v0",
                        "page p0 / tags: found 0, expected 1")
                .doesNotContain("= ok");
    }

    @Test
    void aCallThatGoesOnAfterAnotherSaysSo() throws Exception {
        assertThat(steps(committed("adi-failed-unmap-leaks-tags")))
                .containsSubsequence(
                        "4  pin",
                        "reclaim, from step 3, goes on:",
                        "> 5    reclaim.unmap mm=A va=v0 = failed EBUSY",
                        "tried: v0 of A");
    }

    @Test
    void ofEquallyShortRunsTheShrinkerKeepsTheOneWithoutARace() throws Exception {
        SeededBug bug = SeededBugs.named("adi-zap-leaks-tags");
        Counterexample natural = committed(bug.id());
        List<Op> raced = new ArrayList<>(natural.ops());
        raced.add(2, raced.remove(4));

        assertThat(StepGroups.groupByCall(natural.bounds(), raced).overlaps()).isPositive();
        assertThat(ExhaustiveTraceSimplifier.simplifyKeepingLength(
                                Presets.get(bug.preset()),
                                bug.design(),
                                natural.compare(),
                                raced,
                                bug.propertiesToBreak())
                        .ops())
                .isEqualTo(natural.ops());
    }
}
