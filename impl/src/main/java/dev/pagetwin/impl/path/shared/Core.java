package dev.pagetwin.impl.path.shared;

import java.util.function.Function;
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

/** The kernel state, arch hooks and helpers shared by all code paths. The paths themselves are stateless. */
public final class Core {
    public final Geometry geometry;
    public final Tuning tuning;
    public final Frames frames;
    public final SwapMap swap;
    public final PageCache cache;
    public final AddressSpaces mms;
    public final Calls calls;
    public final ArchHooks arch;

    /** Saves, loads and checks the design's state: the arch hooks, unless the checker does it for them. */
    public DesignHooks designState;

    /** Dynamic tag storage. */
    public final TagStorage storage;

    /** Kernel services for the arch hooks, with allocation failure injection. */
    public final TagAccess tagAccess;

    public final Guards guards;
    public final PageAlloc pages;
    public final Release release;
    public final Mapping mapping;
    public final Zapper zap;
    public final PmdMappings pmd;

    @SuppressWarnings({"nullness:argument", "nullness:assignment"}) // the helpers only store the reference
    public Core(Geometry geometry, Tuning tuning, ArchHooks arch, Paths paths, Function<Core, Zapper> newZapper, Function<Core, PmdMappings> newPmdMappings) {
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
