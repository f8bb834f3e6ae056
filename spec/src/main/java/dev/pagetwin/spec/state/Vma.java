package dev.pagetwin.spec.state;

import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * VMA attributes, stored per page. A maximal run with equal attributes and consecutive offsets is one
 * {@code vm_area_struct}.
 *
 * @param prot the access permissions
 * @param mte whether {@code VM_MTE} is set; once set it stays
 * @param offset the shmem offset, or null for private anonymous memory
 * @param locked whether {@code VM_LOCKED} is set: reclaim skips the pages
 * @param dontCopy whether {@code VM_DONTCOPY} is set: a child does not have the VMA
 * @param wipeOnFork whether {@code VM_WIPEONFORK} is set: a child gets an empty VMA
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Vma(
        Prot prot, boolean mte, @Nullable Offset offset, boolean locked, boolean dontCopy, boolean wipeOnFork) {
    /** A VMA that is not locked, and that fork copies. */
    public Vma(Prot prot, boolean mte, @Nullable Offset offset) {
        this(prot, mte, offset, /* locked= */ false, /* dontCopy= */ false, /* wipeOnFork= */ false);
    }

    /** A VMA of private anonymous memory. */
    public Vma(Prot prot, boolean mte) {
        this(prot, mte, null);
    }

    public boolean shared() {
        return offset != null;
    }

    /** The attributes {@code pages} pages further into the same VMA. */
    public Vma plus(int pages) {
        return offset == null ? this : new Vma(prot, mte, offset.plus(pages), locked, dontCopy, wipeOnFork);
    }

    /** This VMA after mprotect. */
    public Vma protectedAs(Prot newProt, boolean newMte) {
        return new Vma(newProt, newMte, offset, locked, dontCopy, wipeOnFork);
    }

    public Vma withLocked(boolean value) {
        return new Vma(prot, mte, offset, value, dontCopy, wipeOnFork);
    }

    /** This VMA after madvise. */
    public Vma advised(ForkAdvice advice) {
        return switch (advice) {
            case DONTFORK, DOFORK -> new Vma(prot, mte, offset, locked, advice == ForkAdvice.DONTFORK, wipeOnFork);
            case WIPEONFORK, KEEPONFORK ->
                new Vma(prot, mte, offset, locked, dontCopy, advice == ForkAdvice.WIPEONFORK);
        };
    }

    /** The child's VMA after fork, or null. */
    public @Nullable Vma inChild() {
        return dontCopy ? null : withLocked(false);
    }

    /** Whether fork copies PTEs; those of a shared VMA are left to the child's faults. */
    public boolean copied() {
        return !shared() && !dontCopy && !wipeOnFork;
    }

    /**
     * The permissions of a PTE that is installed again in this VMA. A private PTE gets no more than it had before,
     * since its page may need COW. A shared one gets those of the VMA.
     */
    public Prot pteProt(Prot before) {
        return shared() ? prot : prot.min(before);
    }
}
