package example;

import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.mm.PteCodec;

/** A correct design of contpte: folds a block when set_ptes maps all of it, and unfolds it for any change. */
public class FoldOnMap implements PageTableHooks {
    protected PageTableEnv env;

    @Override
    public void attach(PageTableEnv env) {
        this.env = env;
    }

    @Override
    public long get(int mm, int va) {
        long pte = env.read(mm, va);
        if (!PteCodec.isCont(pte)) return pte;
        for (int i = 0; i < env.contPtes(); i++) pte = PteCodec.withFlagsOf(pte, env.read(mm, first(va) + i));
        return PteCodec.withoutCont(pte);
    }

    @Override
    public long getAndClear(int mm, int va) {
        if (PteCodec.isCont(env.read(mm, va))) unfold(mm, first(va));
        return env.exchange(mm, va, PteCodec.NONE);
    }

    @Override
    public void set(int mm, int va, long pte) {
        env.write(mm, va, pte);
    }

    @Override
    public void setAll(int mm, int va, long pte, int count) {
        boolean aligned = PteCodec.isValid(pte) && (va - PteCodec.pfn(pte)) % env.contPtes() == 0;
        for (int i = va; i < va + count; i++) {
            boolean whole = first(i) >= va && first(i) + env.contPtes() <= va + count;
            long next = PteCodec.advance(pte, i - va);
            env.write(mm, i, aligned && whole ? PteCodec.withCont(next) : next);
        }
    }

    /** Break before make. Hardware may mark a PTE until it is cleared, so the flags come from the exchange. */
    private void unfold(int mm, int first) {
        long pte = PteCodec.withoutCont(env.read(mm, first));
        for (int i = 0; i < env.contPtes(); i++) {
            pte = PteCodec.withFlagsOf(pte, env.exchange(mm, first + i, PteCodec.NONE));
        }
        env.flush(mm, first, env.contPtes());
        for (int i = 0; i < env.contPtes(); i++) env.write(mm, first + i, PteCodec.advance(pte, i));
    }

    private int first(int va) {
        return va & -env.contPtes();
    }
}
