package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.monitor.Agent;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.Set;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * The format of the {@link EventLog}: five longs for each event, its type and four arguments, from the index {@code at}
 * on.
 */
final class EventCodec {
    /** Each type with its arguments. Booleans are 0 or 1, and unused arguments are 0. */
    enum EventType {
        /** A frame was allocated: PFN. */
        ALLOCATED,
        /** All tags of a page were written: PFN. */
        TAGS_WRITTEN,
        /** {@code PG_mte_tagged} was set: PFN. */
        TAGGED_FLAG_SET,
        /** Tags were written for a page that has no tag storage reserved: PFN. */
        TAGS_WRITTEN_WITHOUT_STORAGE,
        /** A block was reserved for tags: its first PFN, and whether the cache still has dirty data of the block. */
        BLOCK_RESERVED,
        /**
         * A block was released for data: its first PFN, and the PFN of a page whose tags in this block are still dirty
         * in the cache (-1 if there is no such page).
         */
        BLOCK_RELEASED,
        /** The kernel has called {@code might_sleep}: whether it was in atomic context. */
        MIGHT_SLEEP,
        /** A PTE was written: mm, virtual page, old PTE, new PTE. */
        PTE_WRITTEN,
        /** A PMD was written: mm, first virtual page, old value, new value. */
        PMD_WRITTEN,
        /** A TLB flush on all CPUs: mm, first and last virtual page, and whether devices were flushed too. */
        FLUSHED,
        /** A TLB flush that misses the second of the model's two CPUs: mm, first and last virtual page. */
        FLUSHED_LOCALLY
    }

    static final int EVENT_WORDS = 5;

    private static final Set<Agent> ALL_AGENTS = Set.of(Agent.values());

    private static final Set<Agent> ALL_CPUS = Set.of(Agent.CPU, Agent.OTHER_CPU);

    private static final Set<Agent> ALL_BUT_OTHER_CPU = Set.of(Agent.CPU, Agent.DEVICE);

    private EventCodec() {}

    static void append(LongArrayList log, EventType type, int arg1, int arg2, long arg3, long arg4) {
        log.add(type.ordinal());
        log.add(arg1);
        log.add(arg2);
        log.add(arg3);
        log.add(arg4);
    }

    static HardwareEvent decode(LongArrayList log, int at, Bounds bounds) {
        int arg1 = (int) log.get(at + 1);
        int arg2 = (int) log.get(at + 2);
        long arg3 = log.get(at + 3);
        long arg4 = log.get(at + 4);
        EventType type = EventType.values()[(int) log.get(at)];
        return switch (type) {
            case ALLOCATED -> new HardwareEvent.Allocated(Pfn.of(arg1));
            case TAGS_WRITTEN -> new HardwareEvent.TagsWritten(Pfn.of(arg1));
            case TAGGED_FLAG_SET -> new HardwareEvent.FlagSet(Pfn.of(arg1));
            case TAGS_WRITTEN_WITHOUT_STORAGE -> new HardwareEvent.TagsWrittenWithoutStorage(Pfn.of(arg1));
            case BLOCK_RESERVED -> {
                boolean hasDirtyData = arg2 == 1;
                yield new HardwareEvent.BlockReserved(Pfn.of(arg1), hasDirtyData);
            }
            case BLOCK_RELEASED -> {
                Pfn pageWithDirtyTags = PageAbstraction.pfnOrNull(arg2);
                yield new HardwareEvent.BlockReleased(Pfn.of(arg1), pageWithDirtyTags);
            }
            case MIGHT_SLEEP -> new HardwareEvent.MightSleep(/* atomic= */ arg1 == 1);
            case PTE_WRITTEN, PMD_WRITTEN -> {
                int pages = type == EventType.PMD_WRITTEN ? 1 << bounds.order() : 1;
                // A translation is a decoded PTE, and is null if the PTE is invalid.
                HardwareEvent.Translation before = PteAbstraction.translation(bounds, arg3);
                HardwareEvent.Translation after = PteAbstraction.translation(bounds, arg4);
                yield new HardwareEvent.PteWritten(MmId.of(arg1), Va.of(arg2), pages, before, after);
            }
            case FLUSHED -> {
                boolean reachesDevices = arg4 == 1;
                yield flush(arg1, arg2, (int) arg3, reachesDevices ? ALL_AGENTS : ALL_CPUS);
            }
            case FLUSHED_LOCALLY -> flush(arg1, arg2, (int) arg3, ALL_BUT_OTHER_CPU);
        };
    }

    private static HardwareEvent flush(int mm, int firstVa, int lastVa, Set<Agent> agents) {
        return new HardwareEvent.Flushed(MmId.of(mm), Va.of(firstVa), Va.of(lastVa), agents);
    }

    // ---- reading the write of a PTE without decoding it

    static boolean isPteWrite(LongArrayList log, int at) {
        return log.get(at) == EventType.PTE_WRITTEN.ordinal();
    }

    static int mmOfPteWrite(LongArrayList log, int at) {
        return (int) log.get(at + 1);
    }

    static int vaOfPteWrite(LongArrayList log, int at) {
        return (int) log.get(at + 2);
    }

    static long oldValueOfPteWrite(LongArrayList log, int at) {
        return log.get(at + 3);
    }
}
