package dev.pagetwin.checker.kernel.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.vm.Traces;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class GuideTest {
    private static final Program PROGRAM = Program.parse("setup; mmap; store; load");

    private final BitSet marks = new BitSet();
    private final Guide guide = new Guide(Corpus.EMPTY, new BitSet(), marks);
    private final Dice dice = new Dice(1);

    private void run(int times, int... instructions) {
        for (int i = 0; i < times; i++) {
            guide.learn(new Outcome(PROGRAM, Traces.ran(instructions), 3, List.of(), null));
        }
    }

    private List<Integer> lengths() {
        return guide.corpus().entries().stream()
                .map(entry -> entry.program().calls().size())
                .toList();
    }

    @Test
    void aProgramIsKeptUpToEachCallThatRanNewCode() {
        run(2, 10, 20, 10);
        assertThat(lengths()).containsExactly(1, 2);
        assertThat(guide.corpus().exported()).containsExactly(Program.parse("setup; mmap; store"));
    }

    @Test
    void theRarestCodeComesFirstAndCommonCodeIsForgotten() {
        run(1, 10, 20, 30);
        run(3, 10, 10, 30);
        assertThat(guide.take(dice, any -> true).instructions()).containsOnly(20);
        run(100, 10, 10, 10);
        assertThat(lengths()).containsExactly(3);
    }

    @Test
    void aPatchGetsAllTheWorkHoweverCommonItsCodeIs() {
        marks.set(10);
        run(1, 10, 20, 30);
        run(100, 10, 10, 10);
        int aimed = 0;
        for (int i = 0; i < 100; i++) {
            Corpus.Entry entry = guide.take(dice, any -> true);
            aimed += entry.instructions().contains(10) ? 1 : 0;
            guide.put(entry.attended(1));
        }
        assertThat(aimed).isEqualTo(100);
    }

    @Test
    void aHunkWithOneProgramGetsAsMuchWorkAsOneWithMany() {
        marks.set(0, 30);
        marks.set(1000);
        for (int i = 0; i < 30; i++) {
            run(1, i, i, 1000);
        }
        int rare = 0;
        for (int i = 0; i < 100; i++) {
            Corpus.Entry entry = guide.take(dice, any -> true);
            rare += entry.instructions().contains(1000) ? 1 : 0;
            guide.put(entry.attended(1));
        }
        assertThat(rare).isBetween(25, 55);
    }

    @Test
    void onlyTheFirstProgramsThatRunAMarkAreWorthAProfile() {
        marks.set(10);
        assertThat(guide.countMarks(Traces.ran(20))).isFalse();
        assertThat(Stream.generate(() -> guide.countMarks(Traces.ran(10))).limit(9))
                .startsWith(true)
                .endsWith(false);
    }

    @Test
    void aCallIsFavouredUntilItStopsReachingNewCode() {
        Program program = Program.parse("setup; compact");
        for (int i = 0; i < 10; i++) {
            guide.learn(new Outcome(program, Traces.ran(10), 1, List.of(), null));
        }
        assertThat(guide.promising(program.setup())).contains(CallType.KSM).doesNotContain(CallType.COMPACT);
        assertThat(guide.promising(Call.parse("setup order=2"))).contains(CallType.COMPACT);
    }

    @Test
    void noProgramIsKeptThatMayHaveCrashedTheKernel() {
        guide.learn(
                new Outcome(PROGRAM, Traces.ran(10, 20, 30), 3, List.of(Failure.of(Failure.Kind.OOPS, 0, "")), null));
        assertThat(lengths()).isEmpty();
    }
}
