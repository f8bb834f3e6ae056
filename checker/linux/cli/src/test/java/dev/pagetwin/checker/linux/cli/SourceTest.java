package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code --source}, with a tag store of our own, from the compiler on. */
@Needs({"clang-19", "wasm-ld-19", "patch"})
@Tag("slow")
class SourceTest {
    @TempDir
    private Path temp;

    /** Writes a copy of the tag store in which a pattern is replaced. */
    private Path store(String pattern, String replacement) throws IOException {
        try (InputStream in = SourceTest.class.getResourceAsStream("/source/tagstore.c")) {
            assertThat(in).isNotNull();
            String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            String changed = text.replaceFirst(pattern, replacement);
            assertThat(changed.equals(text)).isEqualTo(pattern.equals(replacement));
            return Files.writeString(temp.resolve("tagstore.c"), changed);
        }
    }

    private CliRun check(Path file) {
        return LinuxCli.of(
                "check",
                "--source",
                file,
                "--preset",
                "fork+swapoff",
                "--preset",
                "tiny-sync",
                "--steps",
                6000,
                "--seed",
                1,
                "--out",
                temp);
    }

    @Test
    void correctStorePasses() throws Exception {
        CliRun result = check(store("", ""));
        assertThat(result.err()).isEmpty();
        assertThat(result.out()).contains("tagstore.c against the specification", "PASS: 6,000 random steps agree");
    }

    @Test
    void exhaustiveSearchVisitsEveryState() throws Exception {
        CliRun result =
                LinuxCli.of("explore", "--source", store("", ""), "--preset", "tiny-storage-swap", "--out", temp);
        assertThat(result.out()).containsPattern("all of 38,639 states ");
    }

    @Test
    void savedTagsThatAreNotErasedLeak() throws Exception {
        CliRun result = check(store("forget\\(xa_erase\\(&records, swp_entry\\(type, offset\\).val\\)\\);", ""));
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.out()).contains("breaks NoLeakedTagStorage").doesNotContain("never called");
    }

    @Test
    void reportsALeakedAllocationWithItsLine() throws Exception {
        CliRun result = check(store("kfree\\(tags\\);", ""));
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.words())
                .containsPattern("tagstore.c:[0-9]+: a block of 128 bytes is leaked")
                .doesNotContain("Reclaim.java");
        Path file = temp.resolve(result.words().replaceFirst(".*; see ", ""));
        assertThat(Files.readString(file)).contains("tagstore.c:");
        assertThat(LinuxCli.of("replay", file, "--source", temp.resolve("tagstore.c"))
                        .code())
                .isEqualTo(ExitCode.FAIL);
        assertThat(LinuxCli.of("replay", file, "--source", store("", "")).code())
                .isEqualTo(ExitCode.PASS);
    }

    @Test
    void committedCounterexamplesRunAgainstTheSource() throws Exception {
        Path broken = store("set_page_mte_tagged\\(page\\);", "");
        CliRun replay = LinuxCli.of("replay", "--source", broken, "unuse-forgets-restore");
        assertThat(replay.code()).isEqualTo(ExitCode.FAIL);
        assertThat(replay.out()).contains("FAIL: ", "step 10");
        CliRun check = LinuxCli.of(
                "check", "--source", broken, "--preset", "fork+swapoff", "--steps", 1, "--verbose", "--out", temp);
        assertThat(check.code()).isEqualTo(ExitCode.FAIL);
        assertThat(check.words()).containsPattern("counterexamples replayed, 1 failed");
    }

    @Test
    void reportsCompilerErrorsAsBadInput() throws Exception {
        CliRun result = check(store("bool uniform", "bool uniform("));
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).containsPattern("pagetwin: .*tagstore.c:18:\\d+: error: ");
        assertThat(check(store("unsigned long i;", "unsigned long;")).err())
                .containsPattern("tagstore.c:\\d+:\\d+: error: .*'i'");
    }

    @Test
    void anUndefinedFunctionIsReportedWithItsLine() throws Exception {
        CliRun result = check(store("kfree\\(tags\\);", "kfree_later(tags);"));
        assertThat(result.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.err()).contains("tagstore.c:41: calls kfree_later, which neither pagetwin's stubs");
    }

    @Test
    void aHeaderOfTheUserSuppliesAName() throws Exception {
        Path file = store("kfree\\(tags\\);", "kfree_later(tags);");
        Path header = Files.writeString(temp.resolve("mine.h"), "#define kfree_later kfree\n");

        assertThat(check(file).err()).contains("missing: kfree_later", "--include FILE");
        assertThat(LinuxCli.of("replay", "unuse-forgets-restore", "--source", file, "--include", header)
                        .code())
                .isEqualTo(ExitCode.PASS);
    }

    @Test
    void aLimitMetAtRunTimeIsNotACrash() throws Exception {
        for (String use : List.of("(void)READ_ONCE(page->flags);", "page->flags = 0;", "kfree(kmalloc(1 << 22, 0));")) {
            CliRun result = check(store("return xa_err", use + " return xa_err"));
            assertThat(result.code()).as(use).isEqualTo(ExitCode.INCONCLUSIVE);
            assertThat(result.err()).contains("tagstore.c:", "a limit of pagetwin");
        }
    }

    @Test
    void bitopsWorkOnTheStoresOwnWords() throws Exception {
        Path file = store("return xa_err", "unsigned long w = 0; set_bit(0, &w); BUG_ON(w != 1); return xa_err");
        CliRun result = LinuxCli.of("replay", "unuse-forgets-restore", "--source", file);
        assertThat(result.code()).as(result.out()).isEqualTo(ExitCode.PASS);
    }

    @Test
    void aStoreMayTestFolioFlags() throws Exception {
        String atSave = """
                struct folio *f = page_folio(page);
                VM_BUG_ON_FOLIO(!folio_test_locked(f) || !folio_test_swapcache(f) || !folio_test_swapbacked(f), f);
                VM_BUG_ON_PAGE(!PageLocked(page) || !PageSwapCache(page) || !PageUptodate(page), page);
                BUG_ON(folio_test_dirty(f) || folio_test_writeback(f) || folio_mapped(f) || folio_test_ksm(f));
                BUG_ON(folio_maybe_dma_pinned(f) || PageTail(page) && !folio_test_large(f));
                BUG_ON(!test_bit(PG_locked, &f->flags) || test_bit(PG_mte_lock, &page->flags) != page_mte_tagged(page));
                if (!test_bit(PG_mte_tagged, &page->flags))""";
        CliRun result = check(store("if \\(!page_mte_tagged\\(page\\)\\)", atSave));
        assertThat(result.code()).as(result.out() + result.err()).isEqualTo(ExitCode.PASS);
        result = check(store("if \\(!record ", "BUG_ON(!PageLocked(page)); if (PageAnon(page) || !record "));
        assertThat(result.code()).as(result.out() + result.err()).isEqualTo(ExitCode.PASS);
    }

    @Test
    void folioFlagsFollowTheModel() throws Exception {
        Path cachedOnly = store("if \\(!record ", "if (!PageSwapCache(page) || !record ");
        assertThat(replay(cachedOnly, "unuse-forgets-restore")).isEqualTo(ExitCode.PASS);
        assertThat(replay(cachedOnly, "bypass-forgets-restore")).isEqualTo(ExitCode.FAIL);
        Path anonOnly = store("if \\(!page_mte_tagged", "if (!PageAnon(page) || !page_mte_tagged");
        assertThat(replay(anonOnly, "unuse-forgets-restore")).isEqualTo(ExitCode.PASS);
        assertThat(replay(anonOnly, "shmem-forgets-restore")).isEqualTo(ExitCode.FAIL);
    }

    private static int replay(Path file, String counterexample) {
        return LinuxCli.of("replay", counterexample, "--source", file).code();
    }

    @Test
    void aGapInTheStubsIsOurLimit() throws Exception {
        for (String use : List.of(
                "(void)page_folio(page)->mapping;",
                "kmalloc(1, GFP_NOIO);",
                "struct rb_root root;",
                "int cpu; for_each_online_cpu(cpu) { }")) {
            CliRun result = check(store("kfree\\(tags\\);", use));
            assertThat(result.code()).as(use).isEqualTo(ExitCode.INCONCLUSIVE);
            assertThat(result.err()).contains("tagstore.c:41:", "a limit of pagetwin");
        }
        assertThat(check(store("return xa_err", "mte_save_tags(page) return xa_err"))
                        .code())
                .isEqualTo(ExitCode.BAD_INPUT);
    }

    @Test
    void aStoreWithOnlyTheCoreHooksIsTested() throws Exception {
        Path file = store("", "");
        String hooks = Files.readString(file)
                        .replace("int mte_save_tags", "static int save")
                        .replace("void mte_restore_tags", "static void restore")
                        .replace("mte_invalidate_tags_area", "arch_swap_invalidate_area")
                        .replace("mte_invalidate_tags", "arch_swap_invalidate_page")
                + """

                int arch_prepare_to_swap(struct folio *folio)
                {
                    for (long i = 0; i < folio_nr_pages(folio); i++) {
                        int err = save(folio_page(folio, i));
                        if (err) {
                            while (i--) {
                                swp_entry_t saved = page_swap_entry(folio_page(folio, i));
                                arch_swap_invalidate_page(swp_type(saved), swp_offset(saved));
                            }
                            return err;
                        }
                    }
                    return 0;
                }

                void arch_swap_restore(swp_entry_t entry, struct folio *folio)
                {
                    for (long i = 0; i < folio_nr_pages(folio); i++, entry.val++)
                        restore(entry, folio_page(folio, i));
                }
                """;
        CliRun valid = check(Files.writeString(file, hooks));
        assertThat(valid.code()).as("%s", valid).isEqualTo(ExitCode.PASS);
        Files.writeString(file, hooks.replace("restore(entry, folio_page(folio, i));", ";"));
        assertThat(check(file).code()).isEqualTo(ExitCode.FAIL);
        CliRun result = check(Files.writeString(file, hooks.replace("arch_swap_invalidate_area", "other")));
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).contains("must define arch_swap_invalidate_area");
    }

    @Test
    void aStoreMayReadFolioSwap() throws Exception {
        String key = "page_swap_entry\\(page\\).val";
        String ofFolio = "page_folio(page)->swap.val";
        assertThat(check(store(key, ofFolio + " + folio_page_idx(page_folio(page), page)"))
                        .code())
                .isEqualTo(ExitCode.PASS);
        assertThat(check(store(key, ofFolio)).code()).isEqualTo(ExitCode.FAIL);
    }

    @Test
    void functionsNeverCalledAreNamedButInlinedOnesAreNot() throws Exception {
        CliRun result = check(store("\\z", "\nstatic int idle(void) { return 1; }\n"));
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
        assertThat(result.out()).contains("never called: idle\n");
    }

    /** Runs a command on the store, with a patch that replaces the first line of a file. */
    private CliRun patched(String file, String line, Object... command) throws IOException {
        String old = Files.readAllLines(temp.resolve(file)).get(0);
        Path patch = Files.writeString(
                temp.resolve("one.patch"),
                "--- a/%s\n+++ b/%s\n@@ -1 +1 @@\n-%s\n+%s\n".formatted(file, file, old, line));
        List<Object> words = new ArrayList<>(List.of(command));
        words.addAll(List.of("--source", "tagstore.c", "--tree", temp, "--patch", patch));
        return LinuxCli.of(words.toArray());
    }

    @Test
    void aPatchThatNeverRanIsIncomplete() throws Exception {
        store("\\A", "#define IDLE 1\nint idle(void) { return IDLE; }\n");
        Object[] check = {"check", "--preset", "fork+swapoff", "--steps", 3000, "--seed", 1, "--out", temp};
        Object[] explore = {"explore", "--preset", "swap+zap", "--out", temp};
        Object[] replay = {"replay", "unuse-forgets-restore"};
        for (Object[] command : List.of(check, explore, replay)) {
            CliRun result = patched("tagstore.c", "#define IDLE 2", command);
            assertThat(result.code()).as("%s", command[0]).isEqualTo(ExitCode.INCONCLUSIVE);
            assertThat(result.out() + result.err())
                    .contains("INCONCLUSIVE: changed by the patch but never called: idle");
        }
        assertThat(patched("tagstore.c", "#define IDLE 1 /* comment */", check).code())
                .isEqualTo(ExitCode.PASS);
        Files.writeString(temp.resolve("other.c"), "int other(void) { return 1; }\n");
        assertThat(patched("other.c", "int other(void) { return 2; }", check).out())
                .contains("INCONCLUSIVE: changed by the patch but not compiled: other.c");
    }

    @Test
    void blamesThePatchForARegression() throws Exception {
        store("", "");
        Path patch = Files.writeString(temp.resolve("drop.patch"), """
                --- a/tagstore.c
                +++ b/tagstore.c
                @@ -58,4 +58,3 @@
                         memcpy(tags, record, sizeof(tags));
                     mte_restore_page_tags(page_address(page), tags);
                -    set_page_mte_tagged(page);
                 }
                """);
        CliRun result = LinuxCli.of(
                "check",
                "--source",
                "tagstore.c",
                "--tree",
                temp,
                "--patch",
                patch,
                "--preset",
                "fork+swapoff",
                "--out",
                temp);
        assertThat(result.err()).containsOnlyOnce("pagetwin: ").contains("applied with fuzz: tagstore.c:");
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.out()).contains("Without the patch these steps pass.");
        assertThat(Files.readString(temp.resolve("tagstore.c"))).contains("set_page_mte_tagged");
    }
}
