package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.MappingListener;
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
import org.checkerframework.checker.nullness.qual.Nullable;

/** The whole state of one kernel, and the helpers that its paths share. */
public final class Core {
    public final Geometry geometry;

    public final Tuning tuning;

    public final Frames frames;

    public final SwapMap swap;

    /** The page cache of the model's one shmem file. */
    public final PageCache cache;

    public final AddressSpaces mms;

    public final Calls calls;

    /** The design's hooks, such as {@code arch_swap_restore}. */
    public final ArchHooks arch;

    /** Saves, loads and checks the design's own data. Normally {@link #arch} itself, but the checker may replace it. */
    public DesignHooks designState;

    public final TagStorage storage;

    public final TagAccess tagAccess;

    public final Guards guards;

    public final PageAlloc pages;

    /** Drops references to pages and swap slots. */
    public final Release release;

    public final Mapping mapping;

    public final Zapper zap;

    public final PmdMappings pmd;

    /** Only the manager's kernel has this. */
    public @Nullable MappingListener rmap;

    /**
     * @param paths creates the page tables, the tag storage and several helpers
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

    private static PageTables pageTables(Core k) {
        int ptesPerBlock = k.geometry.cont();
        return ptesPerBlock > 1 ? new ContpteTables(k.geometry, k.frames, k.arch) : new PageTables(k.geometry);
    }
}
