package dev.pagetwin.spec.state;

import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The VMA attributes of one virtual page. The model has no object for a whole VMA: it stores these attributes for each
 * page. Neighbouring pages belong to the same {@code vm_area_struct} if their attributes are equal, except that shmem
 * offsets must be consecutive.
 *
 * @param prot the access permissions
 * @param mte whether {@code VM_MTE} is set, which enables memory tags; the flag is never cleared
 * @param offset which page of the shmem file is mapped here, or null for private anonymous memory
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
        this(prot, mte, /* offset= */ null);
    }

    public boolean shared() {
        return offset != null;
    }

    /** The attributes of a later page in the same VMA. Only the shmem offset differs: it grows by {@code pages}. */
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

    /** The child's VMA after fork, or null if the child gets none. A child does not inherit {@code VM_LOCKED}. */
    public @Nullable Vma inChild() {
        return dontCopy ? null : withLocked(false);
    }

    /** Whether fork copies this VMA's PTEs. For a shared VMA it does not: the child faults the pages in later. */
    public boolean copied() {
        return !shared() && !dontCopy && !wipeOnFork;
    }

    /**
     * The permissions for a PTE in this VMA, such as after migration or mprotect. In a shared VMA, the PTE gets the
     * VMA's permissions. In a private VMA, they are also limited to {@code privateLimit}, so that the caller can keep a
     * COW page read-only.
     */
    public Prot pteProt(Prot privateLimit) {
        return shared() ? prot : prot.min(privateLimit);
    }
}
