package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.ArgumentValues;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.access.TagRange;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Chooses the smallest machine that holds everything that a {@link StepFile}'s steps name or allocate. */
final class InferredBounds {
    /** The largest machine that a step file can describe. */
    private static final Bounds LARGEST = new Bounds(
                    Bounds.MAX_MMS,
                    Va.MAX,
                    Pfn.MAX,
                    SlotId.MAX,
                    /* granules= */ 4096,
                    /* tags= */ 16,
                    /* data= */ 16,
                    Profile.DEFAULT)
            .withOffsets(1024)
            .withOrder(Bounds.MAX_ORDER);

    private static final int MAX_CONT = 1024;

    private static final Set<String> LARGE_FOLIO_PATHS = Set.of("large", "large-swap-in", "pmd", "collapse", "split");

    private final Map<MachineSize, Integer> sizes = new EnumMap<>(MachineSize.class);

    private InferredBounds() {}

    /** Both maps have the keys of a {@code bounds} line, such as {@code pages}. */
    static Map<String, Integer> infer(List<WrittenLine> lines, Map<String, Word> givenSizes) throws CexException {
        InferredBounds inferred = new InferredBounds();
        inferred.startWithSmallestMachine();
        inferred.makeRoomForWhatStepsName(WrittenLine.steps(lines));
        // Steps allocate whole folios, so the size of a folio must be settled before allocations are counted.
        inferred.settleBlockFolioAndDeviceSizes(givenSizes);
        inferred.makeRoomForWhatStepsAllocate(lines);
        inferred.roundAndLimit();
        return inferred.sizesByKey();
    }

    private void startWithSmallestMachine() {
        sizes.put(MachineSize.MMS, 1);
        sizes.put(MachineSize.VAS, 1);
        sizes.put(MachineSize.PAGES, 1);
        sizes.put(MachineSize.SLOTS, 1);
        sizes.put(MachineSize.GRANULES, 1);
        sizes.put(MachineSize.TAGS, 2);
        sizes.put(MachineSize.DATA, 2);
    }

    private void makeRoomForWhatStepsName(List<WrittenStep> steps) throws CexException {
        for (WrittenStep step : steps) {
            makeRoomForOperation(step.kind());
            makeRoomForGivenArguments(step);
        }
        addSpareTag();
    }

    private void makeRoomForOperation(OpKind operation) {
        if (LARGE_FOLIO_PATHS.contains(operation.codePath())) {
            raiseTo(MachineSize.ORDER, 1);
        }
        if (operation.type() == TagRange.class) {
            // With too few granules, some of the parts that TagRange names would be the same.
            raiseTo(MachineSize.GRANULES, 4);
        }
    }

    private void makeRoomForGivenArguments(WrittenStep step) throws CexException {
        int length = rangeLength(step);
        for (OpKind.Arg arg : step.kind().args()) {
            int value = givenNumber(step, arg);
            MachineSize size = MachineSize.limiting(arg);
            if (arg.name().equals("objects")) {
                // Each heap object needs a granule of its own.
                raiseTo(MachineSize.GRANULES, value);
            } else if (size == MachineSize.VAS || size == MachineSize.OFFSETS) {
                // A range of addresses or of file offsets must fit whole, so va=v2 len=3 needs 5 virtual pages.
                raiseTo(size, value + length);
            } else if (size == MachineSize.ORDER) {
                // An operation with an order works on large folios, which have at least order 1.
                raiseTo(size, Math.max(1, value));
            } else if (size != null) {
                // Ids and values count from 0, so slot=s2 needs 3 slots.
                raiseTo(size, value + 1);
            }
        }
    }

    /** A user's design boots with the highest tag in every frame, so a step that stored it could not be told apart. */
    private void addSpareTag() {
        if (sizeOrOne(MachineSize.TAGS) < LARGEST.tags()) {
            increase(MachineSize.TAGS, 1);
        }
    }

    /** Copies {@code cont}, {@code order} and {@code devices} from the file, because other sizes depend on them. */
    private void settleBlockFolioAndDeviceSizes(Map<String, Word> givenSizes) throws CexException {
        copyIfGiven(givenSizes, MachineSize.CONT, MAX_CONT);
        makeLargeFoliosFillContpteBlock(); // unless the file gives an order, which replaces this one
        copyIfGiven(givenSizes, MachineSize.ORDER, Bounds.MAX_ORDER);
        copyIfGiven(givenSizes, MachineSize.DEVICES, Bounds.MAX_DEVICES);
    }

    private void copyIfGiven(Map<String, Word> givenSizes, MachineSize size, int max) throws CexException {
        Word given = givenSizes.get(size.key());
        if (given != null) {
            sizes.put(size, given.parseNumber(1, max));
        }
    }

    /** For a block of 16 PTEs, large folios get at least order 4. */
    private void makeLargeFoliosFillContpteBlock() {
        boolean stepsUseLargeFolios = sizes.containsKey(MachineSize.ORDER);
        if (stepsUseLargeFolios) {
            int blockOrder = Integer.numberOfTrailingZeros(sizeOrOne(MachineSize.CONT));
            raiseTo(MachineSize.ORDER, Math.min(blockOrder, Bounds.MAX_ORDER));
        }
    }

    private void makeRoomForWhatStepsAllocate(List<WrittenLine> lines) throws CexException {
        List<WrittenStep> steps = WrittenLine.steps(lines);
        for (WrittenStep step : steps) {
            makeRoomForOmittedArguments(step);
        }
        if (lines.stream().anyMatch(WrittenLine.FinishLine.class::isInstance)) {
            makeRoomToFinish(steps.size());
        }
    }

    private void makeRoomForOmittedArguments(WrittenStep step) throws CexException {
        for (OpKind.Arg arg : step.kind().args()) {
            MachineSize size = MachineSize.limiting(arg);
            if (size == null || step.arguments().containsKey(arg.name())) {
                continue;
            }
            if (arg.type() == Pfn.class || arg.type() == SlotId.class) {
                increase(size, folioPages());
            } else if (arg.name().equals("child")) {
                increase(size, 1);
            } else if (arg.name().equals("to")) {
                // The destination of an mremap needs as many more addresses as its range has.
                increase(size, rangeLength(step));
            }
        }
    }

    /** To finish its calls, the kernel may swap in or copy each page that is mapped. */
    private void makeRoomToFinish(int stepCount) {
        int addresses = sizeOrOne(MachineSize.MMS) * sizeOrOne(MachineSize.VAS);
        int pagesIfEachStepMapsFolio = stepCount * folioPages();
        int mappedPages = Math.min(addresses, pagesIfEachStepMapsFolio);
        increase(MachineSize.PAGES, mappedPages);
    }

    private void roundAndLimit() {
        sizes.put(MachineSize.MMS, Math.min(sizeOrOne(MachineSize.MMS), LARGEST.mms()));
        int alignment = Math.max(folioPages(), sizeOrOne(MachineSize.CONT));
        roundUp(MachineSize.VAS, alignment, LARGEST.vas());
        roundUp(MachineSize.PAGES, alignment, LARGEST.pages());
        roundUp(MachineSize.SLOTS, sizeOrOne(MachineSize.DEVICES) * folioPages(), LARGEST.slots());
    }

    private Map<String, Integer> sizesByKey() {
        Map<String, Integer> sizesByKey = new HashMap<>();
        sizes.forEach((size, value) -> {
            // A bounds line does not accept devices=1.
            boolean isSingleDevice = size == MachineSize.DEVICES && value == 1;
            if (!isSingleDevice) {
                sizesByKey.put(size.key(), value);
            }
        });
        return sizesByKey;
    }

    /** 1 if the step has no range. For mremap, the larger of the old and the new length. */
    private static int rangeLength(WrittenStep step) throws CexException {
        int length = 1;
        for (OpKind.Arg arg : step.kind().args()) {
            if (arg.name().equals("len") || arg.name().equals("size")) {
                length = Math.max(length, givenNumber(step, arg));
            }
        }
        return length;
    }

    /** Returns 0 if the argument is omitted, or is neither a number nor an id. */
    private static int givenNumber(WrittenStep step, OpKind.Arg arg) throws CexException {
        Word given = step.arguments().get(arg.name());
        if (given == null) {
            return 0;
        }
        // The real bounds are not known yet, so parse with the largest.
        Bounds limits = arg.type() == SwapDeviceId.class ? withMostDevices() : LARGEST;
        Object value = new ArgumentValues(arg, limits).readHandWritten(given);
        if (value instanceof Id id) {
            return id.index();
        }
        return value instanceof Integer number ? number : 0;
    }

    private static Bounds withMostDevices() {
        Bounds oneSlotPerDevice = new Bounds(
                /* mms= */ 1,
                /* vas= */ 1,
                /* pages= */ 1,
                /* slots= */ Bounds.MAX_DEVICES,
                /* granules= */ 1,
                /* tags= */ 1,
                /* data= */ 1,
                Profile.DEFAULT);
        return oneSlotPerDevice.withDevices(Bounds.MAX_DEVICES);
    }

    private int sizeOrOne(MachineSize size) {
        return sizes.getOrDefault(size, 1);
    }

    private int folioPages() {
        return 1 << sizes.getOrDefault(MachineSize.ORDER, 0);
    }

    private void increase(MachineSize size, int amount) {
        sizes.merge(size, amount, Integer::sum);
    }

    private void raiseTo(MachineSize size, int minimum) {
        sizes.merge(size, minimum, Math::max);
    }

    private void roundUp(MachineSize size, int unit, int max) {
        int units = Math.ceilDiv(sizeOrOne(size), unit);
        sizes.put(size, Math.min(units, max / unit) * unit);
    }

    private enum MachineSize {
        MMS,
        /** The number of virtual pages of each process. */
        VAS,
        PAGES,
        SLOTS,
        DEVICES,
        GRANULES,
        /** The number of pages in the shmem file. */
        OFFSETS,
        /** The number of distinct values of a tag. */
        TAGS,
        /** The number of distinct values of a page's data. */
        DATA,
        ORDER,
        /** The number of PTEs in a contpte block. */
        CONT;

        String key() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** The size that limits an argument's values, or null. */
        static @Nullable MachineSize limiting(OpKind.Arg arg) {
            return switch (arg.name()) {
                case "mm", "child" -> MMS;
                case "off" -> OFFSETS;
                case "slot" -> SLOTS;
                case "device" -> DEVICES;
                case "granule" -> GRANULES;
                case "tag" -> TAGS;
                case "data" -> DATA;
                case "order" -> ORDER;
                default -> limitingType(arg.type());
            };
        }

        /** Arguments that are frames or addresses have various names, so they are recognised by their type. */
        private static @Nullable MachineSize limitingType(Class<?> argumentType) {
            if (argumentType == Pfn.class) {
                return PAGES;
            }
            return argumentType == Va.class ? VAS : null;
        }
    }
}
