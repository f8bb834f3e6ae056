package dev.pagetwin.checker.model.explore.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.check.CoreCheck;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.explore.StorageTieModel;
import dev.pagetwin.checker.model.explore.SwapTieModel;
import dev.pagetwin.checker.model.explore.TieModel;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The searches of the cores can fail. Each test compiles one file of the specification with a mistake. */
@Tag("slow")
public class CoreMistakesTest {
    @TempDir
    private Path temp;

    static Path source(String name) {
        return Path.of(System.getProperty("pagetwin.root"), "spec/src/main/java/dev/pagetwin/spec", name + ".java");
    }

    /** Each case deletes the line with this comment. Those of the last two cores are the bugs of the five reviews. */
    @ParameterizedTest
    @CsvSource({
        "TaggedSwap, save:, noLostTags at step 7",
        "TaggedSwap, restore:, noLostTags at step 9",
        "TaggedSwap, invalidate:, noLeakedTags at step 6",
        "ContpteBlocks, unfold first, blocksAreConsistent at step 4",
        "ContpteBlocks, strip, blocksAreConsistent at step 6",
        "ContpteBlocks, flush first, noTlbConflict at step 7",
        "DynamicTagStorage, not too little, tagsHaveStorage at step 4",
        "DynamicTagStorage, not too much, noLeakedStorage at step 1"
    })
    void aCoreFailsWithoutALine(String core, String comment, String failure) throws Exception {
        assertThat(searchWith("core/" + core, ".*; // " + comment + ".*", "", core))
                .endsWith("breaks " + failure);
    }

    /** Only a folio that spans two physical blocks tells these two conditions apart. */
    @Test
    void aFoldMustCompareThePhysicalBlockAndNotOnlyTheFolio() throws Exception {
        String sameBlock = Pattern.quote("page.block() == sample.page().block() && ");
        assertThat(searchWith("core/ContpteBlocks", sameBlock, "", "ContpteBlocks"))
                .endsWith("breaks blocksAreConsistent at step 3");
    }

    /** Each case has a file, a piece of its text, the replacement, and a preset. */
    static Stream<Arguments> mistakes() {
        return Stream.of(
                // The slot is freed before its tags are restored.
                Arguments.of(
                        "op/shared/Mapping",
                        "= restoreFolio(m,",
                        "= restoreFolio(Release.swapFree(m.withMm(mm, m.mm(mm).withoutPte(va)), slot),",
                        "swap+zap"),
                // A failed save leaves the page clean.
                Arguments.of(
                        "op/swap/Reclaim",
                        "Folios.unlock(undone,",
                        "Folios.unlock(undone.withFolio(page, undone.folio(page).withDirty(false)),",
                        "swap+zap"),
                // fork skips a PTE.
                Arguments.of("op/fork/Fork", "va.index() >= from", "va.index() > from", "swap+fork+zap"),
                // A COW fault that retries leaks its copy.
                Arguments.of("op/fork/Cow", "Release.put(out, call.to())", "out", "swap+fork+zap"),
                // zap takes a page that others need out of the swap cache.
                Arguments.of(
                        "op/vma/Zap",
                        "out : Release.putAfterUnmap(out, cached)",
                        "out : Release.deleteFromSwapCache(out, cached)",
                        "swap+fork+zap"),
                // zap begins before its range.
                Arguments.of(
                        "op/vma/Zap",
                        "space.firstPopulated(call.first(),",
                        "space.firstPopulated(Va.of(0),",
                        "tiny-pair"),
                // No slot is ever freed.
                Arguments.of(
                        "op/shared/Release",
                        "out.withSlot(slot, skipsSlotCache ? Slot.FREE : Slot.IN_SLOT_CACHE)",
                        "out",
                        "swap+zap"),
                // swapoff ends while a slot is in use.
                Arguments.of("op/swap/Swapoff", "m.anySlotInUse(device) ? SLOT_IN_USE : null", "null", "swap+swapoff"),
                // A block is taken for tags while it holds data.
                Arguments.of("op/tagstorage/Storage", "? null : BLOCK_IN_USE", "? null : null", "tiny-storage-alloc"),
                // A reservation ends after the first of its blocks.
                Arguments.of("op/tagstorage/Storage", "nextIndex < blocks.size()", "false", "tiny-storage-alloc-large"),
                // The allocator hands out a block that holds tags.
                Arguments.of("op/shared/Folios", "m.unavailableForData(page.plus(i))", "false", "tiny-storage-alloc"),
                // mprotect makes a tagged PTE valid before its page has storage.
                Arguments.of(
                        "op/shared/Mapping",
                        "entry.exposesTags() && !m.hasStorage(entry.page())",
                        "false",
                        "tag-storage+mprotect+ptrace"));
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    void aMistakeInAnOperationFails(String file, String text, String mistake, String preset) throws Exception {
        assertThat(searchWith(file, Pattern.quote(text), mistake, preset))
                .containsPattern("(differs from its short specification|throws .*) at step");
    }

    private String searchWith(String file, String regex, String mistake, String preset) throws Exception {
        String text = Files.readString(source(file));
        assertThat(text).containsPattern(regex);
        CompiledDesigns.compile(
                temp, Map.of(file.replaceFirst(".*/", ""), text.replaceFirst(regex, mistake)), "-parameters");
        return CompiledDesigns.searchAmong(temp, getClass(), preset);
    }

    /** Runs among the classes that have the mistake. The name is that of a core, or of a preset that is tied to one. */
    public static String search(String name) {
        for (SizedCore core : CoreSizes.all()) {
            if (core.core().equals(name)) {
                return CoreCheck.describeSearch(core, CoreExplorer.explore(core, Stop.NEVER))
                        .message();
            }
        }
        Preset preset = Presets.get(name);
        TieModel model = StorageTieModel.covers(preset) ? new StorageTieModel(preset) : new SwapTieModel(preset);
        return CoreCheck.describeSearch(model, new Search(model, Options.defaults()).run())
                .message();
    }
}
