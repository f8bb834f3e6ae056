package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.design.hooks.TrackingHooks;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A bug of the reference implementation is not blamed on the design that runs on it. */
class ReferenceBugTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));

    @TempDir
    private Path temp;

    /** A large swap-in whose slots would lie past the end of the device. */
    private Path steps() throws IOException {
        return Files.writeString(temp.resolve("past-the-end.steps"), """
                bounds slots=1 order=1
                profile device=sync
                mmap len=2 mte=yes
                fault
                reclaim.add-to-swap
                reclaim.unmap
                reclaim.writeback
                reclaim.drop
                swap-in.lookup
                large-swap-in.read page=p0 order=1 bypass=no = rejected slot-unused
                """);
    }

    @Test
    void theReferenceRejectsASwapInPastTheEndOfTheDevice() throws IOException {
        CliRun run = CliRun.of("replay", steps(), "--design=mte-slab", "--out", temp);
        assertThat(run.code()).as(run.toString()).isEqualTo(0);
    }

    /** shmem would then find its page in a large folio, which neither side models. */
    @Test
    void aLargeSwapInLeavesASlotOfShmemAlone() throws IOException {
        Path steps = Files.writeString(temp.resolve("shmem-slot.steps"), """
                bounds vas=2 pages=2 slots=2 offsets=1 order=1
                profile device=sync
                mmap len=2 mte=yes
                fault
                reclaim.add-to-swap
                reclaim.unmap
                reclaim.writeback
                reclaim.drop
                swap-in.lookup
                shmem.add off=o0 page=p0
                pageout.isolate page=p0
                pageout.writepage page=p0 slot=s1
                reclaim.writeback
                reclaim.drop
                large-swap-in.read page=p0 order=1 bypass=no = rejected file-backed
                """);
        CliRun run = CliRun.of("replay", steps, "--out", temp);
        assertThat(run.code()).as(run.toString()).isEqualTo(0);
    }

    @Test
    void theReferenceScrubsWhereItSavesAtWritebackToo() {
        Profile scrubsAndSavesBySlot =
                new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, Profile.Device.SYNC, /* scrub= */ true);
        List<Op> steps = List.of(
                new Mmap(MmId.of(0), Va.of(0), 1, Prot.RW, /* mte= */ false),
                new Fault(MmId.of(0), Va.of(0), /* write= */ true, Pfn.of(0)));
        assertThatCode(() -> ReferenceBug.throwIfReferenceFailsToo(
                        new Bounds(1, 1, 1, 1, 1, 2, 1, scrubsAndSavesBySlot), StoreDesign.SLAB, steps))
                .doesNotThrowAnyException();
    }

    @Test
    @Tag("slow")
    void aReferenceThatThrowsFailsUnderItsOwnName() throws Exception {
        breakPath("large", "LargeSwapIn", "first \\+ i >= k\\.geometry\\.slots\\(\\)", "false");
        CliRun run = withBrokenReference("replay", steps().toString(), "--design=mte-slab", "--out=" + temp);
        assertFailsWithAFile(run, "a bug of the reference implementation, and not of mte-slab", "FAIL: mte crashes");

        CliRun onReference = withBrokenReference("replay", steps().toString(), "--out=" + temp);
        assertThat(onReference.words())
                .containsPattern("LargeSwapIn.java:\\d+.*: \\w*IndexOutOfBoundsException: Index")
                .containsPattern("thrown at \\w+.java:\\d+, in ");
    }

    @Test
    @Tag("slow")
    void itsCounterexampleFailsUntilTheReferenceIsFixed() throws Exception {
        breakPath("swap", "Unuse", "[\\w.]+\\.swapRestore\\(.*", "");
        assertThat(withBrokenReference("check", "--design=mte", "--out=" + temp).code())
                .isEqualTo(ExitCode.FAIL);
        String file = CexFiles.listFilesBelow(temp).get(0).toString();

        assertThat(withBrokenReference("replay", file).code()).isEqualTo(ExitCode.FAIL);
        assertThat(withBrokenReference("replay", file, "--design=mte-slab").words())
                .contains("and not of mte-slab", "FAIL: mte ");
        assertThat(CliRun.of("replay", file).words()).endsWith("PASS: 1 test passed");
    }

    @Test
    @Tag("slow")
    void aFailureEndsTheCheckBeforeTheSeededBugs() throws Exception {
        breakPath("shared", "Release", "[\\w.]+\\.swapInvalidatePage\\(.*", "");
        assertThat(withBrokenReference("check", "--out=" + temp).words())
                .containsPattern("FAIL: mte in \\S+ breaks NoLeakedTagStorage in ")
                .doesNotContain("the file says", "counterexamples/mte");
        // Named files run first. Those that fail for the same cause are only counted.
        String named = "--counterexamples=" + ROOT.resolve("counterexamples/mte/swap");
        assertThat(withBrokenReference("check", named, "--out=" + temp).words())
                .containsPattern("FAIL: mte in .* \\d+ replayed files fail .*; fix the failure first$");
    }

    /** The progress check restores a snapshot after each step. */
    @Test
    @Tag("slow")
    void aCrashInTheProgressCheckIsAFailure() throws Exception {
        breakClass("", "Kernel", "public void restore\\(.*", "$0 int[] empty = {}; empty[0]++;");
        Path file = SeededBugs.ALL.stream()
                .filter(bug -> bug.compare() == Compare.PROGRESS)
                .findFirst()
                .orElseThrow()
                .file();
        CliRun run = withBrokenReference("replay", file.toString());
        assertThat(run.words()).contains("ArrayIndexOutOfBoundsException");
        assertThat(run.code()).as("%s", run).isEqualTo(ExitCode.FAIL);
    }

    /** arm64 does not need this hook, so only a design of the suite shows that its call is missing. */
    @Test
    @Tag("slow")
    void aFailureOfADesignOfTheSuiteIsKeptLikeOneOfTheReference() throws Exception {
        breakPath("vma", "Zap", "k\\.arch\\.zapPte\\(.*", "");
        CliRun found = withBrokenReference("check", "--design=" + TrackingHooks.class.getName(), "--out=" + temp);
        assertThat(found.out()).containsPattern("\\bZap\\b").contains(" ran impl/", "copy it to counterexamples/fixed");
        String file = CexFiles.listFilesBelow(temp).get(0).toString();

        assertThat(withBrokenReference("replay", file).code()).isEqualTo(ExitCode.FAIL);
        assertThat(CliRun.of("replay", file).words()).endsWith("PASS: 1 test passed");
    }

    /** The design of a file in counterexamples/fixed keeps its tags in the same store. */
    @Test
    @Tag("nightly")
    void aLeakInTheTagStoreGivesTheSameFileOnAnyNumberOfThreads() throws Exception {
        breakClass("arch/mte/store/", "MapTagStore", "saved.removeKey\\(key\\);", "");
        CliRun run = withBrokenReference("check", "--threads=1", "--progress=none");
        assertFailsWithAFile(run, "FAIL: mte in ", "breaks NoLeakedTagStorage");
        assertSameReport(withBrokenReference("check", "--threads=3", "--progress=none"), run);
    }

    /** Only the suite runs this store, and it fails in many of the suite's runs. */
    @Test
    @Tag("nightly")
    void theSuiteGivesTheSameFailureOnAnyNumberOfThreads() throws Exception {
        breakClass("arch/mte/store/", "CompressedTagStore", "public void remove\\(.*", "$0 key++;");
        String fewFiles = "--counterexamples=" + Files.createDirectory(temp.resolve("few"));
        CliRun.committed(temp.resolve("few"), "unuse-forgets-restore");
        CliRun run = withBrokenReference("check", "--steps=10000", fewFiles, "--threads=1", "--progress=none");
        assertThat(run.words()).contains("FAIL: mte-compressed in ");
        assertSameReport(
                withBrokenReference("check", "--steps=10000", fewFiles, "--threads=3", "--progress=none"), run);
    }

    @Test
    @Tag("slow")
    void aCrashAtBootFails() throws Exception {
        breakClass("", "Kernel", "core.mms.create\\(0\\);", "core.mms.create(-1);");
        String file = assertFailsWithAFile(withBrokenReference("check"), "Kernel.java:", "while it boots");
        assertThat(withBrokenReference("replay", file).code()).isEqualTo(ExitCode.FAIL);
        assertThat(CliRun.of("replay", file).code()).isEqualTo(ExitCode.PASS);
        // jqwik draws the tag store.
        assertThat(propertyWithBrokenReference().words())
                .containsPattern("FAIL: mte(-slab|-compressed)? crashes")
                .contains("to replay:");
    }

    @Test
    @Tag("nightly")
    void anEndlessLoopFails() throws Exception {
        breakPath(
                "swap", "Unuse", "[\\w.]+\\.swapRestore\\(.*", "while (k.geometry.slots() > 0) { k.swap.hashCode(); }");
        String file = assertFailsWithAFile(withBrokenReference("check"), "does not return from restore in Unuse.java");
        assertThat(CliRun.of("replay", file).code()).isEqualTo(ExitCode.PASS);
    }

    @Test
    @Tag("nightly")
    void anEndlessLoopAtBootFails() throws Exception {
        breakClass("", "Kernel", "core.mms.create\\(0\\);", "while (geometry.slots() > 0) { design.hashCode(); }");
        assertFailsWithAFile(withBrokenReference("check", "--threads=1"), "does not return from", "while it boots");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "''|Kernel|core.mms.create\\(0\\);|new ArrayList<String>(-1);|Illegal Capacity",
                "''|Kernel|core.frames.setListener.*|listener.toString().charAt(-1);|while it boots",
                "path/vma/|Zap|k.mms.pins\\(\\).markUnmapped.*|while (mm >= 0) { k.mms.setPte(mm, va, pte); clear(mm, va, reason); }|does not return from zap",
                "path/vma/|Zap|return ResultCode.OK;|return -77;|which is no ResultCode"
            })
    @Tag("nightly")
    void anUnusualBugFails(String directory, String name, String regex, String bug, String text) throws Exception {
        breakClass(directory, name, regex, bug);
        assertFailsWithAFile(withBrokenReference("check", "--design=mte"), text);
    }

    @Test
    @Tag("nightly")
    void aFailureThatDoesNotRepeatFails() throws Exception {
        breakPath(
                "access",
                "Ldg",
                "public long ldg\\(.*",
                "private static int calls; $0 if (++calls == 1000) { return ResultCode.OK; }");
        assertFailsWithAFile(withBrokenReference("check", "--design=mte", "--threads=1"), "Look for a static field");
    }

    /** No invariant and no implementation depends on the core, so only its own stage can fail. */
    @Test
    @Tag("nightly")
    void checkPrintsTheStepsThatBreakTheCore() throws Exception {
        breakFile("spec/src/main/java/dev/pagetwin/spec/core/", "TaggedSwap", ".*// invalidate: arch_.*", "");
        CliRun run = withBrokenReference("check", "--progress=none");
        assertThat(run.words()).contains("breaks noLeakedTags at step 6", "1 fault(", "writeback(", "FAIL: ");
        assertThat(run.code()).as("%s", run).isEqualTo(ExitCode.FAIL);
    }

    private static void assertSameReport(CliRun first, CliRun second) {
        String seconds = ", \\d+ s ";
        assertThat(first.words().replaceFirst(seconds, " "))
                .isEqualTo(second.words().replaceFirst(seconds, " "));
    }

    /** Returns the name of the one file. */
    private String assertFailsWithAFile(CliRun run, String... texts) {
        assertThat(run.code()).as("%s", run).isEqualTo(ExitCode.FAIL);
        assertThat(run.words()).contains(texts);
        List<Path> files = CexFiles.listFilesBelow(temp);
        assertThat(files).hasSize(1);
        assertThat(run.words()).contains(files.get(0).getFileName().toString());
        return files.get(0).toString();
    }

    /** Runs the first property of the implementation, and prints its failure. */
    static final class FirstProperty {
        public static void main(String[] arguments) throws ClassNotFoundException {
            Class<?> test = Class.forName("dev.pagetwin.checker.jqwik.ImplementationTest");
            System.out.println(
                    Jqwik.run(test, "followsTheSpecification", Path.of("")).failure());
        }
    }

    private CliRun propertyWithBrokenReference() throws Exception {
        return withBrokenReference(FirstProperty.class);
    }

    private void breakPath(String chapter, String name, String regex, String replacement) throws IOException {
        breakClass("path/" + chapter + "/", name, regex, replacement);
    }

    private void breakClass(String directory, String name, String regex, String replacement) throws IOException {
        breakFile("impl/src/main/java/dev/pagetwin/impl/" + directory, name, regex, replacement);
    }

    private void breakFile(String directory, String name, String regex, String replacement) throws IOException {
        String source = Files.readString(ROOT.resolve(directory + name + ".java"));
        assertThat(source).containsPattern(regex);
        CompiledDesigns.compile(temp, Map.of(name, source.replaceAll(regex, replacement)), "-parameters");
    }

    private CliRun withBrokenReference(String... arguments) throws Exception {
        return withBrokenReference(Main.class, arguments);
    }

    private CliRun withBrokenReference(Class<?> program, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Dpagetwin.root=" + ROOT,
                "-cp",
                temp + File.pathSeparator + System.getProperty("java.class.path"),
                program.getName()));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command)
                .directory(temp.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new CliRun(process.waitFor(), output, "");
    }
}
