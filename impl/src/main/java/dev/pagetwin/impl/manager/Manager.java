package dev.pagetwin.impl.manager;

import static dev.pagetwin.impl.manager.Steps.must;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.HookWiring;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.memory.ExtendedMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The reference implementation as an {@link ExtendedMemory} that runs by itself. It handles page faults, copies on
 * write, reclaims under pressure, and can use large folios with contpte and lend tag storage to data. Not thread-safe.
 *
 * <p>Its {@link #limits} hold with the default policy, while no page is pinned, no device has a buffer, and Java's
 * heap has room for the bytes and tags of the pages.
 */
@API(status = API.Status.MAINTAINED, since = "5.0")
public final class Manager implements ExtendedMemory {

    private final Config config;
    private final Claim claim;
    private final Kernel kernel;
    private final KernelView view;
    private final Steps steps;
    private final Parts parts;
    private final Reclaimer reclaimer;
    private final Evacuator evacuator;
    private final PageFaults faults;
    private final SharedPages shared;
    private final SystemCalls calls;
    private final Mmu mmu;
    private final Cma cma;
    private final Pins pins;

    /** Saves the tags if the design does not. */
    private final @Nullable ArchHooks defaultStore;

    private boolean withholdsAllStorage;

    /**
     * How the frames of lent tag storage are used.
     *
     * @param withheld those that hold nothing, but are not offered for data
     */
    public record StorageUse(int data, int tags, int withheld, int free) {}

    /** Boots a machine that saves tags in a slab. */
    public Manager(Config config) {
        this(config, new MteSlab());
    }

    /**
     * @param design a fresh instance, with any of {@link ArchHooks}, {@code PageTableHooks} and
     *     {@code TagStorageHooks}
     * @throws IllegalArgumentException if the machine lacks what some of its hooks are for
     */
    public Manager(Config config, DesignHooks design) {
        this(config, design, AllocationPolicy.STORAGE_FIRST);
    }

    /** @param policy a fresh instance, if it has state */
    public Manager(Config config, AllocationPolicy policy) {
        this(config, new MteSlab(), policy);
    }

    /** Takes both a design and a policy. */
    public Manager(Config config, DesignHooks design, AllocationPolicy policy) {
        this(config, design, policy, Paths.REFERENCE, Steps::new, Thresholds.REAL);
    }

    /**
     * For the checker, whose paths may have a seeded bug, whose steps may run on a twin, and whose thresholds are tiny.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public Manager(
            Config config,
            DesignHooks design,
            AllocationPolicy policy,
            Paths paths,
            Function<Kernel, Steps> newSteps,
            Thresholds thresholds) {
        this.config = config;
        claim = Objects.requireNonNull(policy.claim(), "claim");
        DesignFit.require(design, config, claim);
        Tuning tuning = new Tuning(/* slotCache= */ false, /* syncDevice= */ true, claim);
        ArchHooks store = design instanceof ArchHooks own ? own : new MteSlab();
        defaultStore = design instanceof ArchHooks ? null : store;
        Paths wired = HookWiring.addTo(paths, design, design.getClass(), _ -> {});
        kernel = new Kernel(config.geometry().with(thresholds), tuning, store, wired);
        kernel.setDesignState(design);
        view = kernel.view();
        steps = newSteps.apply(kernel);
        parts = new Parts(config, policy, view, steps, /* hasPteHooks= */ design instanceof PageTableHooks);
        kernel.setFreeListener(parts);
        kernel.setMappingListener(parts.rmap);
        Migrator migrator = new Migrator(parts);
        reclaimer = new Reclaimer(parts, migrator);
        evacuator = new Evacuator(parts, migrator, reclaimer);
        faults = new PageFaults(parts, migrator, reclaimer, evacuator);
        shared = new SharedPages(parts);
        calls = new SystemCalls(parts, faults, shared);
        mmu = new Mmu(parts, faults);
        cma = new Cma(parts, evacuator);
        pins = new Pins(parts, mmu, evacuator, cma);
        if (claim == Claim.ALWAYS) {
            parts.frames.withhold(config.frames(), config.storageFrames());
            withholdsAllStorage = true;
        }
    }

    /** A copy or a swap-in needs a frame before it frees anything, so one frame is not promised. */
    @Override
    public Limits limits() {
        return new Limits(config.processes(), config.pages(), config.frames() - 1, config.slots());
    }

    @Override
    public Set<Feature> lacks() {
        return config.processes() == 1 ? Set.of(Feature.FORK) : Set.of();
    }

    // ---- accesses

    @Override
    public byte load(int pid, long pointer) {
        requireProcess(pid);
        return mmu.load(pid, pointer);
    }

    @Override
    public void store(int pid, long pointer, byte value) {
        requireProcess(pid);
        mmu.store(pid, pointer, value);
    }

    @Override
    public int ldg(int pid, long pointer) {
        requireProcess(pid);
        return mmu.ldg(pid, pointer);
    }

    @Override
    public void stg(int pid, long pointer) {
        requireProcess(pid);
        mmu.stg(pid, pointer);
    }

    @Override
    public void loadRange(int pid, long pointer, byte[] bytes) {
        if (bytes.length > 0) {
            requireProcess(pid);
            mmu.loadRange(pid, pointer, bytes);
        }
    }

    @Override
    public void storeRange(int pid, long pointer, byte[] bytes) {
        if (bytes.length > 0) {
            requireProcess(pid);
            mmu.storeRange(pid, pointer, bytes);
        }
    }

    @Override
    public void ldgRange(int pid, long pointer, byte[] tags) {
        if (tags.length > 0) {
            requireProcess(pid);
            mmu.ldgRange(pid, pointer, tags);
        }
    }

    @Override
    public void stgRange(int pid, long pointer, byte[] tags) {
        if (tags.length > 0) {
            requireProcess(pid);
            mmu.stgRange(pid, pointer, tags);
        }
    }

    // ---- system calls

    @Override
    public void mmap(int pid, int page, int pages, Prot prot, boolean tagged) {
        mmap(pid, page, pages, prot, tagged, Set.of());
    }

    /** Refused with {@code NO_MEMORY} if all shared pages together would outnumber the frames and the slots. */
    @Override
    public void mmap(int pid, int page, int pages, Prot prot, boolean tagged, Set<MapFlag> flags) {
        Objects.requireNonNull(prot, "prot");
        requireRange(pid, page, pages);
        require(!flags.contains(MapFlag.NOREPLACE) || isHole(pid, page, pages), "a page of the range is mapped");
        boolean isShared = flags.contains(MapFlag.SHARED);
        if (isShared && !shared.hasRoomFor(pid, page, pages)) {
            throw new Refused(Reason.NO_MEMORY, "the shared pages would not fit in RAM and swap");
        }
        calls.munmap(pid, page, pages);
        if (isShared) {
            shared.mmap(pid, page, pages, prot, tagged);
        } else {
            must(steps.mmap(pid, Ids.vpn(page), pages, prot, tagged));
        }
        followTaggedVmas();
    }

    @Override
    public void munmap(int pid, int page, int pages) {
        requireRange(pid, page, pages);
        calls.munmap(pid, page, pages);
        followTaggedVmas();
    }

    @Override
    public void mprotect(int pid, int page, int pages, Prot prot, boolean tagged) {
        Objects.requireNonNull(prot, "prot");
        requireMapped(pid, page, pages);
        calls.mprotect(pid, Ids.vpn(page), pages, prot, tagged);
        followTaggedVmas();
    }

    /** Also refused if it would add pages to shared ones. */
    @Override
    public void mremap(int pid, int page, int pages, int to, int newPages) {
        requireMapped(pid, page, pages);
        requireRange(pid, to, newPages);
        require(view.vmaRunLength(pid, Ids.vpn(page), pages) == pages, "the pages are not all mapped alike");
        if (view.vmaOffset(pid, Ids.vpn(page)) >= 0) {
            require(shared.areInOrder(pid, page, pages), "the pages are not as one mmap has shared them");
            require(newPages <= pages, "a shared mapping does not grow");
        }
        if (to == page) {
            require(isHole(pid, page + pages, newPages - pages), "the added pages are mapped");
        } else {
            require(to >= page + pages || page >= to + newPages, "the two ranges overlap");
        }
        calls.mremap(pid, page, pages, to, newPages);
        followTaggedVmas();
    }

    @Override
    public boolean mremapMayMove(int pid, int page, int pages, int to, int newPages) {
        requireRange(pid, page, pages);
        requireRange(pid, to, newPages);
        boolean hasRoom = newPages <= config.pages() - page && isHole(pid, page + pages, newPages - pages);
        mremap(pid, page, pages, hasRoom ? page : to, newPages);
        return !hasRoom;
    }

    @Override
    public void advise(int pid, int page, int pages, ForkAdvice advice) {
        requireMapped(pid, page, pages);
        int end = page + pages;
        require(advice != ForkAdvice.WIPEONFORK || view.firstShared(pid, page, end) == end, "a page is shared");
        must(steps.adviseFork(pid, Ids.vpn(page), pages, dev.pagetwin.spec.id.ForkAdvice.valueOf(advice.name())));
    }

    @Override
    public void dontNeed(int pid, int page, int pages) {
        requireMapped(pid, page, pages);
        calls.dontNeed(pid, page, pages);
    }

    @Override
    public void pageOut(int pid, int page, int pages) {
        requireMapped(pid, page, pages);
        reclaimer.pageOut(pid, page, page + pages - 1);
    }

    /** The child gets its own copy of each private page in a pinned folio at once, so memory may run out. */
    @Override
    public void fork(int pid, int child) {
        requireProcess(pid);
        require(child >= 0 && child < config.processes(), "processes are numbered 0 to " + (config.processes() - 1));
        require(!view.alive(child), "process " + child + " exists");
        calls.fork(pid, child);
    }

    @Override
    public void exit(int pid) {
        requireProcess(pid);
        require(pid != 0, "process 0 cannot exit");
        pins.unpinAll(pid);
        calls.exit(pid);
        followTaggedVmas();
    }

    @Override
    public void swapon() {
        require(view.deviceState(0) == SwapDeviceState.OFF, "swap is on");
        must(steps.swapon());
    }

    @Override
    public void swapoff() {
        require(view.deviceState(0) == SwapDeviceState.ON, "swap is off");
        faults.swapoff();
    }

    /** One policy withholds all tag storage while any VMA is tagged. A page that cannot leave it now leaves later. */
    private void followTaggedVmas() {
        if (claim != Claim.WHEN_TAGGED || view.anyVmaMte() == withholdsAllStorage) {
            return;
        }
        withholdsAllStorage = !withholdsAllStorage;
        if (!withholdsAllStorage) {
            parts.frames.release(config.frames(), config.storageFrames());
            return;
        }
        parts.frames.withhold(config.frames(), config.storageFrames());
        for (int frame = config.frames(); frame < config.allFrames(); frame++) {
            boolean isPinned = view.pincount(Ids.pfn(frame)) > 0;
            if (!isPinned && !evacuator.moveAway(Ids.pfn(frame), /* keep= */ Ids.NO_PFN, VmEvent.MIGRATION_FOR_TAGS)) {
                break;
            }
        }
    }

    // ---- devices

    /**
     * {@code pin_user_pages} for writing: keeps a writable page in its frame until {@link #unpin} or {@link #exit}.
     * Refused as a store is, and if this address has a pin already.
     *
     * @param longTerm {@code FOLL_LONGTERM}: the page first moves out of CMA and tag storage
     * @throws Refused with {@code NO_MEMORY} also if that move fails
     */
    public void pin(int pid, int page, boolean longTerm) {
        requireRange(pid, page, 1);
        require(view.pinnedPage(pid, Ids.vpn(page)) == Ids.NO_PFN, "page " + page + " is pinned");
        pins.pin(pid, Ids.vpn(page), longTerm);
    }

    /** Drops the pin that was taken at this address, even if the page is no longer mapped there. */
    public void unpin(int pid, int page) {
        requireRange(pid, page, 1);
        require(view.pinnedPage(pid, Ids.vpn(page)) != Ids.NO_PFN, "page " + page + " is not pinned");
        pins.unpin(pid, Ids.vpn(page));
    }

    /** {@code cma_alloc}: empties consecutive frames of CMA for a device, and returns the first. */
    public int cmaAlloc(int frames) {
        return cma.allocate(frames);
    }

    /** {@code cma_release} of what {@link #cmaAlloc} has returned. */
    public void cmaRelease(int firstFrame) {
        cma.release(firstFrame);
    }

    // ---- queries

    @Override
    public OptionalLong inUse() {
        long frames =
                config.allFrames() - parts.frames.countAll() - storageUse().withheld();
        List<String> leakedTags = new ArrayList<>();
        view.leakedTags(leakedTags::add);
        if (defaultStore != null) {
            defaultStore.leakedTags(leakedTags::add);
        }
        long framesAndSlots = frames + config.slots() - parts.slots.freeCount();
        // Each buffer belongs to a frame or slot, so more of them are a leak.
        return OptionalLong.of(Math.max(framesAndSlots, parts.bytes.buffersInUse()) + leakedTags.size());
    }

    @Override
    public int contPtes() {
        boolean hasBlocks = config.contPtes() > 1 && config.contPtes() <= 1 << config.folioOrder();
        return hasBlocks ? config.contPtes() : 0;
    }

    @Override
    public OptionalInt contiguousFrame(int pid, int page) {
        requireRange(pid, page, 1);
        long pte = view.rawPte(pid, Ids.vpn(page));
        return PteCodec.isCont(pte) ? OptionalInt.of(PteCodec.pfn(pte)) : OptionalInt.empty();
    }

    /**
     * For the checker, which adds its leak rule to the design.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public Kernel kernel() {
        return kernel;
    }

    /** How often the event has happened since boot. */
    public long count(VmEvent event) {
        return parts.countOf(event);
    }

    /** The heap that the contents of pages take now. Freed pages leave theirs to later ones. */
    public long bytesOfPages() {
        return (long) parts.bytes.buffersInUse() * PAGE;
    }

    public StorageUse storageUse() {
        int data = parts.storageWithData;
        int tags = claim == Claim.ALWAYS ? countStorageWithTags() : parts.storageWithTags;
        int idle = config.storageFrames() - data - tags;
        return withholdsAllStorage ? new StorageUse(data, tags, idle, 0) : new StorageUse(data, tags, 0, idle);
    }

    /** Storage that is set aside at boot counts no users. */
    private int countStorageWithTags() {
        int tags = 0;
        for (int block = config.frames(); block < config.allFrames(); block += config.blockFrames()) {
            tags += holdsTags(block) ? config.blockFrames() : 0;
        }
        return tags;
    }

    private boolean holdsTags(int block) {
        int first = (block - config.frames()) * config.ratio();
        int end = Math.min(config.frames(), first + config.ratio() * config.blockFrames());
        for (int frame = first; frame < end; frame++) {
            if (view.tagState(Ids.pfn(frame)) == TagState.TAGGED) {
                return true;
            }
        }
        return false;
    }

    // ---- arguments

    private void requireProcess(int pid) {
        if (pid < 0 || pid >= config.processes() || !view.alive(pid)) {
            throw new Refused(Reason.INVALID, "process " + pid + " does not exist");
        }
    }

    private void requireRange(int pid, int page, int pages) {
        requireProcess(pid);
        if (page < 0 || pages < 1 || pages > config.pages() - page) {
            throw new Refused(
                    Reason.INVALID,
                    pages + " pages from page " + page + " are no range within 0 to " + (config.pages() - 1));
        }
    }

    private void requireMapped(int pid, int page, int pages) {
        requireRange(pid, page, pages);
        int hole = calls.firstHole(pid, page, page + pages);
        if (hole < page + pages) {
            throw new Refused(Reason.INVALID, "page " + hole + " is not mapped");
        }
    }

    /** True for no pages, or fewer. */
    private boolean isHole(int pid, int page, int pages) {
        return pages <= 0 || view.firstMapped(pid, page, page + pages) == page + pages;
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new Refused(Reason.INVALID, otherwise);
        }
    }
}
