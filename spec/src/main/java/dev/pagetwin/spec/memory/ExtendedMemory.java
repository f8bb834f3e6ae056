package dev.pagetwin.spec.memory;

import dev.pagetwin.spec.id.Prot;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * A {@link Memory} that also has shared mappings, and the other calls that programs make on anonymous memory.
 *
 * <p>A shared page stays the same page in a child, and {@link #dontNeed} keeps its data and tags. Its tags belong to
 * the page, but only a tagged mapping sees or sets them. {@link #mremap} takes shared pages only in the order in which
 * one call has mapped them. What it does if it is to add pages to those is not specified.
 */
@API(status = API.Status.EXPERIMENTAL, since = "5.1")
public interface ExtendedMemory extends Memory {
    /** What {@code mmap} may get in place of {@code MAP_PRIVATE} and {@code MAP_FIXED}. */
    enum MapFlag {
        /** {@code MAP_SHARED}. */
        SHARED,
        /** {@code MAP_FIXED_NOREPLACE}: refused if a page of the range is mapped. */
        NOREPLACE
    }

    /** What {@link #fork} does with a page. It is a part of how the page is mapped, so mremap and a child keep it. */
    enum ForkAdvice {
        /** The child has a hole. */
        DONTFORK,
        /** Undoes {@code DONTFORK}. */
        DOFORK,
        /** The child has zeroed data and tags. Refused if a page is shared. */
        WIPEONFORK,
        /** Undoes {@code WIPEONFORK}. */
        KEEPONFORK
    }

    /** {@link Memory#mmap} with flags. */
    void mmap(int pid, int page, int pages, Prot prot, boolean tagged, Set<MapFlag> flags);

    /**
     * {@code MREMAP_MAYMOVE} without an address: {@link #mremap} in place, unless a page to add is mapped or beyond the
     * limits.
     *
     * @param to where the pages go otherwise. It stands for the address that a kernel would pick
     * @return whether the pages have moved
     */
    boolean mremapMayMove(int pid, int page, int pages, int to, int newPages);

    /** {@code madvise} of a range without holes. */
    void advise(int pid, int page, int pages, ForkAdvice advice);
}
