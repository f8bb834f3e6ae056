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
import java.util.Map;
import java.util.Set;

/**
 * Chooses the size of the model machine for a {@link StepFile} (a file of hand-written steps) that does not name a
 * predefined machine. The machine must hold everything that the steps name or allocate. For example, a step with
 * {@code mm=B va=v3} needs two processes and four virtual pages.
 *
 * <p>The sizes of a machine are called its <em>bounds</em>. {@link #infer} starts from the smallest machine, and
 * enlarges it in stages:
 *
 * <ol>
 *   <li>for the arguments that the steps give;
 *   <li>for the sizes that the file sets on its {@code bounds} line;
 *   <li>for the arguments that the steps omit, such as the frame that a fault allocates;
 *   <li>for a {@code finish} line, which runs all calls in progress to their end;
 *   <li>to a whole number of folios.
 * </ol>
 */
final class InferredBounds {
    /** The largest machine that a step file can describe. */
    private static final Bounds LARGEST = new Bounds(
                    /* mms= */ 26,
                    Va.MAX,
                    Pfn.MAX,
                    SlotId.MAX,
                    /* granules= */ 4096,
                    /* tags= */ 16,
                    /* data= */ 16,
                    Profile.DEFAULT)
            .withOffsets(1024)
            .withOrder(Bounds.MAX_ORDER);

    private static final int MAX_DEVICES = 29;

    /** The most PTEs in a contpte block. */
    private static final int MAX_CONT = 1024;

    /** Bounds with the most swap devices, which are used only to parse a device's id. The other sizes do not matter. */
    private static final Bounds WITH_ALL_DEVICES =
            new Bounds(1, 1, 1, /* slots= */ MAX_DEVICES, 1, 1, 1, Profile.DEFAULT).withDevices(MAX_DEVICES);

    /** The operations that need large folios, by the part of their name before the dot (their path). */
    private static final Set<String> LARGE_FOLIO_PATHS = Set.of("large", "large-swap-in", "pmd", "collapse", "split");

    private final Map<MachineSize, Integer> sizes = new EnumMap<>(MachineSize.class);

    private InferredBounds() {}

    /**
     * Returns the sizes, keyed by the names that a {@code bounds} line uses, such as {@code pages}. An optional size is
     * left out if it has its default.
     *
     * @param settings the sizes on the file's {@code bounds} line, by the same names
     */
    static Map<String, Integer> infer(List<WrittenLine> lines, Map<String, Word> settings) throws CexException {
        List<WrittenStep> steps = WrittenLine.steps(lines);
        InferredBounds inferred = new InferredBounds();
        inferred.includeMinimum();
        for (WrittenStep step : steps) {
            inferred.includeGiven(step);
        }
        inferred.addSpareTag();
        inferred.includeSettings(settings);
        for (WrittenStep step : steps) {
            inferred.includeOmitted(step);
        }
        if (lines.stream().anyMatch(WrittenLine.FinishLine.class::isInstance)) {
            inferred.leaveRoomToFinish(steps);
        }
        inferred.roundUpAll();
        Map<String, Integer> sizesByKey = new HashMap<>();
        inferred.sizes.forEach((size, value) -> sizesByKey.put(size.key(), value));
        return sizesByKey;
    }

    private void includeMinimum() {
        raiseTo(MachineSize.MMS, 1);
        raiseTo(MachineSize.VAS, 1);
        raiseTo(MachineSize.PAGES, 1);
        raiseTo(MachineSize.SLOTS, 1);
        raiseTo(MachineSize.GRANULES, 1);
        raiseTo(MachineSize.TAGS, 2);
        raiseTo(MachineSize.DATA, 2);
    }

    /**
     * Adds one more tag value, which no step uses. At boot, every frame is filled with the highest tag value. If a step
     * stored that same value, nobody could tell the stored tag from a tag that is left over from boot.
     */
    private void addSpareTag() {
        raiseTo(MachineSize.TAGS, Math.min(sizes.getOrDefault(MachineSize.TAGS, 2) + 1, LARGEST.tags()));
    }

    /**
     * Copies three sizes from the file's {@code bounds} line, because other sizes depend on them: {@code cont} (the
     * PTEs in a contpte block), {@code order} (the largest folio order) and {@code devices} (the swap devices).
     */
    private void includeSettings(Map<String, Word> settings) throws CexException {
        includeSetting(settings, MachineSize.CONT, MAX_CONT);
        boolean stepsUseLargeFolios = sizes.containsKey(MachineSize.ORDER);
        if (stepsUseLargeFolios) {
            // Make the folios at least as large as a contpte block. For a block of 16 PTEs, that is order 4.
            int blockOrder = Integer.numberOfTrailingZeros(sizes.getOrDefault(MachineSize.CONT, 1));
            raiseTo(MachineSize.ORDER, Math.min(blockOrder, Bounds.MAX_ORDER));
        }
        includeSetting(settings, MachineSize.ORDER, Bounds.MAX_ORDER);
        includeSetting(settings, MachineSize.DEVICES, MAX_DEVICES);
    }

    /**
     * Rounds the sizes up to whole folios and contpte blocks, with an equal number of slots on each swap device.
     */
    private void roundUpAll() {
        // Both a folio and a contpte block must fit a whole number of times.
        int alignment = Math.max(folioPages(), sizes.getOrDefault(MachineSize.CONT, 1));
        int devices = sizes.getOrDefault(MachineSize.DEVICES, 1);
        // With a unit of 1, this only caps the number of processes.
        roundUp(MachineSize.MMS, /* unit= */ 1, LARGEST.mms());
        roundUp(MachineSize.VAS, alignment, LARGEST.vas());
        roundUp(MachineSize.PAGES, alignment, LARGEST.pages());
        roundUp(MachineSize.SLOTS, devices * folioPages(), LARGEST.slots());
        // Remove the entry if its value is 1. One device is the default, which a bounds line omits.
        sizes.remove(MachineSize.DEVICES, 1);
    }

    /** If the file gives this size, uses the file's value, which must be from 1 to {@code max}. */
    private void includeSetting(Map<String, Word> settings, MachineSize size, int max) throws CexException {
        Word given = settings.get(size.key());
        if (given != null) {
            sizes.put(size, given.parseNumber(1, max));
        }
    }

    /** Makes room for each id, value and range that a step names. */
    private void includeGiven(WrittenStep step) throws CexException {
        if (LARGE_FOLIO_PATHS.contains(step.kind().path())) {
            raiseTo(MachineSize.ORDER, 1);
        }
        if (step.kind().type() == TagRange.class) {
            // TagRange tags a named part of a page. With too few granules (tags per page), some parts would be the
            // same.
            raiseTo(MachineSize.GRANULES, 4);
        }
        int length = rangeLength(step);
        for (OpKind.Arg arg : step.kind().args()) {
            int value = givenNumber(step, arg);
            MachineSize size = MachineSize.limiting(arg);
            if (arg.name().equals("objects")) {
                // objects=3 divides a page into 3 heap objects, each with its own tag. So the page needs 3 granules.
                raiseTo(MachineSize.GRANULES, value);
            } else if (size == MachineSize.VAS || size == MachineSize.OFFSETS) {
                // The value is the start of a range, and the whole range must fit.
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

    /** Adds room for what a step omits: it may need a new page, slot, child process or destination range. */
    private void includeOmitted(WrittenStep step) throws CexException {
        for (OpKind.Arg arg : step.kind().args()) {
            MachineSize size = MachineSize.limiting(arg);
            if (size == null || step.arguments().containsKey(arg.name())) {
                continue;
            }
            if (arg.type() == Pfn.class || arg.type() == SlotId.class) {
                // The step may allocate frames or slots for a whole folio.
                increase(size, folioPages());
            } else if (arg.name().equals("child") || arg.name().equals("to")) {
                // "child" is the new process of a fork. A fork has no range, so rangeLength is 1: one more process.
                // "to" is the destination of an mremap, which needs as many more addresses as its range has.
                increase(size, rangeLength(step));
            }
        }
    }

    /**
     * Adds frames for a {@code finish} line. To finish a call, the kernel may swap in or copy each page that is mapped.
     */
    private void leaveRoomToFinish(List<WrittenStep> steps) {
        int addresses = sizes.getOrDefault(MachineSize.MMS, 1) * sizes.getOrDefault(MachineSize.VAS, 1);
        // The estimate is one folio for each step, but no more than one frame for each address.
        increase(MachineSize.PAGES, Math.min(addresses, steps.size() * folioPages()));
    }

    /**
     * The number of pages in the step's range, or 1 if it has no range. For mremap, which has an old length
     * ({@code len}) and a new length ({@code size}), the larger counts.
     */
    private static int rangeLength(WrittenStep step) throws CexException {
        int length = 1;
        for (OpKind.Arg arg : step.kind().args()) {
            if (arg.name().equals("len") || arg.name().equals("size")) {
                length = Math.max(length, givenNumber(step, arg));
            }
        }
        return length;
    }

    /**
     * The number that the step gives for an argument, such as 3 for {@code len=3} or {@code va=v3}. Returns 0 if the
     * argument is omitted, or is neither a number nor an id.
     */
    private static int givenNumber(WrittenStep step, OpKind.Arg arg) throws CexException {
        Word given = step.arguments().get(arg.name());
        if (given == null) {
            return 0;
        }
        // The parser checks a value against bounds. The real bounds are not known yet, so use the largest.
        Bounds limits = arg.type() == SwapDeviceId.class ? WITH_ALL_DEVICES : LARGEST;
        Object value = new ArgumentValues(arg, limits).readHandWritten(given);
        if (value instanceof Id id) {
            return id.index();
        }
        return value instanceof Integer number ? number : 0;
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

    /** Rounds a size up to a multiple of the unit, but not beyond the maximum. */
    private void roundUp(MachineSize size, int unit, int max) {
        int units = (sizes.getOrDefault(size, 1) + unit - 1) / unit;
        sizes.put(size, Math.min(units, max / unit) * unit);
    }
}
