package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.KernelSource;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs random tests on Debian's kernel sources, fetched unless cached: mvn -Pkernel. */
@Tag("tree")
class KernelFilesTest {
    /** The tag and page table sources. */
    private static final List<String> KEPT = List.of(
            "arch/arm64/mm",
            "arch/arm64/kernel",
            "arch/arm64/include",
            "arch/sparc/kernel",
            "arch/sparc/include",
            "include/asm-generic",
            "include/linux");

    private static final String ATOMIC_CLEAR = "ptent = __ptep_get_and_clear(mm, addr, ptep);";
    private static final String PLAIN_CLEAR = "ptent = __ptep_get(ptep); __pte_clear(mm, addr, ptep);";
    private static final String FLUSH = "__flush_tlb_range(&vma, start_addr, addr, PAGE_SIZE, true, 3);";

    @TempDir
    private Path out;

    private Path tree;

    private void fetch(String version) {
        KernelCache cache = KernelCache.standard();
        tree = cache.root().resolve("sources").resolve(version);
        if (!Files.isDirectory(tree)) {
            new Setup(cache, new Mirror(null, Mirror.KEYRING, /* expired= */ true), _ -> {}, _ -> {}, Stop.NEVER)
                    .sources(version, tree, KEPT);
        }
    }

    /** The summary of the first failure after shrinking, or PASS. */
    private String check(String... files) throws SourceException {
        return check(_ -> true, files);
    }

    private String check(Predicate<RandomSearch.FailingRun> wanted, String... files) throws SourceException {
        List<Path> sources = Stream.of(files).map(tree.resolve("arch")::resolve).toList();
        SourceDesign design = SourceDesign.of(new SourceDesign.Request(sources, tree, null));
        List<Preset> presets = Presets.forRandomTests().stream()
                .filter(preset -> design.skipReason(preset.bounds()) == null)
                .map(preset -> DesignPresets.withProfileOfDesign(preset, design))
                .toList();
        assertThat(presets).isNotEmpty();
        for (Preset preset : presets) {
            RandomSearch search = new RandomSearch(preset, design, Compare.STATE);
            RandomSearch.FailingRun found =
                    search.run(0, Limit.ofSteps(100_000 / presets.size()), Progress.NONE, wanted);
            if (found != null) {
                return new RandomFailureShrinker(0, Stop.NEVER)
                        .shrink(design, Compare.STATE, found)
                        .divergence()
                        .summary();
            }
        }
        return "PASS";
    }

    private String contpte() throws IOException {
        fetch("6.12");
        return Files.readString(tree.resolve(KernelSource.CONTPTE.path()));
    }

    /** The model's part of {@code linux check --tree}, for a series between these two versions of contpte.c. */
    private RunResult checkSeries(String before, String after) {
        Overlay base = new Overlay(
                new TreeMap<>(Map.of(KernelSource.CONTPTE.path(), new Overlay.Entry(Overlay.Kind.FILE, before))));
        Series series = new Series(
                "test",
                base,
                List.of(),
                List.of(new Series.FileChange(
                        KernelSource.CONTPTE.path(), before, after, /* onDisk= */ before, List.of())));
        RunContext context = new RunContext(
                Budget.DEFAULT, 0, null, out, /* html= */ false, (_, _, _) -> {}, Stop.NEVER, Baseline.NONE, _ -> {});
        return new AffectedFilesCheck(null).check(KernelSource.CONTPTE.path(), tree, series, context);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                ATOMIC_CLEAR + "|" + PLAIN_CLEAR + "|NoLostDirtyBit",
                "__flush_tlb_range(&vma|if (0) __flush_tlb_range(&vma|BreakBeforeMake",
                "__flush_tlb_range(&vma|if (cpu_has_hw_af()) __flush_tlb_range(&vma|BreakBeforeMake",
                "addr, PAGE_SIZE, true, 3)|addr, PAGE_SIZE, 3, TLBF_NOBROADCAST)|BreakBeforeMake",
                "goto retry;|;|LocklessReadIsConsistent"
            })
    void wrongEditOfContpteFails(String text, String replacement, String rule) throws IOException {
        String original = contpte();
        assertThat(checkSeries(original, original.replace(text, replacement)).tests())
                .anyMatch(test -> test.isNewFailure() && test.signature().contains(rule));
    }

    @Test
    void failureOfTheBaseIsKnownAndWritesNoFile() throws IOException {
        String broken = contpte().replace(ATOMIC_CLEAR, PLAIN_CLEAR);
        String flushTwice = "if (system_supports_bbml2_noabort()) " + FLUSH + " " + FLUSH;
        RunResult result = checkSeries(broken, broken.replace(FLUSH, flushTwice));
        assertThat(result.tests()).anyMatch(TestResult::isKnownFailure).noneMatch(TestResult::isNewFailure);
        assertThat(result.summary()).contains("contpte_convert ran with and without BBML2_NOABORT");
        assertThat(out).isEmptyDirectory();
    }

    /** The base loses the dirty bit of a racing store. Without the flush, the TLB also keeps that store's entry. */
    @Test
    void patchThatMakesAFailureOfTheBaseWorseFails() throws IOException {
        String broken = contpte().replace(ATOMIC_CLEAR, PLAIN_CLEAR);
        RunResult result = checkSeries(broken, broken.replace(FLUSH, "if (!system_supports_bbml2_noabort()) " + FLUSH));
        assertThat(result.tests())
                .anyMatch(test -> test.isNewFailure() && test.signature().contains("NoStaleTranslation"));
    }

    @Test
    void missingStubOrCompilerIsNoFailure() throws IOException {
        String original = contpte();
        String edited = original.replace("goto retry;", "if (jiffies) goto retry;");
        assertThatThrownBy(() -> checkSeries(original, edited))
                .isInstanceOf(Unsupported.class)
                .hasMessageMatching("contpte.c:.*stub headers.*'jiffies'");
        System.setProperty("pagetwin.env.PATH", out.toString());
        try {
            assertThatThrownBy(() -> checkSeries(original, edited))
                    .isInstanceOf(Unsupported.class)
                    .hasMessageStartingWith("clang 19 or newer");
        } finally {
            System.clearProperty("pagetwin.env.PATH");
        }
    }

    @Test
    void in73AgingMustHeedItsCount() throws IOException, SourceException {
        fetch("7.3");
        String original = Files.readString(tree.resolve(KernelSource.CONTPTE.path()));
        String edited = original.replaceFirst("(?s)(bool contpte_test_and_clear_young_ptes\\(.*?\\{)", "$1 nr = 1;");

        assertThat(check("arm64/mm/contpte.c")).isEqualTo("PASS");
        assertThat(check(Files.writeString(out.resolve("contpte.c"), edited).toString()))
                .isNotEqualTo("PASS");
    }

    @Test
    void flagIsSetBeforeTagsIn61() throws SourceException {
        fetch("6.1");
        assertThat(check("arm64/mm/mteswap.c")).startsWith("violates at step 11 (breaks FlagAfterTags)");
        assertThat(check("arm64/mm/copypage.c")).isEqualTo("PASS");
    }

    @Test
    void in612OnlyTheStoreOfSparcIsWrong() throws SourceException {
        fetch("6.12");
        assertThat(check("arm64/mm/mteswap.c")).isEqualTo("PASS");
        assertThat(check("arm64/kernel/mte.c", "arm64/mm/mteswap.c")).isEqualTo("PASS");
        assertThat(check("arm64/mm/copypage.c")).isEqualTo("PASS");
        assertThat(check("arm64/mm/contpte.c")).isEqualTo("PASS");
        assertThat(check(run -> run.divergence().failure() == FailureClass.CRASH, "sparc/kernel/adi_64.c"))
                .containsPattern("crashes at step 9: .* is leaked");
    }
}
