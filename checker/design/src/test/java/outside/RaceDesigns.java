package outside;

import dev.pagetwin.impl.mm.PteCodec;
import java.util.stream.IntStream;

/** Designs of contpte whose verdict depends on another CPU, or on the kind of CPU. */
public final class RaceDesigns {
    private RaceDesigns() {}

    /** Takes the dirty bit from each PTE alone. */
    public static class OwnDirtyBit extends SizeDesigns.Folding {
        @Override
        public long get(int mm, int va) {
            long own = PteCodec.withoutCont(env.read(mm, va));
            return PteCodec.isPresent(own) ? PteCodec.withFlagsOf(own, PteCodec.clean(super.get(mm, va))) : own;
        }
    }

    public static class ReadsThenClears extends SizeDesigns.Folding {
        @Override
        long clearBlock(int mm, int first) {
            long head = get(mm, first);
            super.clearBlock(mm, first);
            return head;
        }
    }

    /** Correct: its plain stores are for CPUs that never change a PTE. */
    public static class PlainWithoutDbm extends SizeDesigns.Folding {
        @Override
        long clearBlock(int mm, int first) {
            if (env.managesDirty()) {
                return super.clearBlock(mm, first);
            }
            long head = get(mm, first);
            IntStream.range(0, env.contPtes()).forEach(i -> env.write(mm, first + i, PteCodec.NONE));
            return head;
        }
    }

    /** Leaves the dirty bit of a writable PTE to hardware. */
    public static class NeedsDbm extends SizeDesigns.Folding {
        @Override
        public void setAccessFlags(int mm, int va, long pte) {
            if (env.managesDirty() || PteCodec.prot(pte) != PteCodec.prot(get(mm, va))) {
                super.setAccessFlags(mm, va, pte);
            }
        }
    }

    /** Ages a block's worth of PTEs from the one that it is given, as if that were always the first. */
    public static class AgesPastItsBlock extends SizeDesigns.Folding {
        @Override
        public boolean clearYoungAll(int mm, int first, int count) {
            boolean wasYoung = false;
            for (int va = first; va < first + count; va++) {
                int ptes = PteCodec.isCont(env.read(mm, va)) ? env.contPtes() : 1;
                for (int i = va; i < va + ptes; i++) {
                    if (PteCodec.isPresent(env.read(mm, i))) {
                        wasYoung |= PteCodec.isYoung(env.exchange(mm, i, PteCodec.mkOld(env.read(mm, i))));
                        env.flush(mm, i, 1);
                    }
                }
            }
            return wasYoung;
        }
    }

    public static class NeverFlushes extends SizeDesigns.Folding {
        @Override
        void flushBlock(int mm, int first) {}
    }

    /** Correct. */
    public static class FlushesBelowLevel3 extends SizeDesigns.Folding {
        @Override
        void flushBlock(int mm, int first) {
            if (env.bbmLevel() < 3) {
                super.flushBlock(mm, first);
            }
        }
    }

    public static class FlushesBelowLevel2 extends SizeDesigns.Folding {
        @Override
        void flushBlock(int mm, int first) {
            if (env.bbmLevel() < 2) {
                super.flushBlock(mm, first);
            }
        }
    }

    public static class FlushesLocally extends SizeDesigns.Folding {
        @Override
        void flushBlock(int mm, int first) {
            env.flushLocal(mm, first, env.contPtes());
        }
    }

    public static class LocklessLikeLocked extends SizeDesigns.Folding {
        @Override
        public long getLockless(int mm, int va) {
            return get(mm, va);
        }
    }

    /** Correct: the reader gives up if any unfold has begun meanwhile. */
    public static class SequenceCount extends SizeDesigns.Folding {
        private int sequence;

        @Override
        void unfold(int mm, int first) {
            sequence++;
            super.unfold(mm, first);
            sequence++;
        }

        @Override
        public long getLockless(int mm, int va) {
            int before = sequence;
            long pte = get(mm, va);
            return before == sequence ? pte : PteCodec.NONE;
        }
    }

    /** Ignores the flags that one exchange in 16 returns, on one kind of CPU. */
    public static class MissesTwelfthPte extends SizeDesigns.Folding {
        @Override
        long clearBlock(int mm, int first) {
            long head = get(mm, first);
            for (int i = 0; i < env.contPtes(); i++) {
                long cleared = env.exchange(mm, first + i, PteCodec.NONE);
                if (i != 11 || env.bbmLevel() != 3) {
                    head = PteCodec.withFlagsOf(head, cleared);
                }
            }
            return head;
        }
    }

    /** Checks the first eight PTEs of a block, and takes the flags of all. */
    public static class LocklessChecksEight extends SizeDesigns.Folding {
        @Override
        public long getLockless(int mm, int va) {
            long pte = env.read(mm, va);
            int first = va & -env.contPtes();
            for (int i = first; PteCodec.isCont(pte) && i < first + env.contPtes(); i++) {
                long other = env.read(mm, i);
                if (!PteCodec.isCont(other)
                        || i < first + 8 && PteCodec.common(other) != PteCodec.common(PteCodec.advance(pte, i - va))) {
                    return PteCodec.NONE;
                }
                pte = PteCodec.withFlagsOf(pte, other);
            }
            return pte;
        }
    }
}
