package dev.pagetwin.checker.design.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.report.FailureSentence;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The first sentence of a FAIL names only processes, calls and stores of its run. The judge reads the steps as text.
 */
class FirstSentenceTest {
    /** For each word that tells of a call or an access, the steps that make it true. */
    private static final Map<String, String> CALLS = Map.ofEntries(
            Map.entry("fork|child", "fork"),
            Map.entry("DMA", "dma|smmu"),
            Map.entry("pinned", "pin\\b"),
            Map.entry("mprotect", "mprotect"),
            Map.entry("mremap", "mremap"),
            Map.entry("munmap", "munmap"),
            Map.entry("mlock(ed)?", "mlock"),
            Map.entry("swapoff", "swapoff"),
            Map.entry("reclaim", "reclaim|pageout"),
            Map.entry("migration", "migrate|offline|storage|unmap"),
            Map.entry("a write", "write=yes|stg|store"),
            Map.entry("MADV_FREE", "free"),
            Map.entry("stores?|stored", "stg|store|tag-range|tag-heap|set-tags|populate"));

    private static final Pattern PROCESS = Pattern.compile("\\b[A-Z]\\b");
    private static final Pattern ADDRESS = Pattern.compile("\\bv([0-9]+)");
    private static final Pattern STORE = Pattern.compile(
            "(?:stg|store|tag-range|tag-heap|bulk.set-tags|bulk.populate) mm=([A-Z]) va=v([0-9]+)(?: len=([0-9]+))?.*");

    @TempDir
    private Path classes;

    /** What the sentence tells of that is not in the steps. */
    private static List<String> untruths(String sentence, Counterexample cex) {
        List<String> steps = cex.allOps().stream().map(OpText::of).toList();
        // The progress check ends a run by reclaiming and freeing everything.
        String teardown = cex.divergence().failure() == FailureClass.PROGRESS ? "\nreclaim" : "";
        String run = String.join("\n", steps) + teardown;
        List<String> untruths = new ArrayList<>();
        CALLS.forEach((word, step) -> {
            if (finds("\\b(" + word + ")\\b", sentence) && !finds(step, run)) {
                untruths.add(word);
            }
        });
        List<String> processes =
                PROCESS.matcher(sentence).results().map(MatchResult::group).toList();
        processes.stream().filter(name -> !finds("[=:]" + name + "\\b", run)).forEach(untruths::add);
        if (sentence.contains("stored") && !sentence.contains("somebody")) {
            Matcher address = ADDRESS.matcher(sentence);
            boolean hasStored = !processes.isEmpty()
                    && address.find()
                    && steps.stream()
                            .anyMatch(step -> isStore(step, processes.get(0), Integer.parseInt(address.group(1))));
            if (!hasStored) {
                untruths.add("the store");
            }
        }
        return untruths;
    }

    private static boolean isStore(String step, String process, int va) {
        Matcher store = STORE.matcher(step);
        if (!store.matches()) {
            return step.contains("race=store:" + process + ":v" + va + ":");
        }
        int first = Integer.parseInt(store.group(2));
        int pages = store.group(3) == null ? 1 : Integer.parseInt(store.group(3));
        return store.group(1).equals(process) && va >= first && va < first + pages;
    }

    private static boolean finds(String regex, String text) {
        return Pattern.compile(regex).matcher(text).find();
    }

    @Test
    void isTrueOfTheRunOfEachSeededBug() throws Exception {
        List<String> untrue = new ArrayList<>();
        for (SeededBug bug : SeededBugs.ALL) {
            Counterexample cex = Counterexamples.load(bug.file());
            // The file's harm, that of the failing step alone, and none.
            for (Counterexample variant : List.of(
                    cex,
                    cex.withImpact(Counterexample.Impact.atFailingStep(cex, bug.design())),
                    cex.withImpact(null))) {
                String sentence = FailureSentence.of(variant);
                untruths(sentence, variant).forEach(word -> untrue.add(bug.id() + ": " + word + " in: " + sentence));
            }
        }
        assertThat(untrue).isEmpty();
    }

    @Test
    void theJudgeFindsAnInventedCallProcessAndStore() throws Exception {
        Counterexample cex =
                Counterexamples.load(SeededBugs.named("remap-forgets-exclusive").file());

        assertThat(untruths("after fork, the tags that process B stored at v0 are lost", cex))
                .contains("fork|child", "B", "the store");
    }

    @Test
    void theGeneralSentenceOfAnInvariantNamesNoCallOrStore() {
        for (Invariant invariant : Invariants.ALL) {
            assertThat(invariant.harm() + " " + invariant.risk())
                    .doesNotContainPattern("\\b(fork|child|DMA|mprotect|mremap|munmap|stores?|stored)\\b");
        }
    }

    private String sentenceOf(String example, String correct, String wrong, String steps) throws Exception {
        String source = CompiledDesigns.example(example).replace("@Always", "");
        assertThat(source).contains(correct);
        CompiledDesigns.compile(classes, Map.of(example, source.replace(correct, wrong)));
        UserDesign design = UserDesign.load("example." + example, List.of(classes));
        Counterexample cex = CompiledDesigns.run(design, Compare.REFINEMENT, steps);
        return FailureSentence.of(cex.withImpact(Counterexample.Impact.atFailingStep(cex, design)));
    }

    @Test
    void aFoldThatMapsAHoleTellsOfNoForkOrDma() throws Exception {
        String sentence = sentenceOf(
                "FoldOnMap",
                "public void set(int mm, int va, long pte) {",
                "public void set(int mm, int va, long pte) { if (va == 2) env.write(mm, 1, PteCodec.advance(env.read(mm, 0), 1));",
                "bounds order=1 cont=2; mmap len=3; large.fault order=1; madvise va=v1 advice=dontneed; zap; "
                        + "fault va=v2");

        assertThat(sentence).isEqualTo("process A can write to its page at v1, which is not marked exclusive");
    }

    @Test
    void aProcessHasNotStoredTheTagsThatItInherits() throws Exception {
        String sentence = sentenceOf(
                "BySlot",
                "    @Sometimes",
                "@Override public void zapPte(int mm, int va, long oldPte) { saved.clear(); }\n@Sometimes",
                CompiledDesigns.SWAP_OUT + "; fork child=B; finish; munmap mm=A; zap");

        assertThat(sentence).isEqualTo("the page of process B at v0 has wrong tags");
    }

    @Test
    void theTagsOfAnEarlierMappingAreNotCalledLost() throws Exception {
        String sentence = sentenceOf(
                "BySlot",
                "saved.remove(slot);",
                "if (slot > 0) saved.remove(slot); } @Override public void leakedTags(java.util.function.Consumer<String> report) { if (saved.size() > 9) report.accept(\"many\");",
                CompiledDesigns.SWAP_OUT
                        + "; munmap; zap; mmap mte=no; fault; reclaim.add-to-swap; reclaim.unmap; reclaim.writeback; reclaim.drop");

        assertThat(sentence).isEqualTo("the page of process A at v0 has wrong tags");
    }
}
