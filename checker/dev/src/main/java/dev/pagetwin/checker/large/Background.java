package dev.pagetwin.checker.large;

import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.twin.Window;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.TagState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The background workload of a full-size simulated kernel: everything outside the {@link Window} that is compared with
 * the specification. Each address space has one VMA; some are tagged, partly swapped out or shared after fork. Every
 * page has known expected contents and can be verified at any time.
 */
final class Background {
    /** One in this many address spaces is tagged. */
    private static final int TAGGED_ONE_IN = 10;

    private static final int SAMPLES = 64;
    private static final int MAX_TRIES = 8;

    private final Kernel kernel;
    private final KernelView view;
    private final Window window;
    private final Geometry geometry;
    private final SplittableRandom random;
    private final int len;
    private final int root;
    private final List<Space> spaces = new ArrayList<>();
    private final Deque<Integer> freeMms = new ArrayDeque<>();
    private final Deque<Integer> freeDevices = new ArrayDeque<>();
    private final Map<String, Long> calls = new TreeMap<>();
    private final byte[] packed;
    private final byte[] tags;
    private long verified;

    /** Creates an empty workload for a freshly booted kernel. */
    Background(Kernel kernel, Window window, int pagesPerMm, long seed) {
        this.kernel = kernel;
        this.view = kernel.view();
        this.window = window;
        this.geometry = window.geometry();
        this.random = new SplittableRandom(seed);
        this.len = pagesPerMm;
        this.root = window.mm() > 0 ? 0 : window.bounds().mms();
        this.packed = new byte[geometry.tagBytes()];
        this.tags = new byte[geometry.granules()];
        for (int mm = 0; mm < geometry.mms(); mm++) {
            if (mm != root && !geometry.group().hasMm(mm)) {
                freeMms.add(mm);
            }
        }
        for (int device = 0; device < geometry.devices(); device++) {
            if (!geometry.group().hasDevice(device)) {
                freeDevices.add(device);
            }
        }
    }

    Map<String, Long> calls() {
        return calls;
    }

    long verified() {
        return verified;
    }

    long pages() {
        return (long) spaces.size() * len;
    }

    // ---- setup

    /** Fills most memory outside the {@link Window} with address spaces, leaving {@code spare} mm ids unused. */
    void fill(int spare, Stop stop) {
        if (window.mm() == 0) {
            done("fork", kernel.fork.fork(0, root));
        }
        int first = 0;
        while (freeMms.size() > spare && !stop.requested()) {
            int race = window.frame() + window.bounds().pages();
            if (first < race && first + len > window.frame()) {
                first = race;
            }
            if (first + len > geometry.frames() - geometry.frames() / 16) {
                return;
            }
            spaces.add(made(freeMms.remove(), new Space.Run(first), spaces.size() % TAGGED_ONE_IN == 0));
            first += len;
        }
    }

    private Space made(int mm, Space.Run run, boolean tagged) {
        Space space = new Space(mm, len, tagged, random.nextLong(), run);
        done("fork", kernel.bulk().fork(root, mm));
        map(space, 0, len);
        return space;
    }

    /** Maps and populates a range, using its assigned page frames. */
    private void map(Space space, int from, int count) {
        done("mmap", kernel.mmap.mmap(space.mm, Ids.vpn(space.at + from), count, Prot.RW, space.tagged));
        int page = from;
        while (page < from + count) {
            int next = Math.min(from + count, (page / Space.CHUNK + 1) * Space.CHUNK);
            done(
                    "populate",
                    kernel.bulk()
                            .populate(
                                    space.mm,
                                    Ids.vpn(space.at + page),
                                    next - page,
                                    Ids.pfn(space.run.first + page),
                                    space.data(page)));
            page = next;
        }
        if (space.tagged) {
            done(
                    "set-tags",
                    kernel.bulk()
                            .setTags(
                                    space.mm,
                                    Ids.vpn(space.at + from),
                                    count,
                                    (i, granule) -> space.tag(from + i, granule)));
        }
    }

    // ---- system calls

    /**
     * Runs one random call to completion and verifies a sample of the affected pages.
     *
     * @param quiet whether swapoff may drain the swap slot cache, which is shared with the {@link Window}
     */
    void act(boolean quiet) {
        for (int i = 0; i < MAX_TRIES; i++) {
            Space space = switch (random.nextInt(8)) {
                case 0 -> fork(any(Space::alone));
                case 1 -> exit(any(s -> !s.alone()));
                case 2 -> again(any(s -> s.alone() && s.swapDevice < 0));
                case 3 -> swapOut(any(s -> s.alone() && s.swapDevice < 0));
                case 4 -> swapIn(any(s -> s.alone() && s.swapDevice >= 0), quiet && random.nextBoolean());
                case 5 -> protect(any(s -> true));
                case 6 -> move(any(s -> true));
                default -> unmap(any(s -> s.alone() && s.swapDevice < 0 && s.writable));
            };
            if (space != null) {
                sample(space);
                return;
            }
        }
    }

    private @Nullable Space any(Predicate<Space> test) {
        for (int i = 0; i < MAX_TRIES && !spaces.isEmpty(); i++) {
            Space space = spaces.get(random.nextInt(spaces.size()));
            if (test.test(space)) {
                return space;
            }
        }
        return null;
    }

    private @Nullable Space fork(@Nullable Space space) {
        Integer mm = space == null ? null : freeMms.poll();
        if (space == null || mm == null) {
            return null;
        }
        done("fork", kernel.bulk().fork(space.mm, mm));
        Space child = space.forked(mm);
        spaces.add(child);
        return child;
    }

    private @Nullable Space exit(@Nullable Space space) {
        if (space == null) {
            return null;
        }
        done("exit", kernel.bulk().exit(space.mm));
        spaces.remove(space);
        freeMms.add(space.mm);
        space.run.holders--;
        return any(other -> other.run == space.run);
    }

    /** Exits the last process that maps these frames, and reuses them for a new one. */
    private @Nullable Space again(@Nullable Space space) {
        if (space == null) {
            return null;
        }
        done("exit", kernel.bulk().exit(space.mm));
        Space next = made(space.mm, space.run, !space.tagged == (random.nextInt(TAGGED_ONE_IN) == 0));
        spaces.set(spaces.indexOf(space), next);
        return next;
    }

    private @Nullable Space swapOut(@Nullable Space space) {
        Integer device = space == null ? null : freeDevices.poll();
        if (space == null || device == null) {
            return null;
        }
        int most = Math.min(len, geometry.slotsPerDevice());
        space.swappedLen = 1 + random.nextInt(most);
        space.swappedFrom = random.nextInt(len - space.swappedLen + 1);
        space.swapDevice = device;
        done(
                "swap-out",
                kernel.bulk()
                        .swapOut(
                                space.mm,
                                Ids.vpn(space.at + space.swappedFrom),
                                space.swappedLen,
                                geometry.firstSlot(device)));
        return space;
    }

    private @Nullable Space swapIn(@Nullable Space space, boolean off) {
        if (space == null) {
            return null;
        }
        if (off) {
            done("swapoff", kernel.bulk().swapoff(space.swapDevice, Ids.pfn(space.run.first)));
            done("swapon", kernel.swapon.swapon(space.swapDevice));
        } else {
            done(
                    "swap-in",
                    kernel.bulk()
                            .swapIn(
                                    space.mm,
                                    Ids.vpn(space.at + space.swappedFrom),
                                    space.swappedLen,
                                    Ids.pfn(space.run.first)));
            flush(space.swapDevice);
        }
        freeDevices.add(space.swapDevice);
        space.swapDevice = -1;
        space.swappedLen = 0;
        return space;
    }

    private void flush(int device) {
        for (int i = 0; i < geometry.slotsPerDevice(); i++) {
            if (view.slotState(geometry.slot(device, i)) == SlotState.IN_SLOT_CACHE) {
                done("flush-slot", kernel.flushSlot.flushSlot(geometry.slot(device, i)));
            }
        }
    }

    private @Nullable Space protect(@Nullable Space space) {
        if (space == null) {
            return null;
        }
        space.writable = !space.writable;
        Prot prot = space.writable ? Prot.RW : Prot.RO;
        done("mprotect", kernel.bulk().mprotect(space.mm, Ids.vpn(space.at), len, prot, space.tagged));
        return space;
    }

    private @Nullable Space move(@Nullable Space space) {
        if (space == null) {
            return null;
        }
        int to = space.at == 0 ? len : 0;
        done("mremap", kernel.bulk().mremap(space.mm, Ids.vpn(space.at), len, len, Ids.vpn(to)));
        space.at = to;
        return space;
    }

    private @Nullable Space unmap(@Nullable Space space) {
        if (space == null) {
            return null;
        }
        int count = 1 + random.nextInt(len);
        int from = random.nextInt(len - count + 1);
        done("munmap", kernel.bulk().munmap(space.mm, Ids.vpn(space.at + from), count));
        map(space, from, count);
        return space;
    }

    private void done(String call, long answer) {
        if (answer != ResultCode.OK) {
            throw new IllegalStateException("in the background, " + call + " was rejected or failed: "
                    + (ResultCode.isRejected(answer) ? ResultCode.rejection(answer) : ResultCode.errno(answer)));
        }
        calls.merge(call, 1L, Long::sum);
    }

    // ---- verification

    private void sample(Space space) {
        for (int i = 0; i < SAMPLES; i++) {
            verify(space, random.nextInt(len));
        }
    }

    /** Verifies every page. */
    void verify(Stop stop) {
        for (Space space : spaces) {
            for (int page = 0; page < len && !stop.requested(); page++) {
                verify(space, page);
            }
        }
    }

    private void verify(Space space, int page) {
        int mm = space.mm;
        int va = space.at + page;
        String wrong = space.isSwapped(page) ? swapped(space, page) : present(space, page);
        boolean hasVma = view.hasVma(mm, Ids.vpn(va))
                && view.vmaMte(mm, Ids.vpn(va)) == space.tagged
                && view.vmaProt(mm, Ids.vpn(va)) == (space.writable ? Prot.RW : Prot.RO);
        if (!wrong.isEmpty() || !hasVma) {
            throw new IllegalStateException("in the background, address space " + mm + ", page " + va + ": "
                    + (hasVma ? wrong : "the VMA is missing or has wrong flags"));
        }
        verified++;
    }

    private String present(Space space, int page) {
        int va = space.at + page;
        if (!view.ptePresent(space.mm, Ids.vpn(va))) {
            return "is not present";
        }
        int pfn = view.ptePfn(space.mm, Ids.vpn(va));
        if (pfn != space.run.first + page || view.data(Ids.pfn(pfn)) != space.data(page)) {
            return "has wrong data or a wrong PFN";
        }
        if ((view.tagState(Ids.pfn(pfn)) == TagState.TAGGED) != space.tagged) {
            return space.tagged ? "has lost its tags" : "has unexpected tags";
        }
        view.tags(Ids.pfn(pfn), packed, tags);
        return !space.tagged || hasExpectedTags(space, page) ? "" : "has wrong tags";
    }

    private String swapped(Space space, int page) {
        int va = space.at + page;
        if (!view.pteSwap(space.mm, Ids.vpn(va))) {
            return "is not swapped out";
        }
        int slot = view.pteSlot(space.mm, Ids.vpn(va));
        if (geometry.swapDeviceOf(Ids.slot(slot)) != space.swapDevice
                || view.slotData(Ids.slot(slot)) != space.data(page)) {
            return "has wrong data in swap, or is on the wrong swap device";
        }
        boolean has = view.expectedTags(space.mm, Ids.vpn(va), Ids.slot(slot), tags);
        return has == space.tagged && (!has || hasExpectedTags(space, page)) ? "" : "has wrong saved tags";
    }

    private boolean hasExpectedTags(Space space, int page) {
        for (int granule = 0; granule < tags.length; granule++) {
            if (tags[granule] != space.tag(page, granule)) {
                return false;
            }
        }
        return true;
    }
}
