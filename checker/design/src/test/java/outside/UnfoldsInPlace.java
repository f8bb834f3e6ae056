package outside;

import dev.pagetwin.impl.mm.PteCodec;
import java.util.function.LongUnaryOperator;

/**
 * A correct design. At break-before-make level 3 it unfolds in place: it takes {@code PTE_CONT} from each PTE, flushes,
 * and then gives the flags of any PTE to all. So a store that races with the unfold dirties the whole block.
 */
public class UnfoldsInPlace extends SizeDesigns.Folding {
    @Override
    public long getAndClear(int mm, int va) {
        if (env.bbmLevel() == 3 && PteCodec.isCont(env.read(mm, va))) {
            unfoldInPlace(mm, va & -env.contPtes());
        }
        return super.getAndClear(mm, va);
    }

    private void unfoldInPlace(int mm, int first) {
        int end = first + env.contPtes();
        for (int va = first; va < end; va++) {
            update(mm, va, PteCodec::withoutCont);
        }
        env.flush(mm, first, env.contPtes());
        long flags = env.read(mm, first);
        for (int va = first; va < end; va++) {
            flags = PteCodec.withFlagsOf(flags, env.read(mm, va));
        }
        spread(mm, first, flags);
        env.flushLocal(mm, first, env.contPtes());
    }

    protected void spread(int mm, int first, long flags) {
        for (int va = first; va < first + env.contPtes(); va++) {
            update(mm, va, pte -> PteCodec.withFlagsOf(pte, flags));
        }
    }

    protected final void update(int mm, int va, LongUnaryOperator change) {
        long old = env.read(mm, va);
        long found = env.compareAndExchange(mm, va, old, change.applyAsLong(old));
        while (found != old) {
            old = found;
            found = env.compareAndExchange(mm, va, old, change.applyAsLong(old));
        }
    }
}
