package dev.pagetwin.impl.arch;

import dev.pagetwin.spec.id.PfnNo;
import org.apiguardian.api.API;

/**
 * A design of dynamic tag storage: it decides which blocks hold tags, and when they go back to holding data. A block
 * must be taken for as long as any page has its tags there.
 *
 * <p>Core mm migrates data out of a folio's blocks before {@link #reserve}. Until then it keeps the folio's tags
 * elsewhere, and its PTEs fault on access.
 */
@API(status = API.Status.MAINTAINED, since = "1.1")
public interface TagStorageHooks extends DesignHooks {
    /** Supplies the kernel services. Called once, before any other hook. */
    void attach(TagStorageEnv env);

    /**
     * {@code arch_alloc_page}: whether a new tagged folio gets storage at once, if that needs no waiting. If not, it
     * gets storage at its first access.
     */
    default boolean reservesAtAllocation(@PfnNo int head, int pages) {
        return true;
    }

    /**
     * {@code reserve_tag_storage}: the folio needs storage. Its blocks hold no data, and other pages may use them
     * already.
     */
    void reserve(@PfnNo int head, int pages);

    /**
     * {@code free_tag_storage}: a folio with storage is freed. After a split it is only a part of what was reserved.
     */
    void free(@PfnNo int head, int pages);

    /**
     * The page allocator needs a block that is taken, but holds no page's tags. Unless this releases it, it has leaked.
     */
    default void reclaim(@PfnNo int block) {}
}
