package dev.pagetwin.impl.arch;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.spec.id.PfnNo;
import org.apiguardian.api.API;

/**
 * Kernel services for {@link TagStorageHooks}. A block of tag storage is named by its first frame. A method throws
 * {@link IllegalArgumentException} if its argument is not the block or the data page that it expects.
 */
@API(status = API.Status.MAINTAINED, since = "1.1")
public interface TagStorageEnv {
    /** The sizes of the machine. {@link Geometry#regions} describes its tag storage. */
    Geometry geometry();

    /** The block that holds the tags of a data page. */
    @PfnNo
    int blockOf(@PfnNo int pfn);

    /**
     * {@code alloc_contig_range}: takes a block from the page allocator, for tags.
     *
     * @throws IllegalStateException if the block is taken already, or holds data
     */
    void takeBlock(@PfnNo int block);

    /**
     * {@code free_contig_range}: gives a block back to the page allocator.
     *
     * @throws IllegalStateException if the block is not taken
     */
    void releaseBlock(@PfnNo int block);

    /**
     * Cleans and invalidates a block's data cache lines. They are dirty at boot, and after a frame of the block is
     * allocated or written. They must be clean when {@link TagStorageHooks#reserve} returns.
     */
    void invalidateData(@PfnNo int block);

    /**
     * Cleans and invalidates the tag cache lines of a data page, which may be free. They are dirty after any of its
     * tags is written. They must be clean before {@link #releaseBlock} of the page's block.
     */
    void invalidateTags(@PfnNo int pfn);
}
