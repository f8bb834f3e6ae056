package dev.pagetwin.spec.op.compound;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A step during which another CPU holds a lock of a design ({@link LockRace}), or uses the page table. This is all that
 * the model's hardware does on its own:
 *
 * <ul>
 *   <li>A load or store may come between any two page table accesses. It is translated by the page table, or by a TLB
 *       entry that has not been flushed yet.
 *   <li>A TLB entry that allows the access as it is changes no PTE. The monitors judge every entry that a TLB may hold.
 *   <li>Otherwise the walker reads a PTE. If that is valid and permits the access, a {@link Cpu} that manages the flags
 *       sets them atomically. If not, the access faults, and waits for the page table lock.
 *   <li>The walker may use any PTE of a contpte block for any of its pages. So flags that it sets in a PTE with
 *       {@code PTE_CONT} stand for an access to each page of the block.
 *   <li>A lockless reader changes nothing.
 * </ul>
 *
 * <p>The step must then end as if the access had come before it or after it. Which of the two depends on the
 * implementation, so the specification alone takes the step without the access. Sources: the comments on hardware DBM
 * in {@code asm/pgtable.h}, and in {@code contpte_ptep_get}.
 *
 * @param alone the step without the race
 */
public record Raced(Op alone, Race race) implements Op {
    /** The name of the argument in files. */
    public static final String ARGUMENT = "race";

    public static @Nullable PteRace accessDuring(Op op) {
        return op instanceof Raced raced && raced.race instanceof PteRace access ? access : null;
    }

    public static boolean hasLockRace(Op op) {
        return op instanceof Raced raced && raced.race instanceof LockRace;
    }

    public static Op withoutRace(Op op) {
        return op instanceof Raced raced ? raced.alone : op;
    }

    @Override
    public @Nullable Rejection guard(Machine m) {
        return alone.guard(m);
    }

    @Override
    public Outcome step(Machine m) {
        return alone.step(m);
    }
}
