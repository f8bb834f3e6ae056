package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.setup.KernelCache;
import dev.pagetwin.checker.linux.setup.Mirror;
import dev.pagetwin.checker.linux.setup.Setup;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.search.Hunt;
import dev.pagetwin.checker.model.search.Limit;
import dev.pagetwin.checker.model.search.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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

    private Path tree;

    private void fetch(String version) {
        String given = System.getProperty("pagetwin.kernel.cache", "");
        KernelCache cache = given.isEmpty() ? KernelCache.standard() : KernelCache.at(Path.of(given));
        tree = cache.root().resolve("sources").resolve(version);
        if (!Files.isDirectory(tree)) {
            new Setup(
                            cache,
                            new Mirror(null, Mirror.KEYRING, /* expired= */ true),
                            line -> {},
                            activity -> {},
                            Stop.NEVER)
                    .sources(version, tree, KEPT);
        }
    }

    /** The summary of the first failure after shrinking, or PASS. */
    private String check(String... files) throws SourceException {
        return check(unused -> true, files);
    }

    private String check(Predicate<RandomSearch.Found> wanted, String... files) throws SourceException {
        List<Path> sources = Stream.of(files).map(tree.resolve("arch")::resolve).toList();
        SourceDesign design = SourceDesign.of(new SourceDesign.Request(sources, tree, null));
        List<Preset> presets = Presets.DEFAULT.stream()
                .filter(preset -> design.skipReason(preset.bounds()) == null)
                .map(preset -> DesignPresets.fitting(preset, design))
                .toList();
        assertThat(presets).isNotEmpty();
        for (Preset preset : presets) {
            RandomSearch search = new RandomSearch(preset, design, Compare.STATE);
            RandomSearch.Found found = search.run(0, Limit.ofSteps(100_000 / presets.size()), Progress.NONE, wanted);
            if (found != null) {
                return new Hunt(0, Stop.NEVER)
                        .design(design, Compare.STATE, found)
                        .divergence()
                        .summary();
            }
        }
        return "PASS";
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
