package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.csource.KernelSource;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Patches to a tag store of our own, with {@code --source} and as the first stage of a kernel check. */
@Needs({"clang-19", "wasm-ld-19", "patch"})
@Tag("slow")
class SourceRunnerTest {
    private static final String FILE = KernelSource.MTESWAP.path();
    private static final String SAVE = "record = tags;";
    private static final String HARMLESS_SAVE = "record = &tags[0];";
    private static final String LEAK = " (void)kmalloc(8, GFP_KERNEL);";
    private static final String LOSE_TAGS = " memset(tags, 0, MTE_PAGE_TAG_STORAGE);";

    @TempDir
    private Path temp;

    private static String storeWith(String save) throws IOException {
        try (InputStream in = SourceRunnerTest.class.getResourceAsStream("/source/tagstore.c")) {
            assertThat(in).isNotNull();
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).replace(SAVE, save);
        }
    }

    /** Writes a base and a patch, which differ in one place in {@code mte_save_tags}. */
    private void write(String before, String after) throws IOException {
        String base = storeWith(before);
        Output.write(temp.resolve("linux").resolve(FILE), base);
        String patched = storeWith(after);
        Output.write(
                temp.resolve("one.patch"),
                "--- a/%s\n+++ b/%s\n@@ -1,%d +1,%d @@\n"
                                .formatted(
                                        FILE,
                                        FILE,
                                        base.lines().count(),
                                        patched.lines().count())
                        + marked("-", base)
                        + marked("+", patched));
    }

    private static String marked(String sign, String text) {
        return text.lines().map(line -> sign + line + "\n").collect(Collectors.joining());
    }

    private CliRun onBase(Object... command) {
        List<Object> words = new ArrayList<>(List.of(command));
        words.addAll(List.of("--source", FILE, "--tree", temp.resolve("linux"), "--out", temp.resolve("out")));
        if (command[0].equals("check")) {
            words.addAll(List.of("--preset", "fork+swapoff", "--steps", 3000));
        }
        return LinuxCli.of(words.toArray());
    }

    private CliRun patched(Object... command) {
        List<Object> words = new ArrayList<>(List.of(command));
        words.addAll(List.of("--patch", temp.resolve("one.patch")));
        return onBase(words.toArray());
    }

    private static void assertCode(CliRun result, int code) {
        assertThat(result.code()).as(result.out() + result.err()).isEqualTo(code);
    }

    @Test
    void leakOfTheBaseIsNamedWithoutItsSteps() throws IOException {
        write(SAVE + LEAK, HARMLESS_SAVE + LEAK);
        CliRun check = patched("check");
        assertCode(check, ExitCode.PASS);
        assertThat(check.words())
                .contains("without the patch too: breaks NoLeakedTagStorage", "1 failure of the base set aside")
                .doesNotContain("mm=A");
        assertCode(patched("replay", "unuse-forgets-restore"), ExitCode.PASS);
        assertThat(temp.resolve("out").toFile().list()).isNullOrEmpty();
    }

    @Test
    void exhaustiveSearchEndsAtAFailureOfTheBase() throws IOException {
        write(SAVE + LOSE_TAGS, HARMLESS_SAVE + LOSE_TAGS);
        CliRun explore = patched("explore", "--preset", "swap+zap");
        assertCode(explore, ExitCode.INCONCLUSIVE);
        assertThat(explore.words()).contains("the base fails too").doesNotContain("mm=A");
        assertThat(temp.resolve("out").toFile().list()).isNullOrEmpty();
    }

    @Test
    void exhaustiveSearchFindsALeakOfEverySave() throws IOException {
        write(SAVE, SAVE + LEAK);
        CliRun symmetric = patched("explore", "--preset", "swap+zap");
        assertCode(symmetric, ExitCode.INCONCLUSIVE);
        assertThat(symmetric.err()).contains("use --symmetry off");
        assertCode(patched("explore", "--preset", "swap+zap", "--symmetry", "off"), ExitCode.FAIL);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            if (!tags) { if (record) tags = 0; record = 0; } | if (!tags) { if (record) tags = 0; }  | never ran
            memset(tags, 0, 0); smp_wmb();                   | smp_wmb(); memset(tags, 0, 0);        | smp_wmb
            smp_wmb();                                       | if (record) smp_wmb();                | smp_wmb
            ;                                                | (void)(u32)(unsigned long)tags;       | a cast to u32
            ;                                                | ~#ifdef CONFIG_OTHER~#endif~          | CONFIG_OTHER
            """)
    void aChangeThatNoRunCanJudgeIsInconclusive(String before, String after, String reason) throws IOException {
        write(SAVE + before, SAVE + after.replace('~', '\n'));
        CliRun replay = patched("replay", "unuse-forgets-restore");
        assertCode(replay, ExitCode.INCONCLUSIVE);
        assertThat(replay.words()).contains(reason);
    }

    @Test
    void theFileIsCompiledWithMteAndMayHaveAnyBytesInAComment() throws IOException {
        String source = storeWith(SAVE + " /* \u00e9 */\n#ifndef CONFIG_ARM64_MTE\n" + LOSE_TAGS + "\n#endif\n");
        write(SAVE, SAVE);
        Files.writeString(temp.resolve("linux").resolve(FILE), source, StandardCharsets.ISO_8859_1);
        assertCode(onBase("replay", "unuse-forgets-restore"), ExitCode.PASS);
    }

    @Test
    void bugBehindALeakOfTheBaseFails() throws IOException {
        write(SAVE + LEAK, SAVE + LEAK + LOSE_TAGS);
        CliRun check = patched("check");
        assertCode(check, ExitCode.FAIL);
        assertThat(check.words()).contains("breaks NoLostTags", "Without the patch these steps pass.");
        assertCode(patched("replay", temp.resolve("out")), ExitCode.FAIL);
    }

    /** Shrinking prefers tag 1, which the base loses too. */
    @Test
    void newFailureWithAnOldTitleIsNeitherExcusedNorShrunkIntoTheOldOne() throws IOException {
        write(SAVE + " if (tags[0] % 16 == 1)" + LOSE_TAGS, SAVE + LOSE_TAGS);
        Path baseline = temp.resolve("baseline");
        onBase("check", "--record-baseline", baseline);
        assertThat(Files.readString(baseline)).contains("NoLostTags");
        CliRun check = patched("check", "--baseline", baseline);
        assertCode(check, ExitCode.FAIL);
        assertThat(check.words()).contains("breaks NoLostTags", "Without the patch these steps pass.");
    }

    @Test
    void baselineThatWasRecordedWithThePatchAcceptsItsFailure() throws IOException {
        write(SAVE, SAVE + " if (tags[0] % 16 == 1)" + LOSE_TAGS);
        Path baseline = temp.resolve("baseline");
        patched("check", "--record-baseline", baseline);
        assertThat(Files.readString(baseline)).contains("only with the patch: ");
        assertCode(patched("check", "--baseline", baseline), ExitCode.PASS);
    }

    @Test
    void lineThatRunsOnlyWhereTheBaseFailsIsUntested() throws IOException {
        write(SAVE + " BUG_ON(record);", HARMLESS_SAVE + " BUG_ON(record);");
        CliRun check = patched("check");
        assertCode(check, ExitCode.INCONCLUSIVE);
        assertThat(check.words()).contains("changed by the patch but never ran", "the base fails too do not count");
    }

    @Test
    void otherFailureBehindACrashOfTheBaseIsUndecided() throws IOException {
        write(SAVE + " BUG_ON(tags[0] % 16 == 1);", SAVE + " if (tags[0] % 16 == 1)" + LOSE_TAGS);
        CliRun check = patched("check");
        assertCode(check, ExitCode.INCONCLUSIVE);
        assertThat(check.words()).contains("in steps in which the base fails earlier");
    }

    @Test
    void kernelCheckBeginsWithTheModel() throws IOException {
        try (FakeLinux linux = new FakeLinux(temp, "")) {
            write(SAVE, SAVE + LOSE_TAGS);
            CliRun fast = linux.run(temp, "check", "--patch=one.patch", "--out=out", "--html=html", "--fail-fast");
            assertCode(fast, ExitCode.FAIL);
            assertThat(fast.words())
                    .contains("mteswap.c in the model", "not built, because of --fail-fast", "--source " + FILE);
            assertThat(temp.resolve("html/index.html")).content().contains("mteswap.c in the model");
            assertThat(fast.words()).doesNotContain("Linux 0.0.0");

            CliRun whole = linux.run(temp, "check", "--patch=one.patch", "--out=out", "--steps=50");
            assertCode(whole, ExitCode.FAIL);
            assertThat(whole.err()).contains("FAIL: mteswap.c in the model: ", "the kernel check goes on");
            assertThat(whole.words()).contains("Linux 0.0.0");

            write(SAVE, SAVE + " kfree_later(tags);");
            CliRun refused = linux.run(temp, "check", "--patch=one.patch", "--out=out", "--steps=50", "--fail-fast");
            assertThat(refused.words()).contains("mteswap.c did not run: ", "kfree_later", "Linux 0.0.0");
        }
    }

    @ParameterizedTest
    @CsvSource({"arch/arm64/include/asm/mte.h, true", "include/linux/xarray.h, true", "include/linux/other.h, false"})
    void failureInTheModelIsOnlyADoubtIfTheSeriesChangesAStubbedHeader(String header, boolean isDoubted)
            throws IOException {
        try (FakeLinux linux = new FakeLinux(temp, "")) {
            write(SAVE, SAVE + LOSE_TAGS);
            Output.write(temp.resolve("linux").resolve(header), "int before;\n");
            Files.writeString(
                    temp.resolve("one.patch"),
                    "--- a/%1$s\n+++ b/%1$s\n@@ -1 +1 @@\n-int before;\n+int after;\n".formatted(header),
                    StandardOpenOption.APPEND);

            CliRun check = linux.run(temp, "check", "--patch=one.patch", "--out=out", "--steps=50", "--fail-fast");

            assertThat(check.code() == ExitCode.FAIL).as(check.out()).isEqualTo(!isDoubted);
            if (isDoubted) {
                assertThat(check.words())
                        .contains("INCONCLUSIVE: the tags that", "the model lacks the series' change to " + header);
            }
        }
    }

    @Test
    void headerAffectsItsFileIfTheTreeHasIt() throws IOException {
        Series series = new Series(
                "test",
                Overlay.NONE,
                List.of(),
                List.of(new Series.FileChange(
                        "arch/arm64/include/asm/pgtable.h", "a", "b", /* onDisk= */ "a", List.of())));
        assertThat(new AffectedFilesCheck(null).affectedFiles(temp, series)).isEmpty();
        Output.write(temp.resolve(KernelSource.CONTPTE.path()), "");
        Output.write(temp.resolve(KernelSource.ADI.path()), "");
        assertThat(new AffectedFilesCheck(null).affectedFiles(temp, series))
                .containsExactly(KernelSource.CONTPTE.path());
    }
}
