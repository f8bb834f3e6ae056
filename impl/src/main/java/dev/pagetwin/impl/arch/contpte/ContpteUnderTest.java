package dev.pagetwin.impl.arch.contpte;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import java.util.Arrays;
import java.util.function.BooleanSupplier;

/**
 * The base class of page tables whose accessors run a user's own contpte code. It checks the one answer of such code
 * that nothing else in the model would notice: whether the PTEs that it has made old were young. Linux's reclaim acts
 * on that answer, but the model's reclaim does not.
 */
public abstract class ContpteUnderTest extends ContpteTables {
    protected ContpteUnderTest(Geometry geometry, Frames frames, ArchHooks arch) {
        super(geometry, frames, arch);
    }

    /**
     * Runs the user's {@code clear_flush_young_ptes}, and checks its answer.
     *
     * <p>The answer must be true if one of the {@code count} PTEs from {@code va} was young. It may also be true if
     * another PTE in the same folded blocks was young, or if another CPU is accessing pages at the same time.
     *
     * @throws WrongYoungBit if the answer is wrong
     */
    protected final void clearYoungAndCheckAnswer(int mm, int va, int count, BooleanSupplier clearYoung) {
        int last = va + count - 1;
        // Read words() directly, since each readRaw() would give a racing CPU a chance to run.
        int widenedStart = PteCodec.isCont(words()[at(mm, va)]) ? blockStart(va) : va;
        int widenedEnd = PteCodec.isCont(words()[at(mm, last)]) ? blockStart(last) + blockSize : last + 1;
        boolean mustBeYoung = hasYoungWord(mm, va, last + 1);
        boolean mayBeYoung = isRacing() || hasYoungWord(mm, widenedStart, widenedEnd);
        int youngWritesBefore = racedYoungWrites();
        boolean answer = clearYoung.getAsBoolean();
        // A racing CPU may have made a PTE young just before clearYoung made it old. The answer must then be true.
        // racedYoungWrites() counts the young PTEs that were overwritten during a race. If that count has grown and no
        // PTE is young now, clearYoung has cleared a young bit.
        boolean clearedRacingYoung =
                racedYoungWrites() > youngWritesBefore && !hasYoungWord(mm, widenedStart, widenedEnd);
        boolean isWrongYes = answer && !mayBeYoung;
        boolean isWrongNo = !answer && (mustBeYoung || clearedRacingYoung);
        if (isWrongYes || isWrongNo) {
            throw new WrongYoungBit(answer);
        }
    }

    private boolean hasYoungWord(int mm, int from, int to) {
        return Arrays.stream(words(), at(mm, from), at(mm, to)).anyMatch(PteCodec::isYoung);
    }
}
