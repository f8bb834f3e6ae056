package dev.pagetwin.checker.kernel.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.vm.Footprint;
import dev.pagetwin.checker.kernel.vm.Trace;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConflictsTest {
    /** What may precede a location, for each {@link KernelCode}. */
    private static final String KINDS = "[(]<>+";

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
        return new Conflicts(new Footprint(touches), CODE);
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

    @ParameterizedTest
    @CsvSource(textBlock = """
            Ab, a, false, 12
            A b, a, false, ''
            <LAb>L, <La>L, false, ''
            <LAb>L, a <L>L, false, 22
            <LTb>L, '', true, 22
            """)
    void anotherCpuComesInWithinASectionIfItNeedsNoLock(String first, String rival, boolean throughMmu, String times) {
        assertThat(call(first, false).pointsInSections(call(rival, false), throughMmu).stream()
                        .map(point -> "" + point.time())
                        .collect(Collectors.joining(" ")))
                .isEqualTo(times);
    }

    @Test
    void aChangedLineHasAPointBeforeItsSectionAndOneInIt() {
        assertThat(call("a ".repeat(20) + "<Lcc>L d", false).pointsAround(230, 0))
                .extracting(Conflicts.Point::time)
                .containsExactly(110, 220);
    }

    @Test
    void oneDisturbedRaceDoesNotMoveEverySchedule() {
        assertThat(Recorder.latency(IntStream.of(43_180, 2790, Footprint.NO_TIME, 2790, 100)))
                .isEqualTo(-210);
    }

    @Test
    void aMomentIsFoundInAnotherRunByTheNearestCommonLandmark() {
        List<Trace.Point> ours =
                List.of(new Trace.Point(100, 0, 1), new Trace.Point(500, 0, 1), new Trace.Point(600, 0, 2));
        List<Trace.Point> theirs =
                List.of(new Trace.Point(110, 0, 1), new Trace.Point(300, 0, 3), new Trace.Point(900, 0, 1));
        Recorder.Profile profile = new Recorder.Profile(call("", false), ours, new int[] {100, 600}, 0);
        assertThat(Stream.of(120, 590).map(time -> profile.timeIn(theirs, time)))
                .containsExactly(130, 990);
        assertThat(Stream.of(50, 100, 300, 590).map(profile::distance)).containsExactly(50, 0, 200, 10);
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
