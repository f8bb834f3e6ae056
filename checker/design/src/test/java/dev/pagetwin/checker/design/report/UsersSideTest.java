package dev.pagetwin.checker.design.report;

import static dev.pagetwin.checker.model.design.CompiledDesigns.SWAP_OUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DivergenceSanitiser;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The report of a failure shows what the user's design did. Each design is an example of the manual with one bug. */
class UsersSideTest {
    @TempDir
    static Path classes;

    private static final Map<String, String> SOURCES = new HashMap<>();

    @BeforeAll
    static void compileDesigns() throws IOException {
        mutate("ByAddress", "ByAddress");
        mutate("BySlot", "Leaky", "saved.remove(slot);", "if (slot % 2 == 0) saved.remove(slot);", "@Always", "");
        mutate("BySlot", "WrongKey", "saved.put(slot,", "saved.put(slot + 1,", "@Always", "");
        mutate(
                "BySlot",
                "Busy",
                "saved.put(slot, tags);",
                "for (int other = 10; other < 40; other++) saved.put(other, tags); saved.put(slot, new byte[tags.length]);",
                "@Always",
                "");
        mutate("FoldOnMap", "ShortFlush", "env.flush(mm, first, env.contPtes())", "env.flush(mm, first, 1)");
        mutate("CountedBlocks", "EarlyRelease", "--users[block] == 0", "--users[block] <= 1");
        mutate("CountedBlocks", "NoRelease", "--users[block] == 0", "--users[block] < 0");
        mutate("CountedBlocks", "Endless", "env.takeBlock(block);", "while (pages > 0) env.blockOf(pfn);");
        CompiledDesigns.compile(classes, SOURCES);
    }

    /** @param edits pairs of old and new text */
    private static void mutate(String example, String name, String... edits) throws IOException {
        String source = CompiledDesigns.example(example).replace(example, name);
        for (int i = 0; i < edits.length; i += 2) {
            assertThat(source).contains(edits[i]);
            source = source.replace(edits[i], edits[i + 1]);
        }
        SOURCES.put(name, source);
    }

    private static String lineOf(String design, String code) {
        return design + ".java:"
                + (SOURCES.get(design)
                                .lines()
                                .takeWhile(line -> !line.contains(code))
                                .count()
                        + 1);
    }

    private record Report(Counterexample cex, RecordedRun recording, Design design) {
        static Report of(String name, Compare compare, String steps) throws Exception {
            Design design = UserDesign.load("example." + name, List.of(classes));
            Counterexample cex = CompiledDesigns.run(design, compare, steps);
            RecordedRun recording = RecordedRun.of(cex, design);
            assertThat(DivergenceSanitiser.sanitise(recording.divergence()))
                    .as("recording changes nothing")
                    .isEqualTo(cex.divergence());
            return new Report(cex, recording, design);
        }

        /** The text in one line. */
        String text() {
            List<String> lines = CexText.lines(cex, recording, Colours.PLAIN);
            assertThat(lines).hasSizeLessThan(150).allMatch(line -> line.length() <= Wrap.WIDTH);
            return String.join(" ", lines).replaceAll(" +", " ");
        }

        String html() {
            return CexPage.ofFailure(cex, recording, design, "").html();
        }
    }

    @Test
    void theFieldsOfTheFailingSlotComeFirst() throws Exception {
        String steps = "bounds slots=64; " + SWAP_OUT.replace("reclaim.add-to-swap", "reclaim.add-to-swap slot=57");
        assertThat(Report.of("Busy", Compare.REFINEMENT, steps).text())
                .containsSubsequence("saved[57]: none", "saved[10]: none", "more changed values");
    }

    @Test
    void showsHooksServicesFieldsAndTheCheckersQuery() throws Exception {
        Report report = Report.of("WrongKey", Compare.REFINEMENT, SWAP_OUT);
        assertThat(report.text())
                .containsSubsequence(
                        "6 reclaim.writeback",
                        "prepareToSwap(pfn=p0, slot=s0) = true " + lineOf("WrongKey", "env().tagged"),
                        "env.readTags(pfn=p0, packed=tags 7) " + lineOf("WrongKey", "readTags"),
                        "saved[1]: none -> tags 7",
                        "then the checker asks: expectedTags(mm=A, va=v0, slot=s0) = false")
                .containsOnlyOnce("expectedTags")
                .doesNotContain("prepNewPage");
        assertThat(report.html()).contains(lineOf("WrongKey", "readTags"), "saved[1]: none -&gt; tags 7");
    }

    @Test
    void showsTheMissingHookInTheTeardownThatLeaks() throws Exception {
        Report report = Report.of("ByAddress", Compare.PROGRESS, SWAP_OUT);
        assertThat(report.cex().divergence().summary()).contains("saved[0:0]");
        assertThat(report.text())
                .contains(
                        "The check of progress goes on:",
                        "zap mm=A a PTE of A is zapped zapPte(mm=A, va=v0, oldPte=[swap s0 exclusive]) not implemented");
    }

    @Test
    void showsContBitsAndFlushes() throws Exception {
        assertThat(Report.of(
                                "ShortFlush",
                                Compare.REFINEMENT,
                                "bounds order=4 cont=16; mmap len=16; large.fault order=4; age.reference")
                        .text())
                .contains(
                        "env.write(mm=A, va=v15, pte=[p15 rw dirty PTE_CONT])",
                        "... 14 similar calls",
                        "env.flush(mm=A, va=v0, count=1) " + lineOf("ShortFlush", "env.flush"),
                        "A v0-v15 contpte 2: PTE_CONT 3: no PTE_CONT",
                        "TLB 2: flush A v0-v15 3: flush A v0,",
                        "more objects that changed",
                        "step 3 breaks BreakBeforeMake: ");
    }

    private static Report allocateAndFree(String design) throws Exception {
        return Report.of(
                design,
                Compare.REFINEMENT,
                "preset tiny-storage-large; mmap len=2 mte=yes; large.fault order=1; munmap len=2; batch.zap");
    }

    @Test
    void showsTagBlocksAndTheServiceThatThrows() throws Exception {
        assertThat(allocateAndFree("EarlyRelease").text())
                .contains(
                        "users[16]: 0 -> 2",
                        "env.releaseBlock(block=p16) throws IllegalStateException "
                                + lineOf("EarlyRelease", "releaseBlock"),
                        "p16 tag block 2: used by 2 pages");
    }

    @Test
    void theRecorderDoesNotLendTheDesignAReclaimHook() throws Exception {
        assertThat(allocateAndFree("NoRelease").text()).contains("block p16, which holds no tags");
    }

    @Test
    void anEndlessLoopIsCounted() throws Exception {
        assertThat(allocateAndFree("Endless").text())
                .contains("reserve(head=p0, pages=2) does not return", "more service calls");
    }

    @Test
    void aLongRunOnALargeMachineShowsTheStepsOfTheLeakedSlot() throws Exception {
        int pages = 7;
        StringBuilder steps = new StringBuilder(
                "bounds pages=2 slots=1024 granules=4096; profile device=sync slotcache=off; mmap mte=yes len="
                        + pages);
        for (int page = 0; page < pages; page++) {
            int slot = page == 1 ? 1001 : 2 * page;
            steps.append("; fault page=p0 va=v" + page + "; stg granule=4000 tag=7 va=v" + page
                    + "; reclaim.add-to-swap page=p0 slot=s" + slot + "; reclaim.unmap va=v" + page
                    + "; reclaim.writeback; reclaim.drop");
        }
        Report report = Report.of("Leaky", Compare.REFINEMENT, steps + "; munmap len=" + pages + "; zap".repeat(pages));
        assertThat(report.cex().divergence().summary()).contains("impl saved[1001] (breaks");
        assertThat(report.text())
                .contains(
                        "saved[1001]: none -> tags 0*4000 7 0*95",
                        "swapInvalidatePage(slot=s1001)",
                        "The file has them all",
                        "Left out: the changes before step")
                .doesNotContain("slot=s4)");
        assertThat(report.html()).hasSizeLessThan(150_000).contains("saved[1001]: none", "Not recorded for this step.");
    }
}
