package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.plan.FolioSizes;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.state.Call.SwappingIn;
import dev.pagetwin.spec.state.Va;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The kernel settings that calls can change, but that the model lacks: folio sizes, the swap device and madvise flags.
 * When one would matter, {@link #requireSettingsIrrelevant} throws, and the case is skipped.
 */
final class GuestSettings {
    /** The number of slots in the guest's swap file. */
    private static final int FILE_SLOTS = 255;

    /** The number of slots in the guest's ordinary swap devices. */
    private static final int DEVICE_SLOTS = 4095;

    private final Call setup;

    private CallPlans plans;

    /** The current swap device, as a value of the argument {@code swap=}. */
    private int swapDevice;

    private boolean hasLargeShmemFolios;

    private final VmaAdvice advice = new VmaAdvice();

    GuestSettings(Program program) {
        setup = program.setup();
        plans = new CallPlans(
                FolioSizes.of(setup),
                IntStream.of(RunOutcome.reportedGranules(program)).boxed().toList());
        swapDevice = setup.get(Arg.SWAP);
        hasLargeShmemFolios = setup.has(Arg.ORDER);
    }

    CallPlans plans() {
        return plans;
    }

    /** {@code vm_swap_full}, for the guest's device. */
    boolean isSwapHalfFull(Machine m) {
        long inUse = m.bounds().slotIds().stream()
                .filter(slot -> m.slot(slot).state() != SlotState.FREE)
                .count();
        return 2 * inUse > (setup.is(Arg.SWAP, "file") ? FILE_SLOTS : DEVICE_SLOTS);
    }

    void update(Call call) {
        switch (call.type()) {
            case THP -> {
                plans = new CallPlans(FolioSizes.of(call), plans.shownGranules());
                hasLargeShmemFolios = call.has(Arg.ORDER);
            }
            // In a test, swapoff ends by turning on the device that its argument names.
            case SWAPOFF -> swapDevice = call.get(Arg.SWAP);
            default -> advice.update(call);
        }
    }

    /** Throws if one of the settings could make Linux do something else than this operation. */
    void requireSettingsIrrelevant(Op op, Machine m) throws UnsupportedByModel {
        if (hasLargeShmemFolios && op instanceof Shmem.Add) {
            throw new UnsupportedByModel("large shmem folios");
        }
        boolean swapsOut = op instanceof Reclaim.AddToSwap || op instanceof Pageout.Writepage;
        if (swapsOut && swapDevice != setup.get(Arg.SWAP)) {
            throw new UnsupportedByModel(
                    "a change of the swap device; write swapoff swap=" + setup.valueText(Arg.SWAP));
        }
        boolean fillsEmptyPte = op instanceof Fault || op instanceof ZeroPage.Fault || op instanceof Large.Fault;
        if (fillsEmptyPte && mayOnlyLinuxAllocateThp(m)) {
            throw new UnsupportedByModel("THPs by madvise.hugepage; write setup order=pmd");
        }
        if (allocatesLargeFolio(op)) {
            advice.requireNoObstacleToLargeFolio(op, m);
            if (m.bounds().slots() == 1) {
                throw new UnsupportedByModel("large folios with setup swap=one-slot");
            }
        }
    }

    /** Whether {@code MADV_HUGEPAGE} may get a fault a THP in Linux, while the model has THPs turned off. */
    private boolean mayOnlyLinuxAllocateThp(Machine m) {
        boolean hasRoomForThp = m.bounds().vas() >= (1 << Bounds.MAX_ORDER);
        return advice.hasAskedForHugePages() && hasRoomForThp && !plans.sizes().hasPmdSize();
    }

    private static boolean allocatesLargeFolio(Op op) {
        return op instanceof Large.Fault
                || op instanceof Pmd.Fault
                || op instanceof LargeSwapIn.Read
                || op instanceof Collapse;
    }

    /**
     * Remembers {@code MADV_HUGEPAGE}, {@code MADV_NOHUGEPAGE} and {@code MADV_MERGEABLE}. Linux keeps them in VMA
     * flags, and so splits VMAs. The model lacks the flags, and may allocate a large folio where Linux would not.
     */
    private static final class VmaAdvice {
        private boolean usedHugePage;
        private boolean usedNoHugePage;

        /** The pages at which a range of {@code MADV_HUGEPAGE} or {@code MADV_MERGEABLE} begins or ends. */
        private final Set<Integer> boundaries = new HashSet<>();

        /** Whether an mremap may have moved one of those ranges. */
        private boolean boundariesAreOutOfDate;

        void update(Call call) {
            switch (call.type()) {
                case HUGEPAGE -> {
                    usedHugePage = true;
                    addBoundariesOf(call);
                }
                case NOHUGEPAGE -> usedNoHugePage = true;
                case KSM -> addBoundariesOf(call); // MADV_MERGEABLE
                case MREMAP -> boundariesAreOutOfDate |= !boundaries.isEmpty();
                default -> {}
            }
        }

        private void addBoundariesOf(Call call) {
            boundaries.add(call.va());
            boundaries.add(call.range().end());
        }

        boolean hasAskedForHugePages() {
            return usedHugePage;
        }

        /**
         * Throws, and so skips the case, if the advice may keep Linux from allocating the large folio of this
         * operation.
         */
        void requireNoObstacleToLargeFolio(Op op, Machine m) throws UnsupportedByModel {
            if (usedNoHugePage) {
                throw new UnsupportedByModel("faults and collapses after madvise.nohugepage");
            }
            if (boundariesAreOutOfDate || newFolioSpansBoundary(op, m)) {
                throw new UnsupportedByModel("large folios across the end of a range of madvise.hugepage or ksm");
            }
        }

        private boolean newFolioSpansBoundary(Op op, Machine m) {
            int largestOrder = m.bounds().order();
            return switch (op) {
                case Large.Fault fault -> folioSpansBoundary(fault.va(), fault.order());
                case LargeSwapIn.Read read -> {
                    SwappingIn faultInProgress = m.call(read.mm(), SwappingIn.class);
                    yield folioSpansBoundary(faultInProgress.va(), read.order());
                }
                case Pmd.Fault fault -> folioSpansBoundary(fault.va(), largestOrder);
                default -> folioSpansBoundary(((Collapse) op).va(), largestOrder);
            };
        }

        private boolean folioSpansBoundary(Va va, int order) {
            int pages = 1 << order;
            int first = va.index() / pages * pages; // rounded down to the folio's start
            return IntStream.range(first + 1, first + pages).anyMatch(boundaries::contains);
        }
    }
}
