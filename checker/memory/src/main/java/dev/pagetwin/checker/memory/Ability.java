package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Advise;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import java.util.Locale;
import java.util.Set;

/** What a chain can do without. The first four are those of {@code Memory.Feature}. */
public enum Ability {
    TAGS,
    SWAP,
    FORK,
    MREMAP,
    MPROTECT,
    DONTNEED,
    PAGEOUT,
    SHARED,
    NOREPLACE,
    MAYMOVE,
    DONTFORK,
    WIPEONFORK;

    /** The abilities that only an {@code ExtendedMemory} has. */
    static final Set<Ability> EXTENDED = Set.of(SHARED, NOREPLACE, MAYMOVE, DONTFORK, WIPEONFORK);

    /** Whether a system call needs this. None needs tags, since it can leave them out. */
    boolean isNeededBy(MemoryCall call) {
        return switch (call) {
            case Mmap mmap ->
                this == SHARED && mmap.flags().contains(MapFlag.SHARED)
                        || this == NOREPLACE && mmap.flags().contains(MapFlag.NOREPLACE);
            case Mremap mremap -> this == MREMAP || this == MAYMOVE && mremap.mayMove();
            case Advise advise ->
                switch (advise.advice()) {
                    case DONTFORK, DOFORK -> this == DONTFORK;
                    case WIPEONFORK, KEEPONFORK -> this == WIPEONFORK;
                };
            case MemoryCall.Mprotect _ -> this == MPROTECT;
            case MemoryCall.DontNeed _ -> this == DONTNEED;
            case MemoryCall.PageOut _ -> this == PAGEOUT;
            case MemoryCall.Fork _, MemoryCall.Exit _ -> this == FORK;
            case MemoryCall.Swapon _, MemoryCall.Swapoff _ -> this == SWAP;
            case MemoryCall.Munmap _, MemoryCall.Access _, MemoryCall.ByDevice _ -> false;
        };
    }

    /** As {@code --without} takes it. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
