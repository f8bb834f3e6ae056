package dev.pagetwin.checker.model.design.hooks;

import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.state.Pfn;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;

/**
 * Folds a contpte block when its last PTE is set, and unfolds it before a PTE is cleared. It flushes the TLB only where
 * the CPU needs that.
 */
@SuppressWarnings("nullness:initialization.field.uninitialized") // attach() sets env before any other call
public final class FoldingHooks implements PageTableHooks {
    private PageTableEnv env;

    @Override
    public void attach(PageTableEnv services) {
        env = services;
    }

    /** Hardware may mark any PTE of a folded block, so the young and dirty bits are gathered from all of them. */
    @Override
    public long get(int mm, int va) {
        long pte = env.read(mm, va);
        if (!PteCodec.isCont(pte)) {
            return pte;
        }
        for (int i = 0; i < env.contPtes(); i++) {
            pte = PteCodec.withFlagsOf(pte, env.read(mm, blockOf(va) + i));
        }
        return PteCodec.withoutCont(pte);
    }

    /** GUP-fast does not need the young and dirty bits of the block's other PTEs, so one read is enough. */
    @Override
    public long getLockless(int mm, int va) {
        return env.read(mm, va);
    }

    /** If an unfolded PTE only becomes young or dirty, it is updated in place, and only the local TLB is flushed. */
    @Override
    public void setAccessFlags(int mm, int va, long pte) {
        long old = env.read(mm, va);
        boolean onlyGainsFlags = !PteCodec.isCont(old) && PteCodec.common(old) == PteCodec.common(pte);
        if (onlyGainsFlags) {
            long previous = env.compareAndExchange(mm, va, old, PteCodec.withFlagsOf(old, pte));
            if (previous == old) {
                env.flushLocal(mm, va, /* count= */ 1);
                return;
            }
        }
        PageTableHooks.super.setAccessFlags(mm, va, pte);
    }

    @Override
    public long getAndClear(int mm, int va) {
        if (PteCodec.isCont(env.read(mm, va))) {
            convert(mm, blockOf(va), PteCodec::withoutCont);
        }
        long pte = env.read(mm, va);
        boolean hardwareSetsDirtyBits = env.managesDirty();
        if (!hardwareSetsDirtyBits) {
            env.write(mm, va, PteCodec.NONE);
            return pte;
        }
        // Hardware may set the dirty bit at any time, so retry until the PTE has not changed between the read and the
        // exchange.
        while (env.compareAndExchange(mm, va, pte, PteCodec.NONE) != pte) {
            pte = env.read(mm, va);
        }
        return pte;
    }

    @Override
    public void set(int mm, int va, long pte) {
        env.write(mm, va, pte);
        boolean isLastOfBlock = va - blockOf(va) == env.contPtes() - 1;
        if (isLastOfBlock && canFold(mm, blockOf(va))) {
            convert(mm, blockOf(va), PteCodec::withCont);
        }
    }

    @Always
    boolean servicesDescribeTheMachine(Machine spec) {
        Cpu cpu = spec.bounds().profile().cpu();
        return env.contPtes() == Math.max(1, spec.bounds().cont())
                && env.bbmLevel() == cpu.bbmLevel()
                && env.managesDirty() == cpu.managesDirty()
                && spec.bounds().pfns().stream().allMatch(pfn -> describesFolio(spec, pfn));
    }

    private boolean describesFolio(Machine spec, Pfn pfn) {
        return env.folioHead(pfn.index()) == spec.head(pfn).index()
                && env.folioPages(pfn.index()) == spec.pagesOf(pfn).size();
    }

    private boolean canFold(int mm, int block) {
        long first = env.read(mm, block);
        // The two tests differ: a PROT_NONE PTE is present but not valid, and one of the zero page is the reverse.
        if (!PteCodec.isPresent(first) || !PteCodec.isValid(first)) {
            return false;
        }
        int pfn = PteCodec.pfn(first);
        boolean isAlignedInOneFolio =
                pfn % env.contPtes() == 0 && pfn + env.contPtes() <= env.folioHead(pfn) + env.folioPages(pfn);
        return isAlignedInOneFolio
                && IntStream.range(1, env.contPtes())
                        .allMatch(i -> env.read(mm, block + i) == PteCodec.advance(first, i));
    }

    /** Break-before-make. Hardware may mark a PTE until it is cleared, so young and dirty come from the exchanges. */
    private void convert(int mm, int block, LongUnaryOperator change) {
        long merged = env.exchange(mm, block, PteCodec.NONE);
        for (int i = 1; i < env.contPtes(); i++) {
            merged = PteCodec.withFlagsOf(merged, env.exchange(mm, block + i, PteCodec.NONE));
        }
        // Without a flush, the TLB may hold an old and a new entry for one address. Only CPUs with the highest level of
        // break-before-make (BBM) support never abort on that.
        boolean mayAbortOnTlbConflict = env.bbmLevel() < Cpu.BBM_WITHOUT_ABORTS;
        if (mayAbortOnTlbConflict) {
            env.flush(mm, block, env.contPtes());
        }
        for (int i = 0; i < env.contPtes(); i++) {
            env.write(mm, block + i, PteCodec.advance(change.applyAsLong(merged), i));
        }
    }

    private int blockOf(int va) {
        return va & -env.contPtes();
    }
}
