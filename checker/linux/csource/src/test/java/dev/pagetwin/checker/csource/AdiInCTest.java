package dev.pagetwin.checker.csource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.fixture.Needs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Op.Alloc;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Needs({"clang-19", "wasm-ld-19"})
class AdiInCTest {
    private static final MmId MM = new MmId(0);
    private static final Va VA = new Va(0);
    private static final Pfn PAGE = new Pfn(0);

    @ParameterizedTest
    @ValueSource(ints = {1, 256, 4096})
    @Tag("slow")
    void tagBufferFitsAtEveryPageSize(int granules, @TempDir Path tree) throws Exception {
        SourceDesign design = compileStore(tree, UnaryOperator.identity());
        Run run = swapOut(design, granules);

        assertThat(run.divergence()).isNull();
        assertThat(run.results()).containsOnly(Result.OK);
    }

    @Test
    @Tag("slow")
    void onlyANegativeResultFailsASave(@TempDir Path tree) throws Exception {
        Run run = swapOut(compileStore(tree, text -> text.replace("return 0;", "return 1;")), 1);

        assertThat(run.divergence()).isNull();
        assertThat(run.results()).containsOnly(Result.OK);
    }

    @Test
    @Tag("slow")
    void aWriteToTheLastBlockOfAPageIsNotDropped(@TempDir Path tree) throws Exception {
        SourceDesign design = compileStore(tree, text -> text.replace("return 0;", setLastTag("ASI_MCD_REAL")));

        assertThat(swapOut(design, 1).divergence().differences().get(0).impl()).contains("tags that no page had");
    }

    @Test
    @Tag("slow")
    void anotherAddressSpaceIsNotTakenForTheTags(@TempDir Path tree) throws Exception {
        SourceDesign design = compileStore(tree, text -> text.replace("return 0;", setLastTag("0x80")));

        assertThatThrownBy(() -> swapOut(design, 1))
                .isInstanceOf(Unsupported.class)
                .hasMessageContaining("ASI_MCD_REAL");
    }

    /** After each step, the comparison of states runs the restore hook, and undoes its kfree(). */
    @Test
    @Tag("slow")
    void aLockOrderSurvivesAnInspectionThatFreesTheLock(@TempDir Path tree) throws Exception {
        String lockInSave = """
                spin_lock(&outer);
                spin_lock((spinlock_t *)store->tags);
                spin_unlock((spinlock_t *)store->tags);
                spin_unlock(&outer);
                return 0;
                """;
        String reverseOrderInRestore = """
                {
                tag_storage_desc_t *store = mm->context.tag_store;

                spin_lock((spinlock_t *)store->tags);
                spin_lock(&outer);
                spin_unlock(&outer);
                spin_unlock((spinlock_t *)store->tags);
                kfree(store->tags);
                store->tags = NULL;
                store->tag_users = 0;
                }
                """;
        SourceDesign design = compileStore(
                tree,
                text -> text.replace("adi_state;", "adi_state; static DEFINE_SPINLOCK(outer);")
                        .replace("return 0;", lockInSave)
                        .replace("{\n}", reverseOrderInRestore));

        Run run = swapOut(design, 1, new Reclaim.Putback(PAGE), new SwapIn.Lookup(MM, VA), new SwapIn.Map(MM));

        assertThat(run.divergence()).isNotNull();
        // Compare.STATE reports a breach of LocksHaveOneOrder as a crash, without the rule's name.
        assertThat(run.divergence().differences().get(0).impl()).contains("takes outer", "but earlier took");
    }

    private static String setLastTag(String asi) {
        return "asm volatile(\"stxa %0, [%1] %2\" : : \"r\"(5), \"r\"(pte_val(pte) + PAGE_SIZE - 1), \"i\"(" + asi
                + ")); return 0;";
    }

    private static Run swapOut(SourceDesign design, int granules, Op... laterSteps) {
        Bounds bounds = Presets.get("tiny-adi").bounds().withGranules(granules);
        List<Op> steps = new ArrayList<>(List.of(
                new Mmap(MM, VA, 1, Prot.RW, true),
                new Fault(MM, VA, /* write= */ true, PAGE),
                new Reclaim.AddToSwap(PAGE, new SlotId(0)),
                new Reclaim.Unmap(MM, VA, Alloc.OK, Alloc.OK)));
        steps.addAll(List.of(laterSteps));

        return Run.of(bounds, design, Compare.STATE, steps);
    }

    private static SourceDesign compileStore(Path tree, UnaryOperator<String> edit) throws Exception {
        Path headers = Files.createDirectories(tree.resolve("arch/sparc/include/asm"));
        Files.writeString(headers.resolve("adi_64.h"), """
                extern struct toy_state { bool enabled; struct { int blksz; } caps; } adi_state;
                """);
        Files.writeString(headers.resolve("mmu_64.h"), """
                typedef struct { void *tags; long tag_users, start, end; } tag_storage_desc_t;
                typedef struct { void *tag_store; } mm_context_t;
                """);
        Path store = tree.resolve("store.c");
        try (InputStream in = AdiInCTest.class.getResourceAsStream("/adi-store/store.c")) {
            if (in == null) {
                throw new IllegalStateException("store.c is missing");
            }
            Files.writeString(store, edit.apply(new String(in.readAllBytes(), StandardCharsets.UTF_8)));
        }
        return SourceDesign.of(new SourceDesign.Request(List.of(store), tree, null));
    }
}
