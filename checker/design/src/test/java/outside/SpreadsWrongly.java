package outside;

import dev.pagetwin.impl.mm.PteCodec;

/** Wrong designs that are like {@link UnfoldsInPlace}, and go wrong only in a race. */
public final class SpreadsWrongly {
    private SpreadsWrongly() {}

    /** Spreads the flags with a plain write, which loses a store that came after they were read. */
    public static class LosesTheBit extends UnfoldsInPlace {
        @Override
        protected void spread(int mm, int first, long flags) {
            for (int va = first; va < first + env.contPtes(); va++) {
                env.write(mm, va, PteCodec.withFlagsOf(env.read(mm, va), flags));
            }
        }
    }

    /** Takes a dirty bit that its neighbour gets meanwhile, though their block is not folded. */
    public static class WithoutAFold extends SizeDesigns.Folding {
        @Override
        public long getAndClear(int mm, int va) {
            long neighbour = env.read(mm, va ^ 1);
            long pte = super.getAndClear(mm, va);
            boolean becameDirty = !PteCodec.isCont(neighbour)
                    && !PteCodec.isDirty(neighbour)
                    && PteCodec.isDirty(env.read(mm, va ^ 1));
            return becameDirty ? PteCodec.mkDirty(pte) : pte;
        }
    }
}
