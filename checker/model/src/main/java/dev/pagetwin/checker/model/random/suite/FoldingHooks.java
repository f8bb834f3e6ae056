package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.Cpu;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;

/** Page table hooks as a user writes them: folds a block once its PTEs allow that, and flushes only as much as the CPU needs. */
@SuppressWarnings("nullness:initialization.field.uninitialized") // attach comes first
public final class FoldingHooks implements PageTableHooks {
    private PageTableEnv env;

    @Override
    public void attach(PageTableEnv services) {
        env = services;
    }

    @Override
    public long get(int mm, int va) {
        long pte = env.read(mm, va);
        for (int i = 0; PteCodec.isCont(pte) && i < env.contPtes(); i++) {
            pte = PteCodec.withFlagsOf(pte, env.read(mm, blockOf(va) + i));
        }
        return PteCodec.isCont(pte) ? PteCodec.withoutCont(pte) : pte;
    }

    /** GUP-fast may always fall back to the slow path. */
    @Override
    public long getLockless(int mm, int va) {
        long pte = env.read(mm, va);
        return PteCodec.isCont(pte) ? PteCodec.NONE : pte;
    }

    @Override
    public long getAndClear(int mm, int va) {
        if (PteCodec.isCont(env.read(mm, va))) {
            convert(mm, blockOf(va), PteCodec::withoutCont);
        }
        long pte = env.read(mm, va);
        if (!env.managesDirty()) {
            env.write(mm, va, PteCodec.NONE);
            return pte;
        }
        while (env.compareAndExchange(mm, va, pte, PteCodec.NONE) != pte) {
            pte = env.read(mm, va);
        }
        return pte;
    }

    @Override
    public void set(int mm, int va, long pte) {
        env.write(mm, va, pte);
        if (va - blockOf(va) == env.contPtes() - 1 && canFold(mm, blockOf(va))) {
            convert(mm, blockOf(va), PteCodec::withCont);
        }
    }

    private boolean canFold(int mm, int block) {
        long first = env.read(mm, block);
        if (!PteCodec.isPresent(first) || !PteCodec.isValid(first)) {
            return false;
        }
        int pfn = PteCodec.pfn(first);
        boolean isInOneFolio =
                pfn % env.contPtes() == 0 && pfn + env.contPtes() <= env.folioHead(pfn) + env.folioPages(pfn);
        return isInOneFolio
                && IntStream.range(1, env.contPtes())
                        .allMatch(i -> env.read(mm, block + i) == PteCodec.advance(first, i));
    }

    /** Break before make. Hardware may mark a PTE until it is cleared, so the flags come from the exchange. */
    private void convert(int mm, int block, LongUnaryOperator change) {
        long first = env.exchange(mm, block, PteCodec.NONE);
        for (int i = 1; i < env.contPtes(); i++) {
            first = PteCodec.withFlagsOf(first, env.exchange(mm, block + i, PteCodec.NONE));
        }
        if (env.bbmLevel() < Cpu.BBM_WITHOUT_ABORTS) {
            env.flush(mm, block, env.contPtes());
        }
        for (int i = 0; i < env.contPtes(); i++) {
            env.write(mm, block + i, PteCodec.advance(change.applyAsLong(first), i));
        }
    }

    private int blockOf(int va) {
        return va & -env.contPtes();
    }
}
