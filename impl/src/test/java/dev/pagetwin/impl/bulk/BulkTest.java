package dev.pagetwin.impl.bulk;

import static dev.pagetwin.impl.InWords.assertInState;
import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.RandomSteps;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.adi.Adi;
import dev.pagetwin.impl.arch.adi.AdiRepaired;
import dev.pagetwin.impl.arch.mte.Mte2020;
import dev.pagetwin.impl.arch.mte.MteCached;
import dev.pagetwin.impl.arch.mte.MteCompressed;
import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.spec.id.Prot;
import java.lang.management.ManagementFactory;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whole calls leave the state, and give the answer, that their steps do. */
class BulkTest {
    private static final long SEED = 8;
    private static final int SMALL_CASES = 12_000;

    private static final List<Supplier<ArchHooks>> DESIGNS = List.of(
            MteSwapTags::new,
            MteSaveAtUnmap::new,
            MteCached::new,
            MteSlab::new,
            MteCompressed::new,
            MteSpilled::new,
            Mte2020::new,
            Adi::new,
            AdiRepaired::new);

    private static final List<Geometry> SMALL = List.of(
            new Geometry(3, 4, 7, 5, 3),
            new Geometry(2, 8, 9, 8, 2, 0, 0, 2, 1),
            new Geometry(3, 6, 9, 4, 2, 3, 1, 2, 1),
            new Geometry(3, 8, 16, 8, 2, 2, 2, 1, 2),
            new Geometry(2, 16, 24, 12, 5, 0, 2, 1, 4),
            new Geometry(3, 4, 14, 4, 3, 2, 1, 1, 1, List.of(new TagRegion(1, 5, 10, 2, 2, 3))));

    private enum Call {
        FORK,
        EXIT,
        MUNMAP,
        MPROTECT,
        MREMAP,
        SET_TAGS
    }

    private final Random random = new Random(SEED);
    private final Map<Call, Integer> done = new EnumMap<>(Call.class);

    @Test
    void bulkCallsMatchTheirStepsFromRandomSmallStates() {
        compare(SMALL, SMALL_CASES, 40);
        assertThat(done.keySet()).containsExactlyInAnyOrder(Call.values());
        assertThat(done.values()).allMatch(n -> n > SMALL_CASES / 500);
    }

    private void compare(List<Geometry> geometries, int cases, int casesEach) {
        for (int i = 0; i < cases; i += casesEach) {
            Geometry g = pick(geometries).with(pick(List.of(Thresholds.values())));
            Tuning tuning = new Tuning(random.nextBoolean(), random.nextBoolean());
            Supplier<ArchHooks> design = pick(DESIGNS);
            Kernel whole = new Kernel(g, tuning, design.get());
            Kernel steps = new Kernel(g, tuning, design.get());
            RandomSteps before = new RandomSteps(g, random.nextLong());
            for (int j = 0; j < casesEach; j++) {
                if (random.nextInt(4) > 0) {
                    prepare(whole, g);
                }
                before.run(whole, random.nextInt(random.nextBoolean() ? 8 : 120));
                int max = random.nextInt(4) == 0 ? 4 : g.vas();
                steps.restore(whole.snapshot());
                Call call = pick(List.of(Call.values()));
                Numbers numbers = Numbers.of(g, random, max);
                long answer = bulk(call, whole.bulk(), numbers);
                assertThat(stepByStep(call, new StepByStep(steps), numbers))
                        .as("%s in case %d", call, i + j)
                        .isEqualTo(answer);
                assertInState(whole, steps.snapshot(), call + " in case " + (i + j));
                whole.checkRep();
                if (answer == ResultCode.OK) {
                    done.merge(call, 1, Integer::sum);
                }
            }
        }
    }

    /** Finishes the calls in flight where possible, then writes and tags much of a process's memory. */
    private void prepare(Kernel k, Geometry g) {
        for (int mm = 0; mm < g.mms(); mm++) {
            for (int i = 0; i < 3 * g.vas(); i++) {
                k.zap.zap(mm);
                k.mremap.clear(mm);
                k.mremap.movePte(mm, /* tableFails= */ false);
                k.mprotect.clearTags(mm);
                k.mprotect.changePte(mm);
                k.fork.copyPte(mm, /* dupFails= */ false);
                k.cow.map(mm);
                k.swapIn.map(mm);
                k.swapIn.retry(mm);
                k.collapse.abort(mm);
                k.ptrace.finish(mm);
            }
        }
        StepByStep steps = new StepByStep(k);
        Random same = new Random(random.nextLong());
        int mm = random.nextInt(g.mms());
        int va = random.nextInt(g.vas());
        int len = 1 + random.nextInt(g.vas() - va);
        for (int at = va; at < va + len; at++) {
            k.mmap.mmap(mm, at, 1, Prot.RW, same.nextInt(8) > 0);
            int pfn = same.nextInt(g.frames());
            k.bulk().populate(mm, at, 1, pfn, same.nextInt(16));
            if (same.nextInt(3) == 0) {
                steps.setTags(mm, at, 1, (_, _) -> same.nextInt(16));
            }
        }
        if (same.nextInt(3) == 0) {
            steps.fork(mm, same.nextInt(g.mms()));
        }
        if (same.nextInt(3) == 0) {
            k.bulk().swapOut(mm, va, len, same.nextInt(g.slots()));
        }
    }

    private <T> T pick(List<T> from) {
        return from.get(random.nextInt(from.size()));
    }

    /** The numbers of a call, the same for the same seed. */
    private record Numbers(int mm, int other, int va, int to, int len, int size, Prot prot, boolean mte, int value) {
        static Numbers of(Geometry g, Random r, int max) {
            int va = r.nextInt(3) == 0 ? 0 : r.nextInt(g.vas());
            int len = 1 + r.nextInt(Math.min(max, g.vas() - va));
            int to = r.nextInt(4) == 0 ? Ids.NO_VPN : r.nextInt(g.vas());
            int size = to == Ids.NO_VPN || r.nextBoolean() ? len : 1 + r.nextInt(Math.min(max, g.vas() - to));
            if (to == Ids.NO_VPN) {
                size = 1 + r.nextInt(g.vas() - va);
            }
            return new Numbers(
                    r.nextInt(g.mms()),
                    r.nextInt(g.mms()),
                    va,
                    to,
                    len,
                    size,
                    Prot.values()[r.nextInt(3)],
                    r.nextBoolean(),
                    r.nextInt(16));
        }

        int tag(int i, int granule) {
            return mte ? value : (i * 7 + granule * 3 + value) & 15;
        }
    }

    private static long bulk(Call call, Bulk b, Numbers n) {
        return switch (call) {
            case FORK -> b.fork(n.mm, n.other);
            case EXIT -> b.exit(n.mm);
            case MUNMAP -> b.munmap(n.mm, n.va, n.len);
            case MPROTECT -> b.mprotect(n.mm, n.va, n.len, n.prot, n.mte);
            case MREMAP -> b.mremap(n.mm, n.va, n.len, n.size, n.to);
            case SET_TAGS -> b.setTags(n.mm, n.va, n.len, n::tag);
        };
    }

    private static long stepByStep(Call call, StepByStep b, Numbers n) {
        return switch (call) {
            case FORK -> b.fork(n.mm, n.other);
            case EXIT -> b.exit(n.mm);
            case MUNMAP -> b.munmap(n.mm, n.va, n.len);
            case MPROTECT -> b.mprotect(n.mm, n.va, n.len, n.prot, n.mte);
            case MREMAP -> b.mremap(n.mm, n.va, n.len, n.size, n.to);
            case SET_TAGS -> b.setTags(n.mm, n.va, n.len, n::tag);
        };
    }

    // ---- costs

    private static final int PAGES = 100_000;

    @Test
    void forkAndExitOfManyPagesAllocateNothing() {
        Geometry g = new Geometry(2, PAGES, PAGES, 1, 256);
        Kernel k = new Kernel(g, new Tuning(/* slotCache= */ false, /* syncDevice= */ false), new MteSwapTags());
        Bulk bulk = k.bulk();
        assertThatResult(k.mmap.mmap(0, 0, PAGES, Prot.RW, true)).isEqualTo(ResultCode.OK);
        assertThatResult(bulk.populate(0, 0, PAGES, 0, 7)).isEqualTo(ResultCode.OK);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long thread = Thread.currentThread().threadId();
        long min = Long.MAX_VALUE;
        for (int i = 0; i < 40; i++) {
            long before = threads.getThreadAllocatedBytes(thread);
            long answers = bulk.fork(0, 1) | bulk.exit(1);
            min = Math.min(min, threads.getThreadAllocatedBytes(thread) - before);
            assertThatResult(answers).isEqualTo(ResultCode.OK);
        }
        long asking = threads.getThreadAllocatedBytes(thread);
        asking = threads.getThreadAllocatedBytes(thread) - asking;
        assertThat(min).isEqualTo(asking);
    }

    /** No page is left to the steps. */
    @ParameterizedTest(name = "{0}: {1} of 10000")
    @CsvSource({
        "FORK, 10000",
        "MPROTECT, 10000",
        "MREMAP, 10000",
        "MUNMAP, 10000",
        "EXIT, 10000",
    })
    void uniformPtesTakeTheFastPath(Call call, long batched) {
        int n = 10_000;
        Kernel k = new Kernel(
                new Geometry(2, 2 * n, 2 * n, n, 4),
                new Tuning(/* slotCache= */ false, /* syncDevice= */ false),
                new MteSlab());
        Bulk bulk = k.bulk();
        assertThatResult(k.mmap.mmap(0, 0, n, Prot.RW, false)).isEqualTo(ResultCode.OK);
        assertThatResult(bulk.populate(0, 0, n, 0, 7)).isEqualTo(ResultCode.OK);
        if (call == Call.EXIT) {
            assertThatResult(bulk.fork(0, 1)).isEqualTo(ResultCode.OK);
        }
        long batchedBefore = bulk.batchedPtes();
        assertThat(
                        switch (call) {
                            case FORK -> bulk.fork(0, 1);
                            case MPROTECT -> bulk.mprotect(0, 0, n, Prot.RO, false);
                            case MREMAP -> bulk.mremap(0, 0, n, n, n);
                            case SET_TAGS -> throw new AssertionError("tags are set by the page");
                            case MUNMAP -> bulk.munmap(0, 0, n);
                            case EXIT -> bulk.exit(1);
                        })
                .isEqualTo(ResultCode.OK);
        assertThat(bulk.batchedPtes() - batchedBefore).isEqualTo(batched);
    }
}
