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
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Needs({"clang-19", "wasm-ld-19"})
class AdiInCTest {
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

    private static String setLastTag(String asi) {
        return "asm volatile(\"stxa %0, [%1] %2\" : : \"r\"(5), \"r\"(pte_val(pte) + PAGE_SIZE - 1), \"i\"(" + asi
                + ")); return 0;";
    }

    private static Run swapOut(SourceDesign design, int granules) {
        Bounds bounds = Presets.get("tiny-adi").bounds().withGranules(granules);
        MmId mm = new MmId(0);
        Va va = new Va(0);
        Pfn page = new Pfn(0);
        List<Op> swapOut = List.of(
                new Mmap(mm, va, 1, Prot.RW, true),
                new Fault(mm, va, /* write= */ true, page),
                new Reclaim.AddToSwap(page, new SlotId(0)),
                new Reclaim.Unmap(mm, va, Alloc.OK, Alloc.OK));

        return Run.of(bounds, design, Compare.STATE, swapOut);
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
