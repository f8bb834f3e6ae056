package dev.pagetwin.spec.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.LinuxOutcomes.Outcome;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A state is a letter for each page: w, r or n for its protection, in upper case if it has data, and - for a hole. */
class LinuxOutcomesTest {
    private final MemorySpecification memory = new MemorySpecification(new Limits(1, 8, 8, 0));
    private final LinuxOutcomes linux = new LinuxOutcomes(memory, 0);

    @BeforeEach
    void mapFourVmas() {
        memory.mmap(0, 0, 2, Prot.RW, /* tagged= */ false);
        memory.mmap(0, 3, 1, Prot.RW, /* tagged= */ false);
        memory.mmap(0, 4, 1, Prot.RW, /* tagged= */ false);
        memory.mmap(0, 5, 3, Prot.NONE, /* tagged= */ false);
        List.of(0, 1, 3).forEach(page -> memory.store(0, Memory.pointer(page, 0, 0), (byte) 1));
        assertThat(letters(memory)).isEqualTo("WW-Wwnnn");
    }

    @Test
    void mprotectDoesThePartBeforeAHoleOrAVma() {
        assertThat(after(linux.mprotect(1, 3, Prot.RO, false)))
                .containsExactly("MPROTECT_STOPS_AT_A_HOLE INVALID WR-Wwnnn");
        assertThat(after(linux.mprotect(7, 9, Prot.RO, false)))
                .containsExactly("MPROTECT_STOPS_AT_A_HOLE INVALID WW-Wwnnr");
        memory.mprotect(0, 4, 1, Prot.RO, /* tagged= */ false);
        assertThat(after(linux.mprotect(4, 2, Prot.RW, false)))
                .containsExactly("MPROTECT_RUNS_OUT_AT_A_VMA NO_MEMORY WW-Wwnnn");
        assertThat(linux.mprotect(2, 2, Prot.RO, false)).isEmpty();
        assertThat(linux.mprotect(0, 2, Prot.RW, false)).isEmpty();
    }

    @Test
    void dontNeedDoesAllMappedParts() {
        assertThat(after(linux.dontNeed(1, 3))).containsExactly("MADVISE_SKIPS_HOLES INVALID Ww-wwnnn");
        assertThat(linux.dontNeed(0, 2)).isEmpty();
    }

    @Test
    void aShrinkLooksOnlyAtWhatStays() {
        assertThat(after(linux.mremap(0, 6, 0, 1))).containsExactly("SHRINK_IGNORES_VMAS null W-----nn");
        assertThat(after(linux.mremap(1, 3, 6, 1))).containsExactly("SHRINK_IGNORES_VMAS null W---wnWn");
        assertThat(linux.mremap(2, 2, 2, 1)).isEmpty();
    }

    @Test
    void aMoveOverAHoleMovesEachVmaOrFails() {
        assertThat(after(linux.mremap(1, 3, 5, 3)))
                .containsExactly(
                        "MREMAP_NEEDS_ONE_VMA INVALID WW-Wwnnn",
                        "FAILED_MOVE_HAS_UNMAPPED INVALID WW-Ww---",
                        "MOVE_OF_SEVERAL_VMAS null W---wWnW");
    }

    @Test
    void onlyPagesThatMayBeSeveralVmasMayFailToMove() {
        assertThat(after(linux.mremap(3, 2, 6, 2)))
                .containsExactly("MREMAP_NEEDS_ONE_VMA INVALID WW-Wwnnn", "FAILED_MOVE_HAS_UNMAPPED INVALID WW-Wwn--");
        assertThat(linux.mremap(0, 2, 6, 2)).isEmpty();
        assertThat(after(linux.mremap(0, 2, 5, 3))).containsExactly("FAILED_MOVE_HAS_UNMAPPED NO_MEMORY WW-Ww---");
    }

    @Test
    void aWriteDoesThePagesBeforeTheOneThatFails() {
        assertThat(after(linux.storeRange(Memory.pointer(4, Memory.PAGE - 1, 0), new byte[] {1, 1})))
                .containsExactly("WRITE_STOPS_AT_A_PAGE NO_MEMORY WW-WWnnn", "WRITE_STOPS_AT_A_PAGE SEGV WW-WWnnn");
        assertThat(linux.storeRange(Memory.pointer(4, Memory.PAGE - 1, 0), new byte[] {1}))
                .isEmpty();
        assertThat(linux.stgRange(Memory.pointer(4, Memory.PAGE - 16, 0), new byte[] {1}))
                .isEmpty();
        assertThat(linux.stgRange(Memory.pointer(4, Memory.PAGE - 16, 0), new byte[] {1, 1}))
                .hasSize(2);
    }

    private List<String> after(List<Outcome> outcomes) {
        return outcomes.stream()
                .map(outcome -> {
                    MemorySpecification after = memory.copy();
                    outcome.effect().accept(after);
                    return outcome.rule() + " " + outcome.refusal() + " " + letters(after);
                })
                .toList();
    }

    private static String letters(MemorySpecification state) {
        StringBuilder letters = new StringBuilder();
        for (int number = 0; number < state.limits().pages(); number++) {
            if (state.pagesOf(0).get(number) instanceof Page page) {
                letters.append(
                        (page.isZero() ? "nrw" : "NRW").charAt(page.prot().ordinal()));
            } else {
                letters.append('-');
            }
        }
        return letters.toString();
    }
}
