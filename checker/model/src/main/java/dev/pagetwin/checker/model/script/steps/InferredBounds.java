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
 * <p>{@link #infer} raises the sizes in stages: for the arguments that steps give, for the file's own settings, for the
 * arguments that steps omit, and for a {@code finish} line, which finishes the calls in progress. Then it rounds the
 * sizes up to whole folios.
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

    /** The groups of operations (paths) that need large folios. */
    private static final Set<String> LARGE_PATHS = Set.of("large", "large-swap-in", "pmd", "collapse", "split");

    private final Map<MachineSize, Integer> sizes = new EnumMap<>(MachineSize.class);

    private InferredBounds() {}

    /**
     * Infers the sizes, by their names on a bounds line. An optional size is left out if it has its default.
     *
     * @param settings the sizes that the file gives itself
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
     * Adds a tag value that no step uses. At boot, all frames hold the highest tag. If a step stored that same tag, a
     * stale tag could not be told from a stored tag.
     */
    private void addSpareTag() {
        raiseTo(MachineSize.TAGS, Math.min(sizes.getOrDefault(MachineSize.TAGS, 2) + 1, LARGEST.tags()));
    }

    /**
     * Copies the file's settings for {@code cont}, {@code order} and {@code devices}, because other sizes depend on
     * them.
     */
    private void includeSettings(Map<String, Word> settings) throws CexException {
        includeSetting(settings, MachineSize.CONT, MAX_CONT);
        if (sizes.containsKey(MachineSize.ORDER)) {
            // The steps use large folios. Make these folios at least as large as a contpte block.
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

    private void includeSetting(Map<String, Word> settings, MachineSize size, int max) throws CexException {
        Word given = settings.get(size.key());
        if (given != null) {
            // Parse the word as a number from 1 to max.
            sizes.put(size, given.parseNumber(1, max));
        }
    }

    /** Makes room for each id, value and range that a step names. */
    private void includeGiven(WrittenStep step) throws CexException {
        if (LARGE_PATHS.contains(step.kind().path())) {
            raiseTo(MachineSize.ORDER, 1);
        }
        if (step.kind().type() == TagRange.class) {
            // This operation tags one of several named parts of a page. The parts differ only with enough granules.
            raiseTo(MachineSize.GRANULES, 4);
        }
        int length = rangeLength(step);
        for (OpKind.Arg arg : step.kind().args()) {
            int value = givenNumber(step, arg);
            MachineSize size = MachineSize.limiting(arg);
            if (arg.name().equals("objects")) {
                // This argument divides a page into objects, each with its own tag. So each needs a granule.
                raiseTo(MachineSize.GRANULES, value);
            } else if (size == MachineSize.VAS || size == MachineSize.OFFSETS) {
                // The value is the start of a range, and the whole range must fit.
                raiseTo(size, value + length);
            } else if (size == MachineSize.ORDER) {
                // An operation with an order works on large folios, which have at least order 1.
                raiseTo(size, Math.max(1, value));
            } else if (size != null) {
                // Ids and values count from 0.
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
                // A fork needs one more process, since its length is 1. An mremap needs addresses for its whole range.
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
