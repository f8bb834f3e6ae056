package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.impl.bulk.TagPattern;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Large;
import dev.pagetwin.spec.op.Mlock;
import dev.pagetwin.spec.op.Mmap;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Pin;
import dev.pagetwin.spec.op.Swapon;
import dev.pagetwin.spec.op.ZeroPage;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.function.Function;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.Transformer;

/**
 * Generates chains of {@link Bulk} calls, with arguments near the edges of page table blocks, of words of 64 slots and
 * of swap devices. Actions have no preconditions, so jqwik is free to remove any of them.
 */
abstract class BulkChains {
    // All address spaces share one array of PTEs. With 42 pages each, a block starts at page 8 of mm 12 and at page 16
    // of mm 24. So the specification stays small, and fork's source and destination have different edges.
    private static final int VAS = 42;
    private static final int PARENT = PageTables.BLOCK / VAS;
    private static final int CHILD = 2 * PageTables.BLOCK / VAS;
    private static final int EDGE = PageTables.BLOCK % VAS;
    private static final int MAPPED_PAGES = 2 * EDGE + 2;
    private static final int FRAMES = Long.SIZE + 8;
    private static final int MAX_CALLS = 10;

    private static final Arbitrary<Integer> MMS = Arbitraries.frequency(Tuple.of(5, PARENT), Tuple.of(1, CHILD));
    private static final Arbitrary<Integer> ADDRESSES =
            Arbitraries.of(0, EDGE - 3, EDGE - 1, EDGE, EDGE, EDGE + 1, 2 * EDGE, MAPPED_PAGES);
    private static final Arbitrary<Integer> FIRST_FRAMES =
            Arbitraries.of(0, MAPPED_PAGES, 2 * MAPPED_PAGES, Long.SIZE - 2);
    private static final Arbitrary<Boolean> FLAGS = Arbitraries.of(false, true);
    private static final Arbitrary<PageSpan> SPANS = Combinators.combine(MMS, ADDRESSES, ADDRESSES)
            .as((mm, from, to) -> new PageSpan(mm, Math.min(from, to), Math.max(1, Math.abs(to - from))));

    private record PageSpan(int mm, int va, int len) {
        @Override
        public String toString() {
            return "mm=" + mm + " va=" + va + " len=" + len;
        }
    }

    private enum SwapLayout {
        TWO_SMALL_DEVICES(2, 16, 0),
        ONE_LARGE_DEVICE(1, 72, Long.SIZE - 8);

        final int devices;
        final int slots;
        final int firstSlot;

        SwapLayout(int devices, int slots, int firstSlot) {
            this.devices = devices;
            this.slots = slots;
            this.firstSlot = firstSlot;
        }
    }

    /** The start state, built by single steps. The parent has MTE from page {@code firstTagged}. */
    record BulkStart(
            String designName,
            SwapLayout swap,
            Profile profile,
            int firstTagged,
            PageSpan populated,
            boolean zeroPage,
            int swappedPages) {
        BulkTwin boot(Class<?> bulkClass) {
            Design design = Designs.named(designName);
            Bounds bounds = new Bounds(CHILD + 1, VAS, FRAMES, swap.slots, 3, 16, 16, design.profile(profile));
            BulkTwin twin = new BulkTwin(bounds.withDevices(swap.devices).withOrder(1), design, bulkClass);
            twin.prepare(calls -> calls.fork(0, PARENT));
            twin.step(new Mmap(MmId.of(PARENT), Va.of(0), MAPPED_PAGES + 1, Prot.RW, false));
            twin.prepare(calls -> calls.mprotect(PARENT, firstTagged, MAPPED_PAGES + 1 - firstTagged, Prot.RW, true));
            for (Va va : bounds.vaIds().subList(populated.va, populated.va + populated.len)) {
                int page = va.index();
                if (zeroPage && page == EDGE - 2) {
                    twin.step(new ZeroPage.Fault(MmId.of(PARENT), va));
                    continue;
                }
                twin.prepare(calls -> calls.populate(PARENT, page, 1, page, page % 16));
                if (page >= firstTagged) {
                    twin.prepare(calls -> calls.setTags(PARENT, page, 1, pattern(page)));
                }
            }
            if (swappedPages > 0) {
                twin.prepare(calls -> calls.swapOut(PARENT, 0, swappedPages, swap.firstSlot));
            }
            twin.enableFastPaths();
            return twin;
        }
    }

    /** The twin of the running chain. */
    private BulkTwin booted;

    /** The start state is a parameter of its own, because jqwik does not shrink a chain under {@code flatMap}. */
    BulkTwin run(Class<?> bulkClass, BulkStart start, ActionChain<BulkTwin> chain) {
        booted = start.boot(bulkClass);
        return chain.run();
    }

    @Provide
    Arbitrary<BulkStart> starts() {
        // The fast loop of swap-in needs a tag store that reports runs of untagged slots. The reference's does not.
        Arbitrary<String> designs = Arbitraries.of("mte", "mte-slab", "mte-compressed");
        Arbitrary<Profile> profiles = Arbitraries.frequency(
                Tuple.of(3, Profile.DEFAULT),
                Tuple.of(3, new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, Profile.Device.SYNC)),
                Tuple.of(1, new Profile(Profile.SaveAt.UNMAP, /* slotCache= */ false, Profile.Device.ASYNC)));
        Arbitrary<Integer> firstTagged =
                Arbitraries.frequency(Tuple.of(3, MAPPED_PAGES), Tuple.of(1, EDGE + 2), Tuple.of(1, 0));
        Arbitrary<PageSpan> populated = Arbitraries.frequency(
                Tuple.of(3, new PageSpan(PARENT, 0, MAPPED_PAGES)),
                Tuple.of(1, new PageSpan(PARENT, 0, EDGE)),
                Tuple.of(1, new PageSpan(PARENT, EDGE, EDGE)),
                Tuple.of(1, new PageSpan(PARENT, 0, 0)));
        Arbitrary<Boolean> zeroPage = Arbitraries.frequency(Tuple.of(3, false), Tuple.of(1, true));
        // EDGE pages exactly fill the first small device, or the first slot word of the large one.
        Arbitrary<Integer> swappedPages = Arbitraries.of(0, 0, EDGE, MAPPED_PAGES, MAPPED_PAGES);
        return Combinators.combine(
                        designs,
                        Arbitraries.of(SwapLayout.class),
                        profiles,
                        firstTagged,
                        populated,
                        zeroPage,
                        swappedPages)
                .as(BulkStart::new)
                .dontShrink();
    }

    @Provide
    Arbitrary<ActionChain<BulkTwin>> chains() {
        Arbitrary<Integer> devices = Arbitraries.of(0, 1);
        Arbitrary<Integer> slots = Arbitraries.of(0, Long.SIZE - 8, Long.SIZE - 3, Long.SIZE - 1, Long.SIZE);
        Arbitrary<Prot> prots = Arbitraries.of(Prot.RW, Prot.RW, Prot.RO, Prot.NONE);
        Arbitrary<Integer> growths = Arbitraries.of(0, -1, 1);
        Arbitrary<Integer> destinations =
                Arbitraries.of(Ids.NO_VPN, 0, EDGE - 1, EDGE, 2 * EDGE - 1, VAS - MAPPED_PAGES);
        Arbitrary<Transformer<BulkTwin>> actions = Arbitraries.frequencyOf(
                Tuple.of(2, MMS.map(BulkChains::fork)),
                Tuple.of(1, Arbitraries.of(PARENT, CHILD).map(BulkChains::exit)),
                Tuple.of(2, SPANS.map(BulkChains::munmap)),
                Tuple.of(3, Combinators.combine(SPANS, prots, FLAGS).as(BulkChains::mprotect)),
                Tuple.of(5, Combinators.combine(SPANS, growths, destinations).as(BulkChains::mremap)),
                Tuple.of(4, Combinators.combine(SPANS, FIRST_FRAMES).as(BulkChains::populate)),
                Tuple.of(2, SPANS.map(BulkChains::setTags)),
                Tuple.of(6, Combinators.combine(SPANS, slots).as(this::swapOut)),
                Tuple.of(7, Combinators.combine(SPANS, FIRST_FRAMES).as(BulkChains::swapIn)),
                Tuple.of(2, Combinators.combine(devices, FIRST_FRAMES).as(this::swapoff)),
                Tuple.of(3, SPANS.flatMap(BulkChains::singleSteps).map(BulkChains::step)));
        Action.Independent<BulkTwin> anyAction = actions::dontShrink;
        return ActionChain.startWith(() -> booted).withAction(anyAction).withMaxTransformations(MAX_CALLS);
    }

    /** Steps that {@link Bulk} lacks. Most create a PTE, page or VMA that ends a run. */
    private static Arbitrary<Op> singleSteps(PageSpan span) {
        MmId mm = MmId.of(span.mm);
        Va va = Va.of(span.va);
        return Arbitraries.of(
                new Mmap(mm, va, span.len, Prot.RW, false),
                new Mlock(mm, va, span.len),
                new Pin(mm, va, /* write= */ true),
                new ZeroPage.Fault(mm, va),
                new Large.Fault(mm, va, 1, Pfn.of(Long.SIZE)),
                new Swapon(SwapDeviceId.of(0)));
    }

    private static Transformer<BulkTwin> fork(int mm) {
        int child = mm == PARENT ? CHILD : PARENT;
        return call("fork", "mm=" + mm + " child=" + child, calls -> calls.fork(mm, child));
    }

    private static Transformer<BulkTwin> exit(int mm) {
        return call("exit", "mm=" + mm, calls -> calls.exit(mm));
    }

    private static Transformer<BulkTwin> munmap(PageSpan span) {
        return call("munmap", span.toString(), calls -> calls.munmap(span.mm, span.va, span.len));
    }

    private static Transformer<BulkTwin> mprotect(PageSpan span, Prot prot, boolean mte) {
        return call(
                "mprotect",
                span + " prot=" + prot + " mte=" + mte,
                calls -> calls.mprotect(span.mm, span.va, span.len, prot, mte));
    }

    private static Transformer<BulkTwin> mremap(PageSpan span, int growth, int to) {
        int size = Math.max(1, span.len + growth);
        return call(
                "mremap",
                span + " size=" + size + " to=" + to,
                calls -> calls.mremap(span.mm, span.va, span.len, size, to));
    }

    private static Transformer<BulkTwin> populate(PageSpan span, int preferredFrame) {
        int frame = Math.min(preferredFrame, FRAMES - span.len);
        int value = span.len % 16;
        return call(
                "populate", span + " page=" + frame, calls -> calls.populate(span.mm, span.va, span.len, frame, value));
    }

    private static Transformer<BulkTwin> setTags(PageSpan span) {
        return call("setTags", span.toString(), calls -> calls.setTags(span.mm, span.va, span.len, pattern(span.len)));
    }

    /** The slot number wraps around on a machine with fewer slots. */
    private Transformer<BulkTwin> swapOut(PageSpan span, int slot) {
        return call(
                "swapOut",
                span + " slot=" + slot,
                calls -> calls.swapOut(
                        span.mm, span.va, span.len, slot % booted.bounds().slots()));
    }

    private static Transformer<BulkTwin> swapIn(PageSpan span, int frame) {
        return call("swapIn", span + " page=" + frame, calls -> calls.swapIn(span.mm, span.va, span.len, frame));
    }

    /** The device number wraps around on a machine with one device. */
    private Transformer<BulkTwin> swapoff(int device, int frame) {
        return call(
                "swapoff",
                "device=" + device + " page=" + frame,
                calls -> calls.swapoff(device % booted.bounds().devices(), frame));
    }

    private static TagPattern pattern(int firstTag) {
        return (page, granule) -> (firstTag + page + 5 * granule) % 16;
    }

    private static Transformer<BulkTwin> call(String name, String arguments, Function<BulkCalls, Result> call) {
        return Transformer.mutate(name + " " + arguments, twin -> twin.call(name, call));
    }

    private static Transformer<BulkTwin> step(Op op) {
        return Transformer.mutate(op.toString(), twin -> {
            twin.step(op);
            twin.checkState();
        });
    }
}
