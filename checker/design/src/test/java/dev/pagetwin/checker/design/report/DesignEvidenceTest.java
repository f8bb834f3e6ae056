package dev.pagetwin.checker.design.report;

import static dev.pagetwin.checker.model.design.CompiledDesigns.SWAP_OUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.report.FailureAdvice;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.twin.Compare;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Each design is an example of the manual with one wrong line. */
class DesignEvidenceTest {
    private static final String SWAP_IN = SWAP_OUT + "; readahead; swapoff; unuse";
    private static final String UNFOLD = "bounds order=1 cont=2; mmap len=2; large.fault order=1; age.reference";

    @TempDir
    static Path classes;

    private static final Map<String, String> SOURCES = new HashMap<>();

    @BeforeAll
    static void compileDesigns() throws IOException {
        mutate("BySlot", "Leaks", "saved.remove(slot);", "saved.get(slot);");
        mutate("BySlot", "WrongKey", "saved.put(slot,", "saved.put(slot + 1,");
        mutate("BySlot", "SavesNothing", "if (!env().tagged(pfn))", "if (env().tagged(pfn))");
        mutate("BySlot", "WritesZeros", "pfn, saved.get(slot))", "pfn, new byte[saved.get(slot).length])");
        mutate("BySlot", "WritesNothing", "if (saved.containsKey(slot) &&", "if (saved.isEmpty() &&");
        mutate(
                "BySlot",
                "FlagFirst",
                "// A page that",
                "if (env().tryTagLock(pfn)) env().setTagged(pfn);\n if (slot >= 0) env().zeroTags(pfn); //");
        mutate(
                "BySlot",
                "TwoPuts",
                "saved.put(slot, tags);",
                "if (pfn > 99) saved.put(slot, tags);\n else saved.put(slot + 1, tags);");
        mutate(
                "BySlot",
                "InHelper",
                "saved.put(slot, tags);",
                "return keep(slot + 1, tags); }\n boolean keep(int key, byte[] tags) {\n saved.put(key, tags);");
        mutate("FoldOnMap", "KeepsCont", "env.write(mm, va, pte);", "env.write(mm, va, PteCodec.withCont(pte));");
        mutate(
                "FoldOnMap",
                "DropsFlags",
                "pte = PteCodec.withFlagsOf(pte, env.exchange(mm, first + i, PteCodec.NONE));",
                "env.exchange(mm, first + i, PteCodec.NONE);");
        mutate(
                "BySlot",
                "Counts",
                "saved.put(slot, tags);",
                "saved.put(slot, new byte[tags.length]);\n uses[slot]++; return true; }\n final int[] uses = new int[9999]; boolean unused() {");
        mutate(
                "BySlot",
                "ByAlias",
                "saved.put(slot, tags);",
                "var table = saved;\n if (slot < 0) saved.put(0, tags);\n table.put(slot + 1, tags);");
        mutate("ByAddress", "OddKey", "\":\"", "\": \"");
        mutate(
                "BySlot",
                "CopiesBack",
                "    @Sometimes",
                "@Override public void copyHighpage(int to, int from) { if (env().tagged(from) && env().tryTagLock(to)) env().setTagged(to); }\n@Sometimes");
        mutate("BySlot", "Spins", "saved.put(slot, tags);", "while (slot >= 0) saved.size();");
        mutate("BySlot", "InRecord", "saved.put(slot, tags);", """
                copies.add(new Copy(tags)); return true; }
                record Copy(byte[] tags) {}
                final java.util.List<Copy> copies = new java.util.ArrayList<>(); boolean unused() {""");
        mutate("FoldOnMap", "LosesRace", "    /** Break before make.", """
                @Override public void wrprotectAll(int mm, int va, int count) {
                    for (int i = va; i < va + count; i++) {
                        long old = env.read(mm, i);
                        long readOnly = PteCodec.withCont(PteCodec.wrprotect(old));
                        if (env.compareAndExchange(mm, i, old, readOnly) == old) continue;
                        env.exchange(mm, i, readOnly);
                        env.compareAndExchange(mm, i, old, readOnly);
                    }
                }
                /** Break before make.""");
        mutate("FoldOnMap", "WritesEarly", "env.flush(mm, first, env.contPtes());", """
                env.write(mm, first, PteCodec.mkOld(pte));
                env.read(mm, first);
                env.flush(mm, first, env.contPtes());""");
        CompiledDesigns.compile(classes, SOURCES);
    }

    private static void mutate(String example, String name, String correct, String wrong) throws IOException {
        String source = CompiledDesigns.example(example).replace(example, name).replace("@Always", "");
        assertThat(source).contains(correct);
        SOURCES.put(name, source.replace(correct, wrong));
    }

    private static String lineOf(String design, String code) {
        return design + ".java:"
                + (SOURCES.get(design)
                                .lines()
                                .takeWhile(line -> !line.contains(code))
                                .count()
                        + 1);
    }

    private static List<String> evidenceOf(String name, String steps) throws Exception {
        UserDesign design = UserDesign.load("example." + name, List.of(classes));
        Counterexample cex = CompiledDesigns.run(design, Compare.REFINEMENT, steps);
        return FailureAdvice.placesToLookAt(cex, RecordedRun.of(cex, design), design);
    }

    static Stream<Arguments> evidence() {
        return Stream.of(
                Arguments.of("WrongKey", SWAP_OUT, "saved.put"),
                Arguments.of("Counts", SWAP_OUT, "saved.put"),
                Arguments.of("OddKey", SWAP_OUT + "; munmap; zap", "saved.put"),
                Arguments.of("InRecord", SWAP_OUT, "copies.add"),
                Arguments.of("InHelper", SWAP_OUT, "saved.put"),
                Arguments.of("WritesZeros", SWAP_IN, "writeTags"),
                Arguments.of(
                        "DropsFlags",
                        "bounds order=1 cont=2; mmap len=2; large.fault order=1; batch.free; batch.discard race=store:A:v0:write1",
                        "first + i, PteCodec.NONE"),
                Arguments.of("KeepsCont", UNFOLD, "withCont(pte)"));
    }

    @ParameterizedTest
    @MethodSource("evidence")
    void namesTheLineThatWroteTheWrongObject(String design, String steps, String code) throws Exception {
        assertThat(evidenceOf(design, steps)).anyMatch(line -> line.contains(": " + lineOf(design, code) + ","));
    }

    @Test
    void namesTheCallThatBrokeAMonitor() throws Exception {
        assertThat(evidenceOf("FlagFirst", SWAP_IN).get(0))
                .startsWith("the call that breaks FlagAfterTags: ")
                .containsAnyOf(lineOf("FlagFirst", "setTagged"), lineOf("FlagFirst", "zeroTags"));
    }

    /** One of these racing loads makes the PTE young between the write that breaks the monitor and the next read. */
    @Test
    void aReadAfterARacingAccessDoesNotBreakAMonitor() throws Exception {
        String write = lineOf("WritesEarly", "mkOld") + ", write()";

        for (int readNumber = 1; readNumber <= 20; readNumber++) {
            String steps = UNFOLD + " race=load:A:v0:read" + readNumber;
            assertThat(evidenceOf("WritesEarly", steps))
                    .as(steps)
                    .contains("the call that breaks BreakBeforeMake: " + write);
        }
    }

    @Test
    void aLeakHasOnlyItsLastWrite() throws Exception {
        assertThat(evidenceOf("Leaks", SWAP_OUT + "; munmap; zap"))
                .containsExactly("last write of the leaked saved[0]: " + lineOf("Leaks", "saved.put") + ", in step 6");
    }

    @Test
    void withTwoLinesThatCanHaveWrittenTheFieldItNamesTheirHook() throws Exception {
        assertThat(evidenceOf("TwoPuts", SWAP_OUT).get(0))
                .contains("saved[1]: within prepareToSwap() at " + lineOf("TwoPuts", "env().tagged"));
    }

    @Test
    void aWriteThroughAnAliasIsNotBlamedOnAnotherLine() throws Exception {
        assertThat(evidenceOf("ByAlias", SWAP_OUT).get(0)).contains("saved[1]: within prepareToSwap()");
    }

    @Test
    void neitherAFailedCompareAndExchangeNorTheChildsPteIsAWriteOfTheWrongPte() throws Exception {
        String steps = "bounds order=1 cont=2; mmap len=2; large.fault order=1; batch.free; fork child=B; "
                + "batch.fork race=store:A:v0:write1";
        String exchange = lineOf("LosesRace", "env.exchange(mm, i, readOnly)") + ", exchange()";

        assertThat(evidenceOf("LosesRace", steps))
                .contains(
                        "first write after the racing access: " + exchange,
                        "last write to v0 of A: " + exchange + ", in step 5");
    }

    @Test
    void aWriteThatIsMissingGivesNoGuess() throws Exception {
        assertThat(evidenceOf("WritesNothing", SWAP_IN)).isEmpty();
        assertThat(evidenceOf("SavesNothing", SWAP_OUT)).isEmpty();
    }

    @Test
    void anEndlessLoopHasThePlaceWhereItWasStopped() throws Exception {
        assertThat(evidenceOf("Spins", SWAP_OUT)).containsExactly("stopped at " + lineOf("Spins", "while (slot"));
    }

    @Test
    void aStepFileNeverStoresTheStaleTag() throws Exception {
        UserDesign design = UserDesign.load("example.CopiesBack", List.of(classes));
        String steps = "mmap mte=yes; fault; stg tag=7; fork child=B; finish; cow.copy; cow.map";

        assertThat(CompiledDesigns.run(design, Compare.REFINEMENT, steps)).isNotNull();
    }
}
