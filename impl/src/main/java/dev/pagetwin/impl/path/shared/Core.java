package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.mm.AddressSpaces;
import dev.pagetwin.impl.mm.Calls;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.impl.page.PageCache;
import dev.pagetwin.impl.swap.SwapMap;
import java.util.function.Function;

/**
 * The state of one kernel, its arch hooks, and the helpers that all code paths share. Each {@link KernelPath} refers to
 * it as {@code k}.
 */
public final class Core {
    /** The numbers of address spaces, pages, frames and slots. */
    public final Geometry geometry;

    /** The kernel's configuration options. */
    public final Tuning tuning;

    /** The page frames, each with its {@code struct page}, data and tags. */
    public final Frames frames;

    /** The swap devices and the swap cache. */
    public final SwapMap swap;

    /** The page cache of the shmem file. */
    public final PageCache cache;

    /** The address spaces, with their VMAs, page tables and pins. */
    public final AddressSpaces mms;

    /** The system call or page fault that is in progress in each address space. */
    public final Calls calls;

    /** The architecture's hooks for tags: the design under test. */
    public final ArchHooks arch;

    /**
     * Saves, loads and checks the design's state: normally the arch hooks themselves, but the checker may put its own
     * implementation here.
     */
    public DesignHooks designState;

    /** Dynamic tag storage. */
    public final TagStorage storage;

    /** Kernel services for the arch hooks, with allocation failure injection. */
    public final TagAccess tagAccess;

    /** Checks of preconditions. */
    public final Guards guards;

    /** The page allocator. */
    public final PageAlloc pages;

    /** Drops references to pages and swap slots. */
    public final Release release;

    /** Installs present PTEs. */
    public final Mapping mapping;

    /** Clears PTEs. */
    public final Zapper zap;

    /** Handles PMD mappings. */
    public final PmdMappings pmd;

    /**
     * Creates the state and the helpers.
     *
     * @param paths creates each helper, and may substitute a subclass with a seeded bug
     * @param newZapper creates {@link #zap}. Its class depends on this package, so naming it here would be a cycle
     * @param newPmdMappings creates {@link #pmd}, which is passed in for the same reason
     */
    @SuppressWarnings({"nullness:argument", "nullness:assignment"}) // the helpers only store the reference
    public Core(
            Geometry geometry,
            Tuning tuning,
            ArchHooks arch,
            Paths paths,
            Function<Core, Zapper> newZapper,
            Function<Core, PmdMappings> newPmdMappings) {
        this.geometry = geometry;
        this.tuning = tuning;
        this.arch = arch;
        designState = arch;
        frames = new Frames(geometry);
        swap = new SwapMap(geometry);
        cache = new PageCache(geometry);
        mms = new AddressSpaces(geometry, paths.make(PageTables.class, this, Core::pageTables));
        mms.tables().setCpu(tuning.cpu());
        calls = new Calls(geometry);
        storage = paths.make(TagStorage.class, this, k -> new TagStorage(geometry, tuning.claim(), k.frames));
        tagAccess = new TagAccess(geometry, frames, swap, mms, cache, storage);
        guards = new Guards(this);
        pages = paths.make(PageAlloc.class, this, PageAlloc::new);
        release = paths.make(Release.class, this, Release::new);
        mapping = paths.make(Mapping.class, this, Mapping::new);
        zap = newZapper.apply(this);
        pmd = newPmdMappings.apply(this);
    }

    /** Creates the page tables, with contpte if enabled. */
    private static PageTables pageTables(Core k) {
        return k.geometry.cont() > 1 ? new ContpteTables(k.geometry, k.frames, k.arch) : new PageTables(k.geometry);
    }
}
