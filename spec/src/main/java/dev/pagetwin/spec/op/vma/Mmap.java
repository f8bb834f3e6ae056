package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Maps a private anonymous VMA of {@code len} pages ({@code mmap_region}, as with {@code MAP_FIXED_NOREPLACE}). Locks:
 * {@code mmap_lock} (write).
 *
 * @param len pages, at least 1
 * @param mte whether {@code PROT_MTE} is requested
 */
@Operation(kernel = "mmap_region", by = PROGRAM, text = "{mm} maps {va}")
public record Mmap(MmId mm, Va va, int len, Prot prot, boolean mte) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return Guards.canBeginMmap(m, mm, va, len);
    }

    @Override
    public Outcome step(Machine m) {
        Mm space = m.mm(mm);
        // Each page gets a Vma record of its own, and must read as zeroes.
        for (int i = 0; i < len; i++) {
            Va page = Va.of(va.index() + i);
            space = space.withVmas(space.vmas().with(page, new Vma(prot, mte)))
                    .withGhost(space.ghost().with(page, m.zeroContent()));
        }
        return Outcome.ok(m.withMm(mm, space));
    }
}
