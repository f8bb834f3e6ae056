package dev.pagetwin.checker.kernel.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.vm.Footprint;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConflictsTest {
    /** What may precede a location, for each {@link KernelCode}. */
    private static final String KINDS = "[(]+";

    private static final int FIRST_KIND = 900;
    private static final KernelCode.Instructions CODE = KernelCode.Instructions.of(kind -> {
        BitSet instructions = new BitSet();
        instructions.set(FIRST_KIND + kind.ordinal());
        return instructions;
    });

    /**
     * Each word is a section. A small letter reads its location, a capital changes it, and after {@code =} overwrites it. T is a PTE.
     * Touches are 10 instructions apart, and each has its own instruction unless the call is a loop.
     */
    private static Conflicts call(String text, boolean loop) {
        List<Footprint.Touch> touches = new ArrayList<>();
        for (int i = 0, section = 0; i < text.length(); i++) {
            char letter = text.charAt(i);
            section += letter == ' ' ? 1 : 0;
            if (Character.isLetter(letter)) {
                char before = i == 0 ? ' ' : text.charAt(i - 1);
                int instruction = KINDS.indexOf(before) >= 0 ? FIRST_KIND + KINDS.indexOf(before) : loop ? 0 : i;
                touches.add(new Footprint.Touch(
                        Character.toLowerCase(letter) * 64L,
                        10 * (1 + touches.size()),
                        section,
                        instruction,
                        0,
                        Character.isUpperCase(letter),
                        before == '=',
                        letter == 'T'));
            }
        }
        return new Conflicts(new Footprint(touches, Footprint.NO_TIME), CODE);
    }

    /** A star marks a point that splits a location. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            a A, A, false, 10*
            a b A, A, false, 10*
            a B, Ab, false, 10
            a a, a, false, ''
            aA, A, false, ''
            a b, A, false, ''
            AbA A, A, false, 20*
            +A a A, A, false, ''
            a A, +A A, false, ''
            =A A, =A, false, ''
            =A A, A, false, 10*
            [L a A ]L, [L A ]L, false, ''
            [L a A ]L, (L A ]L, false, ''
            (L a A ]L, [L A ]L, false, ''
            (L a A ]L, (L A ]L, false, 10* 20* 30*
            [L a A ]L, A [L ]L, false, 20* 30
            [L a ]L [L A ]L, [L A ]L, false, 30*
            A T b C, '', true, 20
            A T b C, '', false, ''
            """)
    void aPointLiesBetweenTwoSectionsThatConflict(String first, String rival, boolean throughMmu, String points) {
        assertThat(call(first, false).points(call(rival, false), throughMmu).stream()
                        .map(point -> point.time() + (point.splitsLocation() ? "*" : ""))
                        .collect(Collectors.joining(" ")))
                .isEqualTo(points);
    }

    @Test
    void aLoopIsPreemptedInItsFirstTurnsOnly() {
        assertThat(call("a a a a a a", true).points(call("A", false), false)).hasSize(2);
    }

    @Test
    void theCodeUnderTestIsNoBookkeeping() {
        assertThat(List.of("rmqueue_bulk", "kmem_cache_alloc_noprof", "__mod_node_page_state", "rcu_core"))
                .allMatch(KernelCode.BOOKKEEPING.names().asPredicate());
        assertThat(List.of("do_swap_page", "wp_page_copy", "try_to_unmap_one", "swap_duplicate", "_raw_spin_lock"))
                .noneMatch(KernelCode.BOOKKEEPING.names().asPredicate());
    }
}
