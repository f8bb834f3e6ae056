package dev.pagetwin.impl;

import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.ToLongFunction;

/** Steps with random arguments, for runs that must be the same for the same seed. */
public final class RandomSteps {
    /** The operations to draw from, all with equal weight. */
    private final List<ToLongFunction<Kernel>> steps;

    private final Random random;
    private final Geometry g;

    public RandomSteps(Geometry geometry, long seed) {
        g = geometry;
        random = new Random(seed);
        steps = new ArrayList<>(List.of(
                k -> k.mmap.mmap(mm(), va(), pick(1, 3), prot(), flip()),
                k -> rarely() ? k.munmap.munmap(mm(), va(), pick(1, 3)) : ResultCode.OK,
                k -> k.mprotect.mprotect(mm(), va(), pick(1, 3), prot(), flip()),
                k -> rarely() ? k.madvise.madvise(mm(), va(), pick(1, 3), Advice.values()[pick(0, 2)]) : ResultCode.OK,
                k -> k.mremap.mremap(mm(), va(), pick(1, 3), pick(1, 3), flip() ? va() : Ids.NO_VPN),
                k -> k.mremap.clear(mm()),
                k -> k.mremap.movePte(mm(), rarely()),
                k -> rarely() ? k.mlock.mlock(mm(), va(), pick(1, 3)) : ResultCode.OK,
                k -> k.munlock.munlock(mm(), va(), pick(1, 3)),
                k -> k.willneed.willneed(mm(), va(), pfn()),
                k -> k.store.store(mm(), va(), pick(0, 4)),
                k -> k.stg.stg(mm(), va(), pick(0, g.granules()), pick(0, 16)),
                k -> k.load.load(mm(), va()),
                k -> k.ldg.ldg(mm(), va(), pick(0, g.granules())),
                k -> k.fork.fork(mm(), mm()),
                k -> k.fork.copyPte(mm(), rarely()),
                k -> rarely() ? k.exit.exit(mm()) : ResultCode.OK,
                k -> k.zap.zap(mm()),
                k -> k.mprotect.clearTags(mm()),
                k -> k.mprotect.changePte(mm()),
                k -> k.fault.fault(mm(), va(), flip(), pfn()),
                k -> k.cow.reuse(mm(), va()),
                k -> k.cow.copy(mm(), va(), pfn(), rarely()),
                k -> k.cow.map(mm()),
                k -> k.swapIn.lookup(mm(), va()),
                k -> k.swapIn.read(mm(), pfn(), flip()),
                k -> k.swapIn.map(mm()),
                k -> k.swapIn.retry(mm()),
                k -> k.reclaim.addToSwap(pfn(), slot()),
                k -> k.reclaim.isolate(pfn()),
                k -> k.reclaim.unmap(mm(), va(), rarely(), tagalloc()),
                k -> k.reclaim.writeback(pfn(), tagalloc()),
                k -> k.reclaim.endWriteback(pfn()),
                k -> k.reclaim.drop(pfn(), rarely()),
                k -> rarely() ? k.reclaim.putback(pfn()) : ResultCode.OK,
                k -> k.readahead.readahead(slot(), pfn()),
                k -> k.freeSwap.freeSwap(pfn()),
                k -> k.flushSlot.flushSlot(slot()),
                k -> k.swapon.swapon(device()),
                k -> rarely() ? k.swapoff.swapoff(device()) : ResultCode.OK,
                k -> k.swapoff.finish(device()),
                k -> rarely() ? k.swapoff.interrupt(device()) : ResultCode.OK,
                k -> k.unuse.unuse(mm(), va())));
        sometimes(
                k -> k.migrate.isolate(pfn()),
                k -> k.migrate.unmap(mm(), va()),
                k -> k.migrate.copy(pfn(), rarely() ? Kernel.NONE : pfn()),
                k -> k.migrate.move(pfn(), rarely()),
                k -> rarely() ? k.migrate.undo(pfn()) : ResultCode.OK,
                k -> k.migrate.remap(mm(), va()),
                k -> k.migrate.finish(pfn()),
                k -> rarely() ? k.softOffline.softOffline(pfn()) : ResultCode.OK);
        sometimes(
                k -> rarely() ? k.pin.pin(mm(), va(), flip()) : ResultCode.OK,
                k -> k.unpin.unpin(mm(), va()),
                k -> k.dma.dma(mm(), va(), pick(0, 4)),
                k -> k.unshare.reuse(mm(), va()),
                k -> k.unshare.copy(mm(), va(), pfn(), rarely()),
                k -> k.forkCopy.forkCopy(mm(), rarely() ? Kernel.NONE : pfn()));
        sometimes(
                k -> k.ksm.protect(mm(), va(), rarely()),
                k -> k.ksm.merge(mm(), va(), pfn()),
                k -> k.ksm.mergeZero(mm(), va()));
        sometimes(
                k -> k.ptrace.peek(mm(), va(), pick(0, g.granules())),
                k -> k.ptrace.poke(mm(), va(), pick(0, g.granules()), pick(0, 16)),
                k -> k.ptrace.finish(mm()));
        sometimes(k -> k.lazyFree.mark(mm(), va()), k -> k.lazyFree.discard(mm(), va(), rarely()));
        sometimes(k -> k.zeroPage.fault(mm(), va()), k -> k.zeroPage.cow(mm(), va(), pfn()));
        sometimes(
                k -> k.large.fault(mm(), va(), order(), pfn()),
                k -> k.reclaim.writeback(pfn(), new FailNth(1 + random.nextInt(1 << g.order()), /* lasting= */ true)),
                k -> k.split.split(pfn(), rarely(), 0, /* uneven= */ false),
                k -> k.collapse.collapse(mm(), va(), order(), pfn(), rarely()),
                k -> k.collapse.copy(mm()),
                k -> k.collapse.install(mm()),
                k -> rarely() ? k.collapse.abort(mm()) : ResultCode.OK);
        sometimes(
                k -> k.pmd.fault(mm(), va(), pfn()),
                k -> rarely() ? k.pmd.split(mm(), va(), flip()) : ResultCode.OK,
                k -> k.pmd.unmap(mm(), va()),
                k -> k.pmd.remap(mm(), va()),
                k -> k.pmd.reuse(mm(), va()));
        if (g.offsets() > 0) {
            sometimes(
                    k -> k.shmem.mmap(mm(), va(), pick(1, 3), offset(), prot(), flip()),
                    k -> rarely() ? k.punch.punch(offset()) : ResultCode.OK,
                    k -> k.shmem.add(offset(), pfn()),
                    k -> k.shmem.fault(mm(), va(), flip()),
                    k -> k.shmem.lookup(mm(), va()),
                    k -> k.shmem.swapIn(mm()),
                    k -> k.shmem.unuse(offset()),
                    k -> k.pageout.isolate(pfn()),
                    k -> k.pageout.unmap(mm(), va()),
                    k -> k.pageout.writepage(pfn(), slot(), tagalloc()),
                    k -> rarely() ? k.pageout.putback(pfn()) : ResultCode.OK);
        }
        if (!g.regions().isEmpty()) {
            steps.addAll(List.of(
                    k -> k.storage.reserve(mm(), va()),
                    k -> k.storage.claim(mm()),
                    k -> k.storage.map(mm(), va()),
                    k -> k.storage.fail(mm(), rarely() ? pick(1, 3) : 0),
                    k -> k.storage.evacuate(mm(), va()),
                    k -> rarely() ? k.storage.pin(mm(), va(), flip()) : ResultCode.OK,
                    k -> k.unpin.unpin(mm(), va())));
        }
    }

    /** The steps of a path that a run leaves out or not, as among all of them each would be rare. */
    @SafeVarargs
    private void sometimes(ToLongFunction<Kernel>... path) {
        if (flip()) {
            for (ToLongFunction<Kernel> step : path) {
                steps.add(step);
            }
        }
    }

    /** One step, whatever comes of it. */
    public long step(Kernel k) {
        return steps.get(random.nextInt(steps.size())).applyAsLong(k);
    }

    /** Runs random steps, and returns a hash of their results. */
    public long run(Kernel k, int count) {
        long answers = 0;
        for (int i = 0; i < count; i++) {
            answers = 31 * answers + step(k);
        }
        return answers;
    }

    private Prot prot() {
        return Prot.values()[pick(0, 3)];
    }

    private int pick(int from, int to) {
        return from + random.nextInt(to - from);
    }

    private boolean flip() {
        return random.nextBoolean();
    }

    private FailNth tagalloc() {
        return rarely() ? FailNth.ALWAYS : FailNth.NEVER;
    }

    private boolean rarely() {
        return random.nextInt(8) == 0;
    }

    private int device() {
        return pick(0, g.devices());
    }

    private int mm() {
        return random.nextInt(g.mms());
    }

    private int va() {
        return random.nextInt(g.vas());
    }

    private int order() {
        return random.nextInt(g.order() + 1);
    }

    private int pfn() {
        return random.nextInt(g.frames());
    }

    private int offset() {
        return random.nextInt(g.offsets());
    }

    private int slot() {
        return random.nextInt(g.slots());
    }
}
