package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.V0;
import static dev.pagetwin.spec.Scenario.V1;
import static dev.pagetwin.spec.Scenario.V2;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.state.Call.Zapping;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** munmap and madvise; mprotect refuses as they do. */
class RangeCallsTest extends PathTest {
    /** v0 populated, v1 with a VMA only, v2 nothing. */
    private static final Scenario TWO = Scenario.boot().tagged(A, V0, P0).then(new Mmap(A, V1, 1, Prot.RW, true));

    /** v0 is of the file. */
    private static final Scenario FILE = Scenario.from(
                    Machine.boot(TWO.machine().bounds().withOffsets(1)))
            .then(new Shmem.Mmap(A, V0, 1, Offset.of(0), Prot.RW, true));

    @Test
    void munmapTakesTheVmasAtOnceAndLeavesThePtesToZap() {
        Machine m = TWO.then(new Munmap(A, V0, 2)).machine();

        assertThat(m.mm(A).vmas().isEmpty()).isTrue();
        assertThat(m.mm(A).ptes().keys()).containsExactly(V0);
        assertThat(m.mm(A).ghost().keys()).containsExactly(V0);
        assertThat(m.mm(A).call()).isEqualTo(new Zapping(V0, V1, ZapReason.MUNMAP));
    }

    @Test
    void munmapOfAnEmptyRangeFinishesAtOnce() {
        Machine m = TWO.then(new Munmap(A, V1, 1)).machine();

        assertThat(m.mm(A).call()).isNull();
        assertThat(m.mm(A).ghost().keys()).containsExactly(V0);
    }

    @Test
    void dontneedKeepsTheVmas() {
        Machine m = TWO.then(new Madvise(A, V0, 2, Advice.DONTNEED)).machine();

        assertThat(m.mm(A).vmas().keys()).containsExactly(V0, V1);
        assertThat(m.mm(A).call()).isEqualTo(new Zapping(V0, V1, ZapReason.DONTNEED));
        assertThat(m.writeLocked(A)).isFalse();
    }

    @Test
    void dontneedOfASwappedPageDiscardsItsContent() {
        Scenario s = TWO.stg(A, V0, 7).swapOut(A, V0, S0);
        Machine m =
                s.then(new Madvise(A, V0, 1, Advice.DONTNEED)).then(new Zap(A)).machine();

        assertThat(m.mm(A).ghost().at(V0)).isEqualTo(m.zeroContent());
        assertThat(m.mm(A).ptes().has(V0)).isFalse();
    }

    /** A guard region, installed and removed. */
    @Test
    void aDiscardedProtNonePageReadsAsNew() {
        Scenario protNone = TWO.stg(A, V0, 7)
                .swapOut(A, V0, S0)
                .then(new Madvise(A, V0, 1, Advice.DONTNEED))
                .then(new Zap(A))
                .protect(A, V0, Prot.NONE, true);
        protNone.rejects(new Fault(A, V0, /* write= */ true, P0), Rejection.NOT_PERMITTED)
                .protect(A, V0, Prot.RW, true)
                .then(new Fault(A, V0, /* write= */ true, P0))
                .readsTag(A, V0, 0);
    }

    @Test
    void pageoutIsAHintAndChangesNothing() {
        Machine m = TWO.machine();
        assertThat(new Madvise(A, V0, 1, Advice.PAGEOUT).step(m).machine()).isSameAs(m);
    }

    @Test
    void aChildDoesNotInheritADontforkVma() {
        Machine m = TWO.stg(A, V0, 7)
                .then(new MadviseFork(A, V0, 1, ForkAdvice.DONTFORK))
                .fork(A, B)
                .machine();
        assertThat(m.mm(B).vmas().keys()).containsExactly(V1);
        assertThat(m.mm(B).ptes().has(V0)).isFalse();
    }

    @Test
    void aChildFindsZeroesInAVmaThatForkWipes() {
        Scenario s = TWO.stg(A, V0, 7).swapOut(A, V0, S0).then(new MadviseFork(A, V0, 1, ForkAdvice.WIPEONFORK));
        Machine m = s.fork(A, B).then(new Fault(B, V0, /* write= */ true, P0)).machine();

        assertThat(m.page(P0).tags()).isEqualTo(m.zeroContent().tags());
        assertThat(m.users(S0)).isOne();
        assertThat(m.mm(B).vmas().at(V0).wipeOnFork()).isTrue();
    }

    @Override
    protected List<Row> rejections() {
        List<Row> rows = new ArrayList<>();
        rows.addAll(rejections(range -> new Munmap(range.mm, range.va, range.len)));
        rows.addAll(rejections(range -> new Mprotect(range.mm, range.va, range.len, Prot.RO, true)));
        rows.addAll(rejections(range -> new Madvise(range.mm, range.va, range.len, Advice.DONTNEED)));
        rows.addAll(rejections(range -> new Madvise(range.mm, range.va, range.len, Advice.PAGEOUT)));
        rows.addAll(rejections(range -> new MadviseFork(range.mm, range.va, range.len, ForkAdvice.DONTFORK)));
        rows.add(row(new MadviseFork(A, V0, 1, ForkAdvice.WIPEONFORK), "of the file", FILE, Rejection.FILE_BACKED));
        return rows;
    }

    private record Range(MmId mm, Va va, int len) {}

    private static List<Row> rejections(Function<Range, Op> call) {
        Scenario forking = TWO.then(new Fork(A, B));
        Scenario faulting = TWO.swapOut(A, V0, S0).then(new SwapIn.Lookup(A, V0));
        Scenario copying = TWO.fork(A, B).then(new Cow.Copy(A, V0, P1, /* busy= */ false));
        Op first = call.apply(new Range(A, V0, 1));
        Op wholeRange = call.apply(new Range(A, V0, 3));
        Op beyond = call.apply(new Range(A, V2, 2));
        Op child = call.apply(new Range(B, V0, 1));
        return List.of(
                row(child, "no process B", TWO, Rejection.NO_SUCH_MM),
                row(first, "A forks", forking, Rejection.MMAP_LOCKED),
                row(child, "B is being forked", forking, Rejection.MMAP_LOCKED),
                row(first, "A swaps in", faulting, Rejection.MMAP_LOCKED),
                row(first, "A copies for a write fault", copying, Rejection.MMAP_LOCKED),
                row(beyond, "A forks, and out of range", forking, Rejection.MMAP_LOCKED),
                row(beyond, "three pages in all, and no VMA at v2", TWO, Rejection.OUT_OF_RANGE),
                row(wholeRange, "no VMA at v2", TWO, Rejection.NOT_MAPPED));
    }
}
