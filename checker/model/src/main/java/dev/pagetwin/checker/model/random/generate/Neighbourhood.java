package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.checker.model.random.generate.StressRange.alignDown;
import static dev.pagetwin.spec.op.swap.Willneed.slotAt;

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
 * A few addresses, frames, slots and offsets around one address of a large machine. Steps with arguments from the whole
 * machine would hardly ever touch the same page.
 */
final class Neighbourhood {
    private static final int RANDOM_FRAMES_AND_SLOTS = 2;

    private final Bounds bounds;
    private final Set<Va> addresses = new LinkedHashSet<>();
    private final Set<Integer> lengths = new LinkedHashSet<>();
    private final Set<Pfn> frames = new LinkedHashSet<>();
    private final Set<SlotId> slots = new LinkedHashSet<>();
    private final Set<Offset> offsets = new LinkedHashSet<>();

    private Neighbourhood(Bounds bounds) {
        this.bounds = bounds;
    }

    /** Includes the ends of the centre's contpte block, and a few random frames and slots for steps that allocate. */
    static Neighbourhood around(Machine m, Va centre, RandomNumbers random) {
        Bounds bounds = m.bounds();
        Neighbourhood near = new Neighbourhood(bounds);
        int addressSpacePages = bounds.vas();
        // On a machine without contpte, a block has the size of the largest folio.
        int blockPages = bounds.contPtes();
        int blockStart = alignDown(centre.index(), blockPages);
        int nextBlockStart = blockStart + blockPages;
        int randomBlockStart = alignDown(random.nextInt(addressSpacePages), blockPages);
        for (int va : List.of(centre.index(), blockStart, nextBlockStart - 1, nextBlockStart, randomBlockStart)) {
            near.add(m, Va.of(va % addressSpacePages));
        }
        for (int length : List.of(1, blockPages, 2 * blockPages, 1 + random.nextInt(2 * blockPages))) {
            near.lengths.add(Math.min(length, addressSpacePages));
        }
        int folioPages = 1 << bounds.order();
        for (int i = 0; i < RANDOM_FRAMES_AND_SLOTS; i++) {
            near.frames.add(Pfn.of(alignDown(random.nextInt(bounds.pages()), folioPages)));
            near.slots.add(SlotId.of(alignDown(random.nextInt(bounds.slots()), folioPages)));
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
            SlotId slot = slotAt(m, mm, va);
            if (slot != null) {
                slots.add(slot);
            }
            Offset offset = m.offset(mm, va);
            if (offset != null) {
                offsets.add(offset);
            }
        }
    }

    /** A new list. For a type that this class does not collect, it has every value that the machine allows. */
    List<@Nullable Object> valuesOf(OpKind.Arg arg) {
        boolean isLength = arg.name().equals("len") || arg.name().equals("size");
        Map<Class<?>, Set<? extends Object>> valuesByType =
                Map.of(Va.class, addresses, Pfn.class, frames, SlotId.class, slots, Offset.class, offsets);
        Set<? extends Object> near = isLength ? lengths : valuesByType.get(arg.type());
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
