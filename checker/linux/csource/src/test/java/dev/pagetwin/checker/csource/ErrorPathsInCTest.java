package dev.pagetwin.checker.csource;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.fixture.Needs;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.preset.Presets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A tag store in C gets the failing allocations, lock rules and coverage of one in Java. */
@Needs({"clang-19", "wasm-ld-19"})
class ErrorPathsInCTest {
    private static final String FILE = "store.c";

    private static final String STORE = """
            #include <asm/mte.h>

            static DEFINE_XARRAY(by_slot);
            static DEFINE_SPINLOCK(stats_lock);

            int mte_save_tags(struct page *source)
            {
                void *buffer, *replaced;

                if (!page_mte_tagged(source))
                    return 0;
                buffer = kmalloc(MTE_PAGE_TAG_STORAGE, GFP_KERNEL);
                if (!buffer)
                    return -ENOMEM;
                mte_save_page_tags(page_address(source), buffer);
                spin_lock(&stats_lock);
                replaced = xa_store(&by_slot, page_swap_entry(source).val, buffer, GFP_ATOMIC);
                spin_unlock(&stats_lock);
                if (WARN_ON(xa_is_err(replaced))) {
                    kfree(buffer);
                    return xa_err(replaced);
                }
                kfree(replaced);
                return 0;
            }

            void mte_restore_tags(swp_entry_t slot, struct page *target)
            {
                void *buffer = xa_load(&by_slot, slot.val);

                if (buffer && try_page_mte_tagging(target)) {
                    mte_restore_page_tags(page_address(target), buffer);
                    set_page_mte_tagged(target);
                }
            }

            void mte_invalidate_tags(int type, pgoff_t offset)
            {
                xa_lock(&by_slot);
                kfree(__xa_erase(&by_slot, swp_entry(type, offset).val));
                xa_unlock(&by_slot);
            }

            void mte_invalidate_tags_area(int type)
            {
            }
            """;

    @TempDir
    Path directory;

    private SourceDesign patched(String old, String replacement) throws Exception {
        assertThat(STORE).containsOnlyOnce(old);
        Path file = Files.writeString(directory.resolve(FILE), STORE);
        return SourceDesign.of(
                new SourceDesign.Request(List.of(file), directory, _ -> Map.of(FILE, STORE.replace(old, replacement))));
    }

    private static Divergence search(SourceDesign design) {
        RunSchedule schedule = new RunSchedule(design, Compare.REFINEMENT, Presets.presetOrFamily("swap"), List.of());
        RandomSearch.FailingRun found =
                new RandomSearch(schedule, BatchWorkers.threads(1)).run(0, Limit.ofSteps(20_000), Progress.NONE);
        return found == null ? null : found.divergence();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            kfree(buffer);            |                                                   | NoLeakedTagStorage     | is leaked
            return xa_err(replaced);  | return 0;                                         | NoLostTags             |
            return -ENOMEM;           | { spin_lock(&stats_lock); return -ENOMEM; }       | HooksReleaseTheirLocks | held: stats_lock at store.c:14
            xa_lock(&by_slot);        |                                                   | HooksReturn            | not held: by_slot at store.c:41
            kfree(replaced);          | WARN_ON(!replaced); kfree(replaced);              | HooksReturn            | WARN(!replaced)
            xa_lock(&by_slot);        | if (!spin_trylock(&stats_lock)) return; spin_unlock(&stats_lock); xa_lock(&by_slot); | NoLeakedTagStorage |
            kfree(replaced);          | kfree(replaced); replaced = kmalloc(4, GFP_KERNEL); if (replaced) WARN_ON(*(int *)replaced); kfree(replaced); | HooksReturn | WARN
            __xa_erase                | xa_erase                                          | HooksReturn            | which it holds already
            xa_unlock(&by_slot);      | spin_lock(&stats_lock); spin_unlock(&stats_lock); xa_unlock(&by_slot); | LocksHaveOneOrder | by_slot at store.c:17 under stats_lock at store.c:16
            """)
    @Tag("slow")
    void findsTheBug(String old, String replacement, String property, String message) throws Exception {
        Divergence failure = search(patched(old, Objects.toString(replacement, "")));
        assertThat(failure.broken()).contains(property);
        assertThat(failure.differences().get(0).impl()).contains(Objects.toString(message, ""));
    }

    @Test
    @Tag("slow")
    void aTrylockInTheOtherOrderAndAWarningOfAnInjectedFailurePass() throws Exception {
        SourceDesign design = patched(
                "xa_unlock(&by_slot);",
                "if (spin_trylock(&stats_lock)) spin_unlock(&stats_lock); xa_unlock(&by_slot);");
        assertThat(search(design)).isNull();
        assertThat(design.scope().untestedParts()).isEmpty();
        assertThat(design.scope().notes()).noneMatch(note -> note.contains("lines that never ran"));
    }

    @Test
    @Tag("slow")
    void aConstructorAndKzallocInitialiseMemory() throws Exception {
        SourceDesign design = patched("void mte_invalidate_tags_area(int type)", """
                static void construct(void *object)
                {
                    *(int *)object = 7;
                }
                static struct kmem_cache cache = { sizeof(int), construct };
                int arch_prepare_to_swap(struct folio *folio)
                {
                    int *zeroed = kzalloc(sizeof(int), GFP_KERNEL), *constructed = kmem_cache_alloc(&cache, GFP_KERNEL);
                    WARN_ON(zeroed && constructed && (*zeroed || *constructed != 7));
                    kfree(zeroed);
                    kfree(constructed);
                    return mte_save_tags(folio_page(folio, 0));
                }
                void mte_invalidate_tags_area(int type)""");

        assertThat(search(design)).isNull();
    }

    @Test
    @Tag("slow")
    void aPassNamesFunctionsThatGotNoCallOrNoBatchWithTheExportedFirst() throws Exception {
        SourceDesign design = patched("void mte_invalidate_tags(int type, pgoff_t offset)\n{", """
                static void unusedHelper(void)
                {
                }
                void unused(void (*visit)(void *tags, int nr))
                {
                    unusedHelper();
                }
                void single(int type, unsigned int nr)
                {
                }
                void batched(long nr_pages)
                {
                }
                void mte_invalidate_tags(int type, pgoff_t offset)
                {
                    single(2, 1);
                    batched(2);""");

        assertThat(search(design)).isNull();
        assertThat(design.scope().minorUntestedParts())
                .containsExactly(
                        "left to the harness: an expected WARN",
                        "never called: unused, mte_invalidate_tags_area and 1 more",
                        "never called with a count above 1: single");
    }

    @ParameterizedTest
    @CsvSource({"1, false", "2, true"})
    @Tag("slow")
    void aChangedUseOfACountIsTestedOnlyByABatch(int count, boolean isTested) throws Exception {
        SourceDesign design = patched("void mte_invalidate_tags(int type, pgoff_t offset)\n{", """
                int twice(unsigned int nr)
                {
                    return 2 * nr;
                }
                void mte_invalidate_tags(int type, pgoff_t offset)
                {
                    twice(%d);""".formatted(count));

        assertThat(search(design)).isNull();
        if (isTested) {
            assertThat(design.scope().untestedParts()).isEmpty();
        } else {
            assertThat(design.scope().untestedParts())
                    .singleElement()
                    .asString()
                    .contains("with a count above 1: twice");
        }
    }

    @Test
    @Tag("slow")
    void aChangedBranchThatNeverRanIsNamed() throws Exception {
        SourceDesign design = patched("xa_lock(&by_slot);", """
                if (WARN_ON(type < 0))
                    return;
                do
                    if (offset > 1000000)
                        offset--;
                    else
                        break;
                while (offset > 1000000);
                xa_lock(&by_slot);""");
        assertThat(search(design)).isNull();
        assertThat(design.scope().untestedParts()).containsExactly("changed by the patch but never ran: store.c:43");
        assertThat(design.scope().notes()).contains("lines that never ran: store.c:40, store.c:43");
    }
}
