package outside;

import dev.pagetwin.impl.mm.PteCodec;

/** Clears a whole contpte block and sets it read-only. The flush is core mm's, and comes afterwards. */
public class ProtectsBeforeFlush extends SizeDesigns.Folding {
    @Override
    public void wrprotectAll(int mm, int va, int count) {
        if (va % env.contPtes() != 0 || count % env.contPtes() != 0) {
            super.wrprotectAll(mm, va, count);
            return;
        }
        for (int i = va; i < va + count; i++) {
            long pte = env.exchange(mm, i, PteCodec.NONE);
            long readOnly = PteCodec.wrprotect(pte);
            env.write(mm, i, PteCodec.isCont(pte) ? PteCodec.withCont(readOnly) : readOnly);
        }
    }
}
