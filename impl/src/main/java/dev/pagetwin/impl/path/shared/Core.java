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
 * Holds the whole state of one model kernel, and the helpers that its code paths share. A code path, such as fork or
 * swap-in, is a subclass of {@link KernelPath}, and refers to this object as {@code k}.
 */
public final class Core {
    /** The sizes of the machine: how many address spaces, virtual pages, page frames and swap slots it has. */
    public final Geometry geometry;

    /** The kernel's configuration options. */
    public final Tuning tuning;

    /** The page frames, each with its {@code struct page}, data and tags. */
    public final Frames frames;

    /** The swap devices and the swap cache. */
    public final SwapMap swap;

    /** The page cache of the model's one shmem file. */
    public final PageCache cache;

    /** The address spaces, with their VMAs, page tables and pins. */
    public final AddressSpaces mms;

    /** The system call or page fault that is in progress in each address space. */
    public final Calls calls;

    /**
     * The architecture's code for memory tags, as hooks that the kernel calls, such as {@code arch_swap_restore}. This
     * is the code under test, also called the <em>design</em>.
     */
    public final ArchHooks arch;

    /**
     * The object through which the checker saves, loads and checks the design's own data, such as its saved tags.
     * Normally this is {@link #arch} itself, but the checker may replace it.
     */
    public DesignHooks designState;

    /** The memory in which hardware keeps tags. Some machines lend it out for ordinary data while it is unused. */
    public final TagStorage storage;

    /** The services that the hooks call, such as reading tags or allocating memory. Can make allocations fail. */
    public final TagAccess tagAccess;

    /** Checks the preconditions that several code paths share. */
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
     * @param paths the factory for the page tables, the tag storage and several helpers. To test the checker, it may
     *     return a subclass that has a deliberate bug
     * @param newZapper creates {@link #zap}. The class that implements {@link Zapper} is in a package that depends on
     *     this package, so calling its constructor here would create a dependency cycle
     * @param newPmdMappings creates {@link #pmd}, and is a parameter for the same reason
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
        // paths.make(type, this, factory) calls the factory, unless paths has a replacement for that type.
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

    /** Creates the page tables. With contpte, they can mark a group of PTEs as one block that shares a TLB entry. */
    private static PageTables pageTables(Core k) {
        int ptesPerBlock = k.geometry.cont();
        return ptesPerBlock > 1 ? new ContpteTables(k.geometry, k.frames, k.arch) : new PageTables(k.geometry);
    }
}
