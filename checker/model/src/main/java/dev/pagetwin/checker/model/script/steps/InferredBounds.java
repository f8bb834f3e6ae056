package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.ArgumentValues;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Chooses the size of the model machine for a {@link StepFile} (a file of hand-written steps) that does not name a
 * predefined machine. The machine must hold everything that the steps name or allocate. For example, a step with
 * {@code mm=B va=v3} needs two processes and four virtual pages.
 *
 * <p>The sizes are kept in a map under the names that they have on a file's {@code bounds} line:
 *
 * <ul>
 *   <li>{@code mms}, {@code vas}, {@code pages}, {@code slots} and {@code devices} count the processes, the virtual
 *       pages of each process, the frames, the swap slots and the swap devices;
 *   <li>{@code granules} counts the tags in a page, and {@code offsets} the pages of the shmem file;
 *   <li>{@code tags} and {@code data} count the distinct values of a tag and of a page's data;
 *   <li>{@code order} is the largest folio order, and {@code cont} the number of PTEs in a contpte block.
 * </ul>
 *
 * <p>{@link #of} raises the sizes in stages: for the arguments that steps give, for the file's own settings, for the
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

    /** What {@link #sizeNameOf} returns for an argument that no size limits. */
    private static final String NO_SIZE = "";

    private final Map<String, Integer> sizes = new HashMap<>();

    private InferredBounds() {}

    /**
     * Infers the sizes, by their names on a bounds line. An optional size is left out if it has its default.
     *
     * @param settings the sizes that the file gives itself
     */
    static Map<String, Integer> of(List<WrittenLine> lines, Map<String, Word> settings) throws CexException {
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
        return inferred.sizes;
    }

    private void includeMinimum() {
        for (String name : List.of("mms", "vas", "pages", "slots", "granules")) {
            raiseTo(name, 1);
        }
        raiseTo("tags", 2);
        raiseTo("data", 2);
    }

    /**
     * Adds a tag value that no step uses. At boot, all frames hold the highest tag. If a step stored that same tag, a
     * stale tag could not be told from a stored tag.
     */
    private void addSpareTag() {
        raiseTo("tags", Math.min(sizes.getOrDefault("tags", 2) + 1, LARGEST.tags()));
    }

    /**
     * Copies the file's settings for {@code cont}, {@code order} and {@code devices}, because other sizes depend on
     * them.
     */
    private void includeSettings(Map<String, Word> settings) throws CexException {
        includeSetting(settings, "cont", MAX_CONT);
        if (sizes.containsKey("order")) {
            // The steps use large folios. Make these folios at least as large as a contpte block.
            int blockOrder = Integer.numberOfTrailingZeros(sizes.getOrDefault("cont", 1));
            raiseTo("order", Math.min(blockOrder, Bounds.MAX_ORDER));
        }
        includeSetting(settings, "order", Bounds.MAX_ORDER);
        includeSetting(settings, "devices", MAX_DEVICES);
    }

    /**
     * Rounds the sizes up to whole folios and contpte blocks, with an equal number of slots on each swap device.
     */
    private void roundUpAll() {
        // Both a folio and a contpte block must fit a whole number of times.
        int alignment = Math.max(folioPages(), sizes.getOrDefault("cont", 1));
        int devices = sizes.getOrDefault("devices", 1);
        // With a unit of 1, this only caps the number of processes.
        roundUp("mms", /* unit= */ 1, LARGEST.mms());
        roundUp("vas", alignment, LARGEST.vas());
        roundUp("pages", alignment, LARGEST.pages());
        roundUp("slots", devices * folioPages(), LARGEST.slots());
        // Remove the entry if its value is 1. One device is the default, which a bounds line omits.
        sizes.remove("devices", 1);
    }

    private void includeSetting(Map<String, Word> settings, String name, int max) throws CexException {
        Word given = settings.get(name);
        if (given != null) {
            // Parse the word as a number from 1 to max.
            sizes.put(name, given.parseNumber(1, max));
        }
    }

    /** Makes room for each id, value and range that a step names. */
    private void includeGiven(WrittenStep step) throws CexException {
        if (LARGE_PATHS.contains(step.kind().path())) {
            raiseTo("order", 1);
        }
        if (step.kind().type() == TagRange.class) {
            // This operation tags one of several named parts of a page. The parts differ only with enough granules.
            raiseTo("granules", 4);
        }
        int length = rangeLength(step);
        for (OpKind.Arg arg : step.kind().args()) {
            int value = givenNumber(step, arg);
            String size = sizeNameOf(arg);
            switch (size) {
                case NO_SIZE -> {}
                // This argument divides a page into objects, each with its own tag. So each needs a granule.
                case "objects" -> raiseTo("granules", value);
                // The value is the start of a range, and the whole range must fit.
                case "vas", "offsets" -> raiseTo(size, value + length);
                // An operation with an order works on large folios, which have at least order 1.
                case "order" -> raiseTo(size, Math.max(1, value));
                // Ids and values count from 0.
                default -> raiseTo(size, value + 1);
            }
        }
    }

    /** Adds room for what a step omits: it may need a new page, slot, child process or destination range. */
    private void includeOmitted(WrittenStep step) throws CexException {
        for (OpKind.Arg arg : step.kind().args()) {
            if (step.arguments().containsKey(arg.name())) {
                continue;
            }
            if (arg.type() == Pfn.class || arg.type() == SlotId.class) {
                // The step may allocate frames or slots for a whole folio.
                increase(sizeNameOf(arg), folioPages());
            } else if (arg.name().equals("child") || arg.name().equals("to")) {
                // A fork needs one more process, since its length is 1. An mremap needs addresses for its whole range.
                increase(sizeNameOf(arg), rangeLength(step));
            }
        }
    }

    /**
     * Adds frames for a {@code finish} line. To finish a call, the kernel may swap in or copy each page that is mapped.
     */
    private void leaveRoomToFinish(List<WrittenStep> steps) {
        int addresses = sizes.getOrDefault("mms", 1) * sizes.getOrDefault("vas", 1);
        // The estimate is one folio for each step, but no more than one frame for each address.
        increase("pages", Math.min(addresses, steps.size() * folioPages()));
    }

    /** The name of the size that limits an argument, or {@link #NO_SIZE}. */
    private static String sizeNameOf(OpKind.Arg arg) {
        return switch (arg.name()) {
            case "mm", "child" -> "mms";
            case "off" -> "offsets";
            case "slot" -> "slots";
            case "device" -> "devices";
            case "granule" -> "granules";
            case "tag" -> "tags";
            case "data", "order", "objects" -> arg.name();
            default -> {
                if (arg.type() == Pfn.class) {
                    yield "pages";
                }
                yield arg.type() == Va.class ? "vas" : NO_SIZE;
            }
        };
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
        return 1 << sizes.getOrDefault("order", 0);
    }

    private void increase(String name, int amount) {
        sizes.merge(name, amount, Integer::sum);
    }

    private void raiseTo(String name, int size) {
        sizes.merge(name, size, Math::max);
    }

    /** Rounds a size up to a multiple of the unit, but not beyond the maximum. */
    private void roundUp(String name, int unit, int max) {
        int units = (sizes.getOrDefault(name, 1) + unit - 1) / unit;
        sizes.put(name, Math.min(units, max / unit) * unit);
    }
}
