package dev.pagetwin.impl.manager;

import static dev.pagetwin.impl.manager.Steps.must;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.memory.Memory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import org.apiguardian.api.API;

/**
 * The reference implementation as a {@link Memory} that runs by itself. It handles page faults, copies on write,
 * reclaims under pressure, and can use large folios with contpte and lend tag storage to data. Not thread-safe.
 *
 * <p>Its {@link #limits} hold with the default policy, while no page is pinned and no device has a buffer.
 */
@API(status = API.Status.MAINTAINED, since = "5.0")
public final class Manager implements Memory {

    private final Config config;
    private final Claim claim;
    private final Kernel kernel;
    private final KernelView view;
    private final Steps steps;
    private final Parts parts;
    private final Reclaimer reclaimer;
    private final Evacuator evacuator;
    private final PageFaults faults;
    private final Cma cma;
    private final int[] pinsOfProcess;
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

    /** @param design a fresh instance of a design for saved tags */
    public Manager(Config config, ArchHooks design) {
        this(config, design, AllocationPolicy.STORAGE_FIRST);
    }

    /** @param policy a fresh instance, if it has state */
    public Manager(Config config, AllocationPolicy policy) {
        this(config, new MteSlab(), policy);
    }

    /** Takes both a design and a policy. */
    public Manager(Config config, ArchHooks design, AllocationPolicy policy) {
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
            ArchHooks design,
            AllocationPolicy policy,
            Paths paths,
            Function<Kernel, Steps> newSteps,
            Thresholds thresholds) {
        this.config = config;
        claim = policy.claim();
        Tuning tuning = new Tuning(/* slotCache= */ false, /* syncDevice= */ true, claim);
        kernel = new Kernel(config.geometry().with(thresholds), tuning, design, paths);
        view = kernel.view();
        steps = newSteps.apply(kernel);
        parts = new Parts(config, policy, view, steps);
        kernel.setFreeListener(parts);
        Migrator migrator = new Migrator(parts);
        reclaimer = new Reclaimer(parts, migrator);
        evacuator = new Evacuator(parts, migrator, reclaimer);
        faults = new PageFaults(parts, migrator, reclaimer, evacuator);
        cma = new Cma(parts, evacuator);
        pinsOfProcess = new int[config.processes()];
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
        return parts.bytes.load(translateAndCheckTag(pid, pointer, /* write= */ false), offsetOf(pointer));
    }

    @Override
    public void store(int pid, long pointer, byte value) {
        parts.bytes.store(translateAndCheckTag(pid, pointer, /* write= */ true), offsetOf(pointer), value);
    }

    @Override
    public int ldg(int pid, long pointer) {
        @VpnNo int va = pageOf(pid, pointer);
        long pte = walk(pid, va, /* write= */ false);
        @PfnNo int frame = touch(va, pte);
        return PteCodec.isTagged(pte) ? view.tagMemory(frame, offsetOf(pointer) / GRANULE) : 0;
    }

    @Override
    public void stg(int pid, long pointer) {
        @VpnNo int va = pageOf(pid, pointer);
        long pte = walk(pid, va, /* write= */ true);
        touch(va, pte);
        if (PteCodec.isTagged(pte)) {
            must(steps.stg(pid, va, offsetOf(pointer) / GRANULE, Memory.tag(pointer)));
        }
    }

    @Override
    public void loadRange(int pid, long pointer, byte[] bytes) {
        forEachPage(
                pid,
                pointer,
                bytes.length,
                /* unit= */ 1,
                (va, offset, from, length) ->
                        parts.bytes.load(touch(va, walk(pid, va, /* write= */ false)), offset, bytes, from, length));
    }

    @Override
    public void storeRange(int pid, long pointer, byte[] bytes) {
        forEachPage(
                pid,
                pointer,
                bytes.length,
                /* unit= */ 1,
                (va, offset, from, length) ->
                        parts.bytes.store(touch(va, walk(pid, va, /* write= */ true)), offset, bytes, from, length));
    }

    @Override
    public void ldgRange(int pid, long pointer, byte[] tags) {
        forEachPage(pid, pointer, tags.length, GRANULE, (va, granule, from, length) -> {
            long pte = walk(pid, va, /* write= */ false);
            @PfnNo int frame = touch(va, pte);
            for (int i = 0; i < length; i++) {
                tags[from + i] = (byte) (PteCodec.isTagged(pte) ? view.tagMemory(frame, granule + i) : 0);
            }
        });
    }

    @Override
    public void stgRange(int pid, long pointer, byte[] tags) {
        forEachPage(pid, pointer, tags.length, GRANULE, (va, granule, from, length) -> {
            long pte = walk(pid, va, /* write= */ true);
            touch(va, pte);
            if (PteCodec.isTagged(pte) && length == PAGE / GRANULE) {
                must(steps.setTags(pid, va, (_, index) -> tags[from + index] & 15));
                return;
            }
            for (int i = 0; PteCodec.isTagged(pte) && i < length; i++) {
                must(steps.stg(pid, va, granule + i, tags[from + i] & 15));
            }
        });
    }

    /** Copies {@code length} elements between the page's {@code first} and the array's {@code from}. */
    private interface PageCopy {
        void copy(@VpnNo int va, int first, int from, int length);
    }

    /** @param unit the bytes of memory for each of the {@code count} elements */
    private void forEachPage(int pid, long pointer, int count, int unit, PageCopy copy) {
        int done = 0;
        while (done < count) {
            long address = Memory.address(pointer) + (long) done * unit;
            int first = offsetOf(address) / unit;
            int length = Math.min(count - done, PAGE / unit - first);
            copy.copy(pageOf(pid, address), first, done, length);
            done += length;
        }
    }

    private @PfnNo int translateAndCheckTag(int pid, long pointer, boolean write) {
        @VpnNo int va = pageOf(pid, pointer);
        long pte = walk(pid, va, write);
        @PfnNo int frame = touch(va, pte);
        if (PteCodec.isTagged(pte)) {
            int tag = view.tagMemory(frame, offsetOf(pointer) / GRANULE);
            if (tag != Memory.tag(pointer)) {
                throw new Refused(
                        Reason.TAG_CHECK, "the pointer has tag " + Memory.tag(pointer) + ", and its granule " + tag);
            }
        }
        return frame;
    }

    /** The PTE, after any page faults. An access that it allows at once is no step. */
    private long walk(int pid, @VpnNo int va, boolean write) {
        long pte = view.rawPte(pid, va);
        if (PageFaults.allows(pte, write)) {
            return pte;
        }
        if (!view.hasVma(pid, va)) {
            throw new Refused(Reason.SEGV, "page " + va + " is not mapped");
        }
        Prot prot = view.vmaProt(pid, va);
        if (!(write ? prot.writable() : prot.readable())) {
            throw new Refused(Reason.SEGV, "page " + va + " is not " + (write ? "writable" : "readable"));
        }
        return faults.resolve(pid, va, write);
    }

    /** Marks and returns the frame. Like a TLB, trusts the contiguous bit, and takes the low bits from the address. */
    private @PfnNo int touch(@VpnNo int va, long pte) {
        int lowBits = PteCodec.isCont(pte) ? config.contPtes() - 1 : 0;
        int frame = PteCodec.pfn(pte) & ~lowBits | va & lowBits;
        parts.referenced[frame] = true;
        return Ids.pfn(frame);
    }

    private @VpnNo int pageOf(int pid, long pointer) {
        requireProcess(pid);
        long page = Memory.address(pointer) / PAGE;
        if (page >= config.pages()) {
            throw new Refused(Reason.SEGV, "page " + page + " is not mapped");
        }
        return Ids.vpn((int) page);
    }

    private static int offsetOf(long pointer) {
        return (int) pointer & PAGE - 1;
    }

    // ---- system calls

    @Override
    public void mmap(int pid, int page, int pages, Prot prot, boolean tagged) {
        Objects.requireNonNull(prot, "prot");
        unmap(pid, page, pages);
        must(steps.mmap(pid, Ids.vpn(page), pages, prot, tagged));
        followTaggedVmas();
    }

    @Override
    public void munmap(int pid, int page, int pages) {
        unmap(pid, page, pages);
        followTaggedVmas();
    }

    private void unmap(int pid, int page, int pages) {
        requireRange(pid, page, pages);
        int end = page + pages;
        int va = page;
        while (va < end) {
            int hole = firstHole(pid, va, end);
            if (hole > va) {
                must(steps.munmap(pid, Ids.vpn(va), hole - va));
            }
            va = hole == end ? end : hole + view.vmaRunLength(pid, Ids.vpn(hole), end - hole);
        }
    }

    @Override
    public void mprotect(int pid, int page, int pages, Prot prot, boolean tagged) {
        Objects.requireNonNull(prot, "prot");
        requireMapped(pid, page, pages);
        must(steps.mprotect(pid, Ids.vpn(page), pages, prot, tagged));
        followTaggedVmas();
    }

    @Override
    public void mremap(int pid, int page, int pages, int to, int newPages) {
        requireMapped(pid, page, pages);
        requireRange(pid, to, newPages);
        require(view.vmaRunLength(pid, Ids.vpn(page), pages) == pages, "the pages are not all mapped alike");
        if (to == page) {
            require(newPages <= pages || isHole(pid, page + pages, newPages - pages), "the added pages are mapped");
            must(steps.mremap(pid, Ids.vpn(page), pages, newPages, Ids.NO_VPN));
            return;
        }
        require(to >= page + pages || page >= to + newPages, "the two ranges overlap");
        must(steps.mremap(pid, Ids.vpn(page), pages, newPages, Ids.vpn(to)));
        for (int va = to; va < to + Math.min(pages, newPages); va++) {
            long pte = view.rawPte(pid, Ids.vpn(va));
            if (PteCodec.isPresent(pte)) {
                parts.rmap.add(PteCodec.pfn(pte), pid, Ids.vpn(va));
            }
        }
        followTaggedVmas();
    }

    @Override
    public void dontNeed(int pid, int page, int pages) {
        requireMapped(pid, page, pages);
        int last = page + pages - 1;
        // Each zap step searches from the start of its call's range, so a long range takes several calls.
        Thresholds thresholds = view.geometry().thresholds();
        int pagesOfCall = thresholds.of(Threshold.DONTNEED_PAGES);
        thresholds.reach(Threshold.DONTNEED_PAGES, /* isAbove= */ pages > pagesOfCall);
        for (@VpnNo int va = view.firstPopulated(pid, page, last);
                va != Ids.NO_VPN;
                va = view.firstPopulated(pid, va + pagesOfCall, last)) {
            must(steps.dontNeed(pid, va, Math.min(pagesOfCall, last - va + 1)));
            while (view.calls().is(pid, CallKind.ZAPPING)) {
                must(steps.zap(pid));
            }
        }
    }

    @Override
    public void pageOut(int pid, int page, int pages) {
        requireMapped(pid, page, pages);
        reclaimer.pageOut(pid, page, page + pages - 1);
    }

    /** Also refused while the process has a pinned page. */
    @Override
    public void fork(int pid, int child) {
        requireProcess(pid);
        require(child >= 0 && child < config.processes(), "processes are numbered 0 to " + (config.processes() - 1));
        require(!view.alive(child), "process " + child + " exists");
        require(pinsOfProcess[pid] == 0, "process " + pid + " has pinned pages");
        must(steps.fork(pid, child));
    }

    @Override
    public void exit(int pid) {
        requireProcess(pid);
        require(pid != 0, "process 0 cannot exit");
        must(steps.exit(pid));
        pinsOfProcess[pid] = 0;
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
        @VpnNo int va = Ids.vpn(page);
        require(view.pinnedPage(pid, va) == Ids.NO_PFN, "page " + page + " is pinned");
        @PfnNo int frame = touch(va, walk(pid, va, /* write= */ true));
        for (int moves = 0; longTerm && frame >= config.frames() - config.cmaFrames(); moves++) {
            // A tagged page may have to move back for its tag storage, and would then move to and fro.
            if (moves > 0 || !evacuator.moveAway(frame, /* keep= */ frame, VmEvent.MIGRATION_FOR_PIN)) {
                throw new Refused(Reason.NO_MEMORY, "page " + page + " finds no room in ordinary memory");
            }
            frame = touch(va, walk(pid, va, /* write= */ true));
        }
        must(longTerm ? steps.pinLongTerm(pid, va) : steps.pin(pid, va));
        pinsOfProcess[pid]++;
    }

    /** Drops the pin that was taken at this address, even if the page is no longer mapped there. */
    public void unpin(int pid, int page) {
        requireRange(pid, page, 1);
        require(view.pinnedPage(pid, Ids.vpn(page)) != Ids.NO_PFN, "page " + page + " is not pinned");
        must(steps.unpin(pid, Ids.vpn(page)));
        pinsOfProcess[pid]--;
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
        int data = 0;
        int tags = 0;
        for (int number = config.frames(); number < config.allFrames(); number++) {
            if (!view.isFree(Ids.pfn(number))) {
                data++;
            } else if (holdsTags(parts.frames.blockOf(Ids.pfn(number)))) {
                tags++;
            }
        }
        int idle = config.storageFrames() - data - tags;
        return withholdsAllStorage ? new StorageUse(data, tags, idle, 0) : new StorageUse(data, tags, 0, idle);
    }

    private boolean holdsTags(@PfnNo int block) {
        if (claim != Claim.ALWAYS) {
            return parts.frames.holdsTags(block);
        }
        // Storage that is set aside at boot counts no users.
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
        int hole = firstHole(pid, page, page + pages);
        if (hole < page + pages) {
            throw new Refused(Reason.INVALID, "page " + hole + " is not mapped");
        }
    }

    private int firstHole(int pid, int page, int end) {
        int va = page;
        while (va < end && view.hasVma(pid, Ids.vpn(va))) {
            va += view.vmaRunLength(pid, Ids.vpn(va), end - va);
        }
        return va;
    }

    private boolean isHole(int pid, int page, int pages) {
        return !view.hasVma(pid, Ids.vpn(page)) && view.vmaRunLength(pid, Ids.vpn(page), pages) == pages;
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new Refused(Reason.INVALID, otherwise);
        }
    }
}
