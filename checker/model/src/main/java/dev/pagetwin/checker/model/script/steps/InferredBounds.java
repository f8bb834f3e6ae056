package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Choices;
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
 * Chooses the size of the model machine for a {@link StepFile} that names no preset. The machine must hold everything
 * that the steps name or allocate. For example, a step with {@code mm=B va=v3} needs two processes and four virtual
 * pages.
 *
 * <p>The sizes are kept in a map under their names on a {@code bounds} line, such as {@code mms}, {@code vas},
 * {@code pages} and {@code slots}. {@link #of} raises them in stages: for the arguments that steps give, for the file's
 * own settings, for the arguments that steps omit, and for {@code finish}. Then it rounds them up to whole folios.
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
        int block = Math.max(folioPages(), sizes.getOrDefault("cont", 1));
        int devices = sizes.getOrDefault("devices", 1);
        roundUp("mms", 1, LARGEST.mms());
        roundUp("vas", block, LARGEST.vas());
        roundUp("pages", block, LARGEST.pages());
        roundUp("slots", devices * folioPages(), LARGEST.slots());
        // One device is the default, which a bounds line omits.
        sizes.remove("devices", 1);
    }

    private void includeSetting(Map<String, Word> settings, String name, int max) throws CexException {
        Word given = settings.get(name);
        if (given != null) {
            sizes.put(name, given.number(1, max));
        }
    }

    /** Makes room for each id, value and range that a step names. */
    private void includeGiven(WrittenStep step) throws CexException {
        if (LARGE_PATHS.contains(step.kind().path())) {
            raiseTo("order", 1);
        }
        if (step.kind().type() == TagRange.class) {
            // With fewer granules, some of the parts of a page that this operation can tag would be the same.
            raiseTo("granules", 4);
        }
        int length = length(step);
        for (OpKind.Arg arg : step.kind().args()) {
            int value = givenNumber(step, arg);
            String size = sizeNameOf(arg);
            switch (size) {
                // No size limits this argument.
                case "" -> {}
                // Each object of a tagged heap takes at least one granule.
                case "objects" -> raiseTo("granules", value);
                // The whole range must fit.
                case "vas", "offsets" -> raiseTo(size, value + length);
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
                increase(sizeNameOf(arg), folioPages());
            } else if (arg.name().equals("child") || arg.name().equals("to")) {
                increase(sizeNameOf(arg), length(step));
            }
        }
    }

    /**
     * Adds frames for a {@code finish} line. To finish a call, the kernel may swap in or copy each page that is mapped.
     */
    private void leaveRoomToFinish(List<WrittenStep> steps) {
        int addresses = sizes.getOrDefault("mms", 1) * sizes.getOrDefault("vas", 1);
        increase("pages", Math.min(addresses, steps.size() * folioPages()));
    }

    /** The name of the size that limits an argument; empty if none does. */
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
                yield arg.type() == Va.class ? "vas" : "";
            }
        };
    }

    /** The number of pages in the step's range. */
    private static int length(WrittenStep step) throws CexException {
        int length = 1;
        for (OpKind.Arg arg : step.kind().args()) {
            if (arg.name().equals("len") || arg.name().equals("size")) {
                length = Math.max(length, givenNumber(step, arg));
            }
        }
        return length;
    }

    /** The given number, or the index of the given id; otherwise 0. */
    private static int givenNumber(WrittenStep step, OpKind.Arg arg) throws CexException {
        Word given = step.arguments().get(arg.name());
        if (given == null) {
            return 0;
        }
        Bounds limits = arg.type() == SwapDeviceId.class ? WITH_ALL_DEVICES : LARGEST;
        Object value = new Choices(arg, limits).readHandWritten(given);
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
