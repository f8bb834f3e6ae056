package dev.pagetwin.checker.csource;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Needs({"clang-19", "wasm-ld-19"})
class AdiInCTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 256, 4096})
    @Tag("slow")
    void tagBufferFitsAtEveryPageSize(int granules, @TempDir Path tree) throws Exception {
        SourceDesign design = compileStore(tree);
        Bounds bounds = Presets.get("tiny-adi").bounds().withGranules(granules);
        MmId mm = new MmId(0);
        Va va = new Va(0);
        Pfn page = new Pfn(0);
        List<Op> swapOut = List.of(
                new Mmap(mm, va, 1, Prot.RW, true),
                new Fault(mm, va, /* write= */ true, page),
                new Reclaim.AddToSwap(page, new SlotId(0)),
                new Reclaim.Unmap(mm, va, Alloc.OK, Alloc.OK));

        Run run = Run.of(bounds, design, Compare.STATE, swapOut);

        assertThat(run.divergence()).isNull();
        assertThat(run.results()).containsOnly(Result.OK);
    }

    private static SourceDesign compileStore(Path tree) throws Exception {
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
            Files.copy(in, store);
        }
        return SourceDesign.of(new SourceDesign.Request(List.of(store), tree, null));
    }
}
