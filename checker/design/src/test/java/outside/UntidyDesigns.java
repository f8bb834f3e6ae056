package outside;

import dev.pagetwin.impl.arch.PageFlag;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.mm.PteCodec;

/** Designs that are right only if their callers tidy up what they pass. */
public final class UntidyDesigns {
    private UntidyDesigns() {}

    /** Marks the tags as valid, and does not write them. */
    public static class RestoresNothing extends TagDesigns.Plain {
        @Override
        public void swapRestore(int slot, int pfn) {
            if (expectedTags(0, 0, slot, new byte[env().geometry().granules()]) && env().tryTagLock(pfn)) {
                env().setTagged(pfn);
            }
        }
    }

    /** The same in a copy. */
    public static class CopiesNothing extends TagDesigns.Plain {
        @Override
        public void copyHighpage(int to, int from) {
            if (env().tagged(from) && env().tryTagLock(to)) {
                env().setTagged(to);
            }
        }
    }

    /** Takes a source in a tagged VMA to have valid tags. */
    public static class AsksOnlyTheVma extends TagDesigns.Plain {
        @Override
        public void copyUserHighpage(int to, int from, boolean tagged) {
            if ((tagged || env().tagged(from)) && env().tryTagLock(to)) {
                env().copyTags(to, from);
                env().setTagged(to);
            }
        }
    }

    /** Takes the tags of a lazyfree page to be worthless, though a write may still keep the page. */
    public static class SkipsLazyFree extends TagDesigns.Plain {
        @Override
        public void copyHighpage(int to, int from) {
            if (env().has(from, PageFlag.SWAPBACKED)) {
                super.copyHighpage(to, from);
            }
        }
    }

    /** Correct. It folds in {@code setAll}, and clears a whole block without unfolding it, as Linux does. */
    public static class Batches implements PageTableHooks {
        PageTableEnv env;

        @Override
        public void attach(PageTableEnv services) {
            env = services;
        }

        long tidy(long pte) {
            return PteCodec.withoutCont(pte);
        }

        int alignment() {
            return env.contPtes();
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
                long pte = PteCodec.withoutCont(clear(mm, blockOf(va), env.contPtes()));
                env.flush(mm, blockOf(va), env.contPtes());
                for (int i = 0; i < env.contPtes(); i++) {
                    env.write(mm, blockOf(va) + i, PteCodec.advance(pte, i));
                }
            }
            return env.exchange(mm, va, PteCodec.NONE);
        }

        @Override
        public long getAndClearAll(int mm, int va, int count) {
            boolean isWhole = va == blockOf(va) && count % env.contPtes() == 0;
            return isWhole ? clear(mm, va, count) : PageTableHooks.super.getAndClearAll(mm, va, count);
        }

        @Override
        public void set(int mm, int va, long pte) {
            env.write(mm, va, PteCodec.withoutCont(pte));
        }

        @Override
        public void setAll(int mm, int va, long pte, int count) {
            boolean canFold = PteCodec.isValid(pte) && (va - PteCodec.pfn(pte)) % alignment() == 0;
            for (int i = va; i < va + count; i++) {
                long next = PteCodec.advance(tidy(pte), i - va);
                boolean isWhole = blockOf(i) >= va && blockOf(i) + env.contPtes() <= va + count;
                env.write(mm, i, canFold && isWhole ? PteCodec.withCont(next) : next);
            }
        }

        private long clear(int mm, int va, int count) {
            long pte = env.exchange(mm, va, PteCodec.NONE);
            for (int i = 1; i < count; i++) {
                pte = PteCodec.withFlagsOf(pte, env.exchange(mm, va + i, PteCodec.NONE));
            }
            return pte;
        }

        private int blockOf(int va) {
            return va & -env.contPtes();
        }
    }

    public static class KeepsCont extends Batches {
        @Override
        long tidy(long pte) {
            return pte;
        }
    }

    public static class ExpectsNoCont extends Batches {
        @Override
        long tidy(long pte) {
            if (pte != PteCodec.withoutCont(pte)) {
                throw new IllegalStateException("PTE_CONT");
            }
            return pte;
        }
    }

    /** Unfolds the block, and then stores the PTE of the fault as it is. */
    public static class KeepsContInAFault extends Batches {
        @Override
        public void setAccessFlags(int mm, int va, long pte) {
            long old = getAndClear(mm, va);
            env.flush(mm, va, 1);
            env.write(mm, va, PteCodec.withFlagsOf(pte, old));
        }
    }

    /** Wrong only for larger blocks. */
    public static class AlignsToAtMost extends Batches {
        private final int ptes;

        public AlignsToAtMost(int ptes) {
            this.ptes = ptes;
        }

        @Override
        int alignment() {
            return Math.min(ptes, env.contPtes());
        }
    }
}
