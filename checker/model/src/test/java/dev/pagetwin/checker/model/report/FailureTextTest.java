package dev.pagetwin.checker.model.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexParser.HarmReader;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.twin.Difference;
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
                .isEqualTo("after unuse, the tags of page p0 are 0, but must be 1");
        assertThat(FailureSentence.of(committed("set-keeps-cont").withImpact(null)))
                .startsWith("mremap.move-pte breaks a rule: ");
    }

    private static String report(String bug) throws Exception {
        Counterexample cex = committed(bug);
        RecordedRun recording = RecordedRun.of(cex, SeededBugs.named(bug).design());
        return String.join(" ", CexText.lines(cex, recording, Colours.PLAIN)).replaceAll("\\s+", " ");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            failed-save-reports-success | 13 reclaim.writeback page=p0 tagalloc=fails = ok, expected failed ENOMEM p0 is
            failed-save-reports-success | after step 14, the tags that process A stored at v0 are lost tags of A v0: found 0, expected 1
            tagstorage-v3-blocks        | 6 fault mm=A va=v0 write=no page=p18 = ok, expected rejected holds-tags
            tagstorage-v3-blocks        | after step 6, process A would read tag f at v8 instead of 0
            tagstorage-v3-blocks        | A maps v0-v15
            tagstorage-maps-unreserved  | = ok, expected rejected no-storage A finds
            pmd-part-unmapped-unsplit   | A: mprotect on v0 9 mprotect.change-pte
            mremap-skips-swap-entries   | swap-in, from step 8, goes on: 10 swap-in.map
            adi-zap-leaks-tags          | saved tags leak: descriptor 0 of process A: 1 user for
            adi-zap-leaks-tags          | descriptor 0 of process A 4: for v0, user count 1
            adi-zap-leaks-tags          | swap-in of s0 4: restores tags 0
            fold-accepts-prot-none      | process A, v0: I5: PTE_CONT in an invalid PTE
            """)
    void theReportTellsWhatTheDesignDid(String bug, String words) throws Exception {
        assertThat(report(bug)).contains(words);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mm A / pte v0 / prot  | ro   | rw   | the protection of the PTE of process A at v0 is rw, but must be ro
            mm B / pte v1 / dirty | yes  | no   | the PTE of process B at v1 is not dirty, but must be
            page p0 / reserved    | no   | yes  | page p0 is backed by tag storage, but must not be
            mm A / vma v0         | vma  | none | the VMA of process A at v0 is missing
            swap count of s0      | 1    | 2    | the swap count of s0 is 2, but must be 1
            leaked tag storage    | none | a[0] | saved tags leak: a[0]
            """)
    void aDifferenceIsAPlainSentence(String path, String spec, String impl, String sentence) {
        assertThat(DifferenceWords.of(new Difference(path, spec, impl))).isEqualTo(sentence);
    }

    @Test
    void aDesignThatNoLongerFailsIsNotShownToDoTheHarm() throws Exception {
        Counterexample cex = committed("failed-save-reports-success");
        assertThat(String.join("\n", CexText.steps(cex, RecordedRun.of(cex, Designs.reference()))))
                .containsSubsequence("= failed ENOMEM\n", "These steps were not replayed:", "result: found ok")
                .doesNotContain("EBUSY", "after step 14");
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
