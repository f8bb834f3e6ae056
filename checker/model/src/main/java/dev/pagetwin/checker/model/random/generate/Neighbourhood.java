package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The values of arguments around one address of a large machine. Steps with arguments from the whole machine would
 * never meet on a page.
 */
final class Neighbourhood {
    private final Bounds bounds;
    private final Set<Va> addresses = new LinkedHashSet<>();
    private final Set<Integer> lengths = new LinkedHashSet<>();
    private final Set<Pfn> frames = new LinkedHashSet<>();
    private final Set<SlotId> slots = new LinkedHashSet<>();
    private final Set<Offset> offsets = new LinkedHashSet<>();

    private Neighbourhood(Bounds bounds) {
        this.bounds = bounds;
    }

    /** The address, the edges of its block, what they map, and a random place of each kind, which may be free. */
    static Neighbourhood of(Machine m, Va centre, RandomNumbers random) {
        Bounds bounds = m.bounds();
        Neighbourhood near = new Neighbourhood(bounds);
        int block = bounds.contPtes();
        int first = centre.index() & -block;
        for (int va : List.of(
                centre.index(), first, first + block - 1, first + block, random.nextInt(bounds.vas()) & -block)) {
            near.add(m, Va.of(va % bounds.vas()));
        }
        for (int length : List.of(1, block, 2 * block, 1 + random.nextInt(2 * block))) {
            near.lengths.add(Math.min(length, bounds.vas()));
        }
        int alignment = -(1 << bounds.order());
        for (int i = 0; i < 2; i++) {
            near.frames.add(Pfn.of(random.nextInt(bounds.pages()) & alignment));
            near.slots.add(SlotId.of(random.nextInt(bounds.slots()) & alignment));
        }
        for (Region region : bounds.regions()) {
            near.frames.add(Pfn.of(region.tagStart() + random.nextInt(region.tagPages())));
        }
        return near;
    }

    private void add(Machine m, Va va) {
        addresses.add(va);
        for (MmId mm : m.mms().keys()) {
            Pfn page = m.mm(mm).page(va);
            if (page != null) {
                frames.add(m.head(page));
            }
            SlotId slot = KernelGoals.slotAt(m, mm, va);
            if (slot != null) {
                slots.add(slot);
            }
            Offset offset = m.offset(mm, va);
            if (offset != null) {
                offsets.add(offset);
            }
        }
    }

    List<@Nullable Object> valuesOf(OpKind.Arg arg) {
        Set<? extends Object> near = arg.name().equals("len") || arg.name().equals("size")
                ? lengths
                : Map.<Class<?>, Set<? extends Object>>of(
                                Va.class, addresses, Pfn.class, frames, SlotId.class, slots, Offset.class, offsets)
                        .get(arg.type());
        if (near == null) {
            return arg.domain(bounds);
        }
        List<@Nullable Object> values = new ArrayList<>(near);
        if (arg.nullable()) {
            values.add(null);
        }
        return values;
    }
}
