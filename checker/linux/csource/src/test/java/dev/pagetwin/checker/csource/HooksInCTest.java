package dev.pagetwin.checker.csource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.checker.csource.wasm.SourceException;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each hook of a tag store is called as its signature says, and what the stubs lack is named and can be supplied. */
@Needs({"clang-19", "wasm-ld-19"})
@Tag("slow")
class HooksInCTest {
    private static final String STORE = """
            #include <asm/mte.h>

            static DEFINE_XARRAY(by_slot);

            void mte_invalidate_tags(int type, pgoff_t offset)
            {
                kfree(xa_erase(&by_slot, swp_entry(type, offset).val));
            }

            void mte_invalidate_tags_area(int type)
            {
            }

            int mte_save_tags(struct page *source)
            {
                void *buffer, *replaced;

                if (!page_mte_tagged(source))
                    return 0;
                buffer = kmalloc(MTE_PAGE_TAG_STORAGE, GFP_KERNEL);
                if (!buffer)
                    return -ENOMEM;
                mte_save_page_tags(page_address(source), buffer);
                replaced = xa_store(&by_slot, page_swap_entry(source).val, buffer, GFP_KERNEL);
                kfree(xa_is_err(replaced) ? buffer : replaced);
                return xa_err(replaced);
            }

            void mte_restore_tags(swp_entry_t slot, struct page *target)
            {
                void *buffer = xa_load(&by_slot, slot.val);

                if (buffer && try_page_mte_tagging(target)) {
                    mte_restore_page_tags(page_address(target), buffer);
                    set_page_mte_tagged(target);
                }
            }

            static int save_pages(struct page *first, long count)
            {
                for (long done = 0; done < count; done++) {
                    if (mte_save_tags(first + done)) {
                        while (done--)
                            kfree(xa_erase(&by_slot, page_swap_entry(first + done).val));
                        return -ENOMEM;
                    }
                }
                return 0;
            }

            """;

    private static final String SAVE_BY_HEAD =
            "int arch_prepare_to_swap(struct page *p) { return save_pages(p, folio_nr_pages(page_folio(p))); }\n";
    private static final String SAVE_FOLIO =
            "int arch_prepare_to_swap(struct folio *f) { return save_pages(&f->page, folio_nr_pages(f)); }\n";
    private static final String RESTORE_PAGE =
            "void arch_swap_restore(swp_entry_t e, struct page *p) { mte_restore_tags(e, p); }\n";
    private static final String RESTORE_FOLIO = """
            void arch_swap_restore(swp_entry_t e, struct folio *f)
            {
                BUG_ON(PageTail(&f->page));
                for (long i = 0; i < folio_nr_pages(f); i++, e.val++)
                    mte_restore_tags(e, folio_page(f, i));
            }
            """;

    @TempDir
    Path directory;

    private SourceDesign compile(String text, Path... includes) throws Exception {
        Path file = Files.writeString(directory.resolve("store.c"), text);
        return SourceDesign.of(new SourceDesign.Request(List.of(file), directory, null, List.of(includes)));
    }

    private static Divergence search(SourceDesign design) {
        RunSchedule schedule =
                new RunSchedule(design, Compare.REFINEMENT, Presets.presetOrFamily("swap+contpte"), List.of());
        RandomSearch.FailingRun found =
                new RandomSearch(schedule, BatchWorkers.threads(1)).run(0, Limit.ofSteps(10_000), Progress.NONE);
        return found == null ? null : found.divergence();
    }

    @ParameterizedTest
    @ValueSource(strings = {SAVE_BY_HEAD + RESTORE_FOLIO, SAVE_FOLIO + RESTORE_PAGE})
    void oneHookMayTakeAPageAndTheOtherAFolio(String hooks) throws Exception {
        SourceDesign design = compile(STORE + hooks);

        assertThat(search(design)).isNull();
        assertThat(design.scope().notes()).doesNotContain(Substitution.SAVE_BY_PAGE.explanation());
        assertThat(design.scope().notes().contains(Substitution.RESTORE_BY_PAGE.explanation()))
                .isEqualTo(hooks.contains(RESTORE_PAGE));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "int arch_prepare_to_swap(struct page *p) { return mte_save_tags(p); }",
                "int arch_prepare_to_swap(struct folio *f) { return mte_save_tags(&f->page); }",
                "void arch_swap_restore(swp_entry_t e, struct folio *f) { mte_restore_tags(e, &f->page); }"
            })
    void aHookThatHandlesOnlyTheFirstPageFails(String hook) throws Exception {
        assertThat(search(compile(STORE + hook + "\n")).broken()).containsAnyOf("NoLostTags", "ProgramReadsItsTags");
    }

    @Test
    void withoutTheHooksOfCoreMmTheResultNamesTheLoopsOfTheHarness() throws Exception {
        SourceDesign design = compile(STORE);

        assertThat(search(design)).isNull();
        assertThat(design.scope().minorUntestedParts())
                .contains("left to the harness: saving a folio page by page and 1 more");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            page_address(source), | page_address(source) + 16,  | another address than its start
            page_swap_entry(source) | page_swap_entry(source + 64) | outside the folio
            """)
    void aWrongAddressIsNotCorrected(String old, String replacement, String message) throws Exception {
        assertThat(search(compile(STORE.replace(old, replacement)))
                        .differences()
                        .get(0)
                        .impl())
                .contains(message);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "void arch_swap_restore(struct folio *f, swp_entry_t e)",
                "void arch_swap_invalidate_page(swp_entry_t first, int nr)",
                "void mte_sync_tags(pte_t *ptep, pte_t pte)"
            })
    void anUnknownSignatureIsRefusedWithTheOtherMissingNames(String signature) {
        assertThatThrownBy(() ->
                        compile(STORE + "extern int new_count;\n\n" + signature + "\n{\n\tnew_call(new_count);\n}\n"))
                .isInstanceOfSatisfying(
                        SourceException.class, e -> assertThat(e.isStubLimit()).isTrue())
                .hasMessageContainingAll("but pagetwin can only call it with", "missing: new_count, new_call.");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            int n = 0;              | new_call new_count new_declared
            new_t n = NEW_ZERO;     | new_call new_count new_declared new_t NEW_ZERO
            new_t my_n = 0, n = 0; n += my_n; | new_call new_count new_declared new_t
            int n = NEW_ZERO;       | new_call new_count new_declared NEW_ZERO
            """)
    void oneRefusalNamesAllThatAHeaderThenSupplies(String statement, String names) throws Exception {
        String text = STORE + """
                extern int new_count;
                void new_declared(void);

                void arch_swap_invalidate_page(int type, pgoff_t offset)
                {
                    %s

                    new_call();
                    new_declared();
                    mte_invalidate_tags(type + n + new_count, offset);
                }
                """.formatted(statement);
        assertThatThrownBy(() -> compile(text)).isInstanceOfSatisfying(SourceException.class, e -> {
            assertThat(e.isStubLimit()).isTrue();
            assertThat(e.lines())
                    .filteredOn(line -> line.startsWith("missing: "))
                    .singleElement()
                    .asString()
                    .contains(names.split(" "))
                    .doesNotContain("my_n")
                    .endsWith("--include FILE");
        });

        SourceDesign design = compile(text, Files.writeString(directory.resolve("mine.h"), """
                typedef int new_t;
                #define NEW_ZERO 0
                int new_count;
                static inline void new_call(void) { }
                void new_declared(void) { }
                """));
        assertThat(search(design)).isNull();
        assertThat(design.scope().minorUntestedParts()).anyMatch(item -> item.contains("mine.h"));
    }

    @Test
    void aFileThatIsBuiltInPartIsNamed() throws Exception {
        SourceDesign design = compile(STORE + "void other(void)\n{\n\tunknown_t value;\n}\n");

        assertThat(design.scope().minorUntestedParts())
                .anyMatch(item -> item.startsWith("store.c does not compile as a whole"));
    }
}
