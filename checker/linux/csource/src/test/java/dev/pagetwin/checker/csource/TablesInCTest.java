package dev.pagetwin.checker.csource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.fixture.Needs;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.preset.Presets;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Page table accessors in C, with a toy {@code asm/pgtable.h} that only stores and loads. */
@Needs({"clang-19", "wasm-ld-19"})
@Tag("slow")
class TablesInCTest {
    private static final String HEADER = "arch/arm64/include/asm/pgtable.h";

    private static final String PGTABLE = """
            #ifndef TOY_PGTABLE_H
            #define TOY_PGTABLE_H
            #define TOY_MASK (~0ull)
            #define TOY_BITS(pte) (pte_val(pte) & TOY_MASK)
            #define TOY_IDLE 1
            #define TOY_RARE 2
            #ifdef CONFIG_TOY
            #define TOY_STEP 8
            #else
            #define TOY_STEP 1
            #endif
            pte_t contpte_ptep_get(pte_t *ptep);
            static inline void toy_store(pte_t *ptep, pte_t pte, int nr)
            {
                VM_BUG_ON(nr > 3);
                if (nr == 1)
                    ptep->pte = TOY_BITS(pte) * TOY_STEP;
                else if (nr == 2)
                    xchg(&ptep->pte, pte_val(pte));
                else
                    cmpxchg(&ptep->pte, ptep->pte, pte_val(pte));
                dsb(ishst);
            }
            #define set_ptes(mm, addr, ptep, pte, nr) toy_store(ptep, pte, nr)
            #define ptep_get contpte_ptep_get
            #define ptep_get_lockless contpte_ptep_get
            #define ptep_get_and_clear(mm, addr, ptep) __pte(xchg(&(ptep)->pte, 0))
            #define get_and_clear_full_ptes(mm, addr, ptep, nr, full) ptep_get_and_clear(mm, addr, ptep)
            #define ptep_modify_prot_start(vma, addr, ptep) ptep_get_and_clear(0, addr, ptep)
            #define ptep_modify_prot_commit(vma, addr, ptep, old, pte) toy_store(ptep, pte, 1)
            #define pte_clear(...)
            #define clear_full_ptes(...)
            #define ptep_set_wrprotect(vma, addr, ptep) __flush_tlb_range(vma, addr, addr + 1, PAGE_SIZE, true, 3)
            #define wrprotect_ptes(vma, addr, ptep, nr) __flush_tlb_range(vma, addr, addr + 1, PAGE_SIZE, true, nr)
            #define clear_young_dirty_ptes(...)
            #define ptep_set_access_flags(...) 0
            #define ptep_clear_flush_young(...) 0
            #endif
            """;

    private static final String CONTPTE = """
            #include <linux/mm.h>

            pte_t contpte_ptep_get(pte_t *ptep)
            {
                if (!ptep)
                    return __pte(TOY_RARE);
                return *ptep;
            }
            """;

    private static final long PRESENT = PteCodec.present(Ids.pfn(0), Prot.RO, /* tagged= */ false, /* dirty= */ false);

    @TempDir
    Path tree;

    private SourceDesign compile(Map<String, String> patch, Path... includes) throws Exception {
        for (String header : Shim.TABLES.treeHeaders()) {
            Files.createDirectories(tree.resolve(header).getParent());
            Files.writeString(tree.resolve(header), "");
        }
        Files.writeString(tree.resolve(HEADER), PGTABLE);
        Files.writeString(tree.resolve(HEADER).resolveSibling("pgtable-types.h"), """
                typedef struct { u64 pte; } pte_t;
                #define pte_val(entry) ((entry).pte)
                #define __pte(bits) ((pte_t){ bits })
                """);
        Path file = Files.writeString(tree.resolve("contpte.c"), CONTPTE);
        return SourceDesign.of(
                new SourceDesign.Request(List.of(file), tree, patch.isEmpty() ? null : _ -> patch, List.of(includes)));
    }

    /** No step of the model stores arbitrary bits, so the tests reach into the kernel for its accessors. */
    private static PageTables tablesOf(SourceDesign design) throws ReflectiveOperationException {
        Kernel kernel =
                design.boot(Presets.presetOrFamily("contpte+mremap").get(0).bounds());
        Field core = Kernel.class.getSuperclass().getDeclaredField("core");
        core.setAccessible(true);
        return ((Core) core.get(kernel)).mms.tables();
    }

    @Test
    void theModelSeesEachBitThatIsStoredOrExchanged() throws Exception {
        PageTables tables = tablesOf(compile(Map.of()));
        for (int kindOfStore = 1; kindOfStore <= 3; kindOfStore++) {
            for (int first = 0; first < Long.SIZE; first++) {
                for (int second = 0; second <= first; second++) {
                    long word = 1L << first | 1L << second;
                    tables.setAll(0, Ids.vpn(0), word, kindOfStore);
                    assertThat(tables.words()[0]).isEqualTo(word);
                }
            }
        }
    }

    @Test
    void theCallerSeesTheBitsThatAreReturnedAndTheResultNamesItsFlush() throws Exception {
        SourceDesign design = compile(Map.of());
        PageTables tables = tablesOf(design);
        tables.setAll(0, Ids.vpn(0), PteCodec.withCont(PRESENT), 1);
        assertThat(design.scope().minorUntestedParts()).noneMatch(item -> item.contains("harness"));

        assertThat(tables.getAndClear(0, Ids.vpn(0))).isEqualTo(PteCodec.withCont(PRESENT));
        assertThat(design.scope().minorUntestedParts()).contains("left to the harness: TLB flushes");
    }

    @Test
    void anAssertionInTheHeaderAndTheLevelOfAFlushCount() throws Exception {
        PageTables tables = tablesOf(compile(Map.of()));

        assertThatThrownBy(() -> tables.setAll(0, Ids.vpn(0), PRESENT, 4)).hasMessageContaining("BUG_ON(nr > 3)");
        tables.wrprotectAll(0, Ids.vpn(0), 1);
        assertThatThrownBy(() -> tables.wrprotectAll(0, Ids.vpn(0), 2))
                .isInstanceOf(Unsupported.class)
                .hasMessageContaining("another stride or level");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            TOY_IDLE 1       | TOY_IDLE 3         | never used: TOY_IDLE (pgtable.h:5)
            TOY_RARE 2       | TOY_RARE 3         | never used: TOY_RARE (pgtable.h:6)
            TOY_STEP 8       | TOY_STEP 9         | never used: TOY_STEP (pgtable.h:8)
            ifdef CONFIG_TOY | ifdef CONFIG_OTHER | cannot see the effect: #ifdef CONFIG_TOY (pgtable.h), #ifdef CONFIG_OTHER (pgtable.h)
            dsb(ishst);      | ;                  | cannot see the effect: dsb (pgtable.h)
            (~0ull)          | (-1ull)            |
            TOY_STEP 1       | TOY_STEP (1)       |
            """)
    void aChangeOfTheHeaderIsTestedOnlyIfItRan(String old, String replacement, String reason) throws Exception {
        SourceDesign design = compile(Map.of(HEADER, PGTABLE.replace(old, replacement)));
        PageTables tables = tablesOf(design);
        tables.setAll(0, Ids.vpn(0), PRESENT, 1);
        tables.get(0, Ids.vpn(0));

        if (reason == null) {
            assertThat(design.scope().untestedParts()).isEmpty();
        } else {
            assertThat(design.scope().untestedParts()).anyMatch(line -> line.endsWith(reason));
        }
    }

    @Test
    void aHeaderOfTheUserMayServeTheTreesHeaderOrUseIt() throws Exception {
        Path early = Files.writeString(tree.resolve("early.h"), "typedef int toy_count_t;\n");
        Path late = Files.writeString(
                tree.resolve("late.h"),
                "static inline pte_t toy_same(pte_t pte)\n{\n\treturn __pte(TOY_BITS(pte));\n}\n");
        Map<String, String> patch = Map.of(
                HEADER,
                PGTABLE.replace("int nr", "toy_count_t nr"),
                "contpte.c",
                CONTPTE.replace("return *ptep", "return toy_same(*ptep)"));

        assertThatThrownBy(() -> compile(patch)).hasMessageContaining("missing: toy_count_t, toy_same.");
        PageTables tables = tablesOf(compile(patch, early, late));
        tables.setAll(0, Ids.vpn(0), PRESENT, 1);
        assertThat(tables.get(0, Ids.vpn(0))).isEqualTo(PRESENT);
    }
}
