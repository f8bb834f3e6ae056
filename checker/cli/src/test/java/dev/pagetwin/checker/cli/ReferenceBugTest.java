package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.pagetwin.checker.common.result.ExitCode;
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
import dev.pagetwin.spec.op.Fault;
import dev.pagetwin.spec.op.Mmap;
import dev.pagetwin.spec.op.Op;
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
        CliRun run = CliRun.of("run", steps(), "--design=mte-slab", "--out", temp);
        assertThat(run.code()).as(run.toString()).isEqualTo(0);
    }

    @Test
    void theReferenceScrubsWhereItSavesAtWritebackToo() {
        Profile scrubsAndSavesBySlot =
                new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, Profile.Device.SYNC, /* scrub= */ true);
        List<Op> steps = List.of(
                new Mmap(MmId.of(0), Va.of(0), 1, Prot.RW, /* mte= */ false),
                new Fault(MmId.of(0), Va.of(0), /* write= */ true, Pfn.of(0)));
        assertThatCode(() -> ReferenceBug.ruleOut(
                        new Bounds(1, 1, 1, 1, 1, 2, 1, scrubsAndSavesBySlot), StoreDesign.SLAB, steps))
                .doesNotThrowAnyException();
    }

    @Test
    @Tag("slow")
    void aReferenceThatThrowsGivesAnInternalError() throws Exception {
        breakPath("LargeSwapIn", "exists \\?", "true ?");
        CliRun run = withBrokenReference("run", steps().toString(), "--design=mte-slab", "--out=" + temp);
        assertThat(run.out()).contains("a bug of pagetwin, and not of mte-slab").doesNotContain("FAIL");
        assertThat(run.code()).isEqualTo(ExitCode.INTERNAL);

        CliRun onReference = withBrokenReference("run", steps().toString(), "--out=" + temp);
        assertThat(onReference.words())
                .containsPattern("LargeSwapIn.java:\\d+.*: \\w*IndexOutOfBoundsException: Index")
                .containsPattern("to open: \\w+.java:\\d+, in ");
    }

    @Test
    @Tag("slow")
    void itsCounterexampleFailsUntilTheReferenceIsFixed() throws Exception {
        breakPath("Unuse", "[\\w.]+\\.swapRestore\\(.*", "");
        assertThat(withBrokenReference("check", "--design=mte", "--out=" + temp).code())
                .isEqualTo(ExitCode.FAIL);
        String file = CexFiles.below(temp).get(0).toString();

        assertThat(withBrokenReference("replay", file).code()).isEqualTo(ExitCode.FAIL);
        assertThat(withBrokenReference("replay", file, "--design=mte-slab").code())
                .isEqualTo(ExitCode.INTERNAL);
        assertThat(CliRun.of("replay", file).words()).endsWith("PASS: 1 PASS");
    }

    @Test
    @Tag("slow")
    void seededBugsThatFailForTheSameCauseAreOnlyCounted() throws Exception {
        breakPath("Release", "[\\w.]+\\.swapInvalidatePage\\(.*", "");
        assertThat(withBrokenReference("check", "--out=" + temp).words())
                .containsPattern("FAIL: mte in .* \\d+ counterexamples do not reproduce$")
                .doesNotContain("the file says");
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
        breakPath("Zap", "k\\.arch\\.zapPte\\(.*", "");
        CliRun found = withBrokenReference("check", "--design=" + TrackingHooks.class.getName(), "--out=" + temp);
        assertThat(found.out()).contains("impl/path/Zap.java", "copy it to counterexamples/fixed");
        String file = CexFiles.below(temp).get(0).toString();

        assertThat(withBrokenReference("replay", file).code()).isEqualTo(ExitCode.FAIL);
        assertThat(CliRun.of("replay", file).words()).endsWith("PASS: 1 PASS");
    }

    private void breakPath(String name, String regex, String replacement) throws IOException {
        breakClass("path/", name, regex, replacement);
    }

    private void breakClass(String directory, String name, String regex, String replacement) throws IOException {
        String source =
                Files.readString(ROOT.resolve("impl/src/main/java/dev/pagetwin/impl/" + directory + name + ".java"));
        assertThat(source).containsPattern(regex);
        CompiledDesigns.compile(temp, Map.of(name, source.replaceAll(regex, replacement)), "-parameters");
    }

    private CliRun withBrokenReference(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Dpagetwin.root=" + ROOT,
                "-cp",
                temp + File.pathSeparator + System.getProperty("java.class.path"),
                Main.class.getName()));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new CliRun(process.waitFor(), output, "");
    }
}
