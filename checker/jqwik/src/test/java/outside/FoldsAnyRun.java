package outside;

import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.mm.PteCodec;
import java.util.stream.IntStream;

/** A contpte design with one bug: it folds consecutive pages of a folio even if their first frame is not aligned. */
public class FoldsAnyRun implements PageTableHooks {
    private PageTableEnv env;

    @Override
    public void attach(PageTableEnv env) {
        this.env = env;
    }

    @Override
    public long get(int mm, int va) {
        long pte = env.read(mm, va);
        for (int i = 0; PteCodec.isCont(pte) && i < env.contPtes(); i++) {
            pte = PteCodec.withFlagsOf(pte, env.read(mm, blockOf(va) + i));
        }
        return pte;
    }

    @Override
    public long getAndClear(int mm, int va) {
        if (PteCodec.isCont(env.read(mm, va))) {
            rewrite(mm, blockOf(va), PteCodec.withoutCont(get(mm, blockOf(va))));
        }
        return env.exchange(mm, va, PteCodec.NONE);
    }

    @Override
    public void set(int mm, int va, long pte) {
        env.write(mm, va, PteCodec.withoutCont(pte));
        if (canFold(mm, blockOf(va))) {
            rewrite(mm, blockOf(va), PteCodec.withCont(env.read(mm, blockOf(va))));
        }
    }

    protected boolean isAligned(int pfn, int blockSize) {
        return true;
    }

    private boolean canFold(int mm, int block) {
        long first = env.read(mm, block);
        int pfn = PteCodec.pfn(first);
        return PteCodec.isPresent(first)
                && PteCodec.isValid(first)
                && isAligned(pfn, env.contPtes())
                && pfn + env.contPtes() <= env.folioHead(pfn) + env.folioPages(pfn)
                && IntStream.range(1, env.contPtes())
                        .allMatch(i -> env.read(mm, block + i) == PteCodec.advance(first, i));
    }

    private void rewrite(int mm, int block, long first) {
        IntStream.range(0, env.contPtes()).forEach(i -> env.write(mm, block + i, PteCodec.NONE));
        env.flush(mm, block, env.contPtes());
        IntStream.range(0, env.contPtes()).forEach(i -> env.write(mm, block + i, PteCodec.advance(first, i)));
    }

    private int blockOf(int va) {
        return va - va % env.contPtes();
    }

    /** The same design without the bug. */
    public static class Aligned extends FoldsAnyRun {
        @Override
        protected boolean isAligned(int pfn, int blockSize) {
            return pfn % blockSize == 0;
        }
    }
}
