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

/** Sizes a model so that it holds everything that hand-written steps name or allocate. */
final class InferredBounds {
    private static final Bounds LARGEST = new Bounds(26, Va.MAX, Pfn.MAX, SlotId.MAX, 4096, 16, 16, Profile.DEFAULT)
            .withOffsets(1024)
            .withOrder(Bounds.MAX_ORDER);

    private static final int MAX_DEVICES = 29;

    /** The kernel paths that need large folios. */
    private static final Set<String> LARGE_PATHS = Set.of("large", "large-swap-in", "pmd", "collapse", "split");

    private final Map<String, Integer> sizes = new HashMap<>();

    private InferredBounds() {}

    /** The sizes by their names on a bounds line. They leave room for the settings, and omit optional defaults. */
    static Map<String, Integer> of(List<WrittenLine> lines, Map<String, Word> settings) throws CexException {
        List<WrittenStep> steps = WrittenLine.steps(lines);
        InferredBounds inferred = new InferredBounds();
        for (String name : List.of("mms", "vas", "pages", "slots", "granules")) {
            inferred.atLeast(name, 1);
        }
        inferred.atLeast("tags", 2);
        inferred.atLeast("data", 2);
        for (WrittenStep step : steps) {
            inferred.includeGiven(step);
        }
        // Frames boot with the highest tag. If the steps stored that too, a stale tag would pass for the stored one.
        inferred.atLeast("tags", Math.min(inferred.sizes.getOrDefault("tags", 2) + 1, LARGEST.tags()));
        inferred.includeSetting(settings, "cont", 1024);
        if (inferred.sizes.containsKey("order")) {
            // A smaller folio would fill no contpte block.
            int blockOrder = Integer.numberOfTrailingZeros(inferred.sizes.getOrDefault("cont", 1));
            inferred.atLeast("order", Math.min(blockOrder, Bounds.MAX_ORDER));
        }
        inferred.includeSetting(settings, "order", Bounds.MAX_ORDER);
        inferred.includeSetting(settings, "devices", MAX_DEVICES);
        for (WrittenStep step : steps) {
            inferred.includeOmitted(step);
        }
        if (lines.stream().anyMatch(WrittenLine.FinishLine.class::isInstance)) {
            inferred.leaveRoomToFinish(steps);
        }
        int block = Math.max(inferred.folioPages(), inferred.sizes.getOrDefault("cont", 1));
        int devices = inferred.sizes.getOrDefault("devices", 1);
        inferred.roundUp("mms", 1, LARGEST.mms());
        inferred.roundUp("vas", block, LARGEST.vas());
        inferred.roundUp("pages", block, LARGEST.pages());
        inferred.roundUp("slots", devices * inferred.folioPages(), LARGEST.slots());
        inferred.sizes.remove("devices", 1);
        return inferred.sizes;
    }

    private void includeSetting(Map<String, Word> settings, String name, int max) throws CexException {
        Word given = settings.get(name);
        if (given != null) {
            sizes.put(name, given.number(1, max));
        }
    }

    private void includeGiven(WrittenStep step) throws CexException {
        if (LARGE_PATHS.contains(step.kind().path())) {
            atLeast("order", 1);
        }
        if (step.kind().type() == TagRange.class) {
            // The fewest granules with which all spans differ.
            atLeast("granules", 4);
        }
        int length = length(step);
        for (OpKind.Arg arg : step.kind().args()) {
            int value = number(step, arg);
            String size = sizeOf(arg);
            switch (size) {
                case "" -> {}
                case "objects" -> atLeast("granules", value);
                case "vas", "offsets" -> atLeast(size, value + length);
                case "order" -> atLeast(size, Math.max(1, value));
                default -> atLeast(size, value + 1);
            }
        }
    }

    /** Any step that omits a page, a slot, a child or a destination may need a new one. */
    private void includeOmitted(WrittenStep step) throws CexException {
        for (OpKind.Arg arg : step.kind().args()) {
            if (step.arguments().containsKey(arg.name())) {
                continue;
            }
            if (arg.type() == Pfn.class || arg.type() == SlotId.class) {
                sizes.merge(sizeOf(arg), folioPages(), Integer::sum);
            } else if (arg.name().equals("child") || arg.name().equals("to")) {
                sizes.merge(sizeOf(arg), length(step), Integer::sum);
            }
        }
    }

    /** To finish a call, the kernel may swap in or copy each page that is mapped. */
    private void leaveRoomToFinish(List<WrittenStep> steps) {
        int addresses = sizes.getOrDefault("mms", 1) * sizes.getOrDefault("vas", 1);
        sizes.merge("pages", Math.min(addresses, steps.size() * folioPages()), Integer::sum);
    }

    /** The size that limits an argument; empty if none does. */
    private static String sizeOf(OpKind.Arg arg) {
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
                length = Math.max(length, number(step, arg));
            }
        }
        return length;
    }

    /** The given number, or the index of the given id; otherwise 0. */
    private static int number(WrittenStep step, OpKind.Arg arg) throws CexException {
        Word given = step.arguments().get(arg.name());
        if (given == null) {
            return 0;
        }
        Bounds limits = arg.type() == SwapDeviceId.class
                ? new Bounds(1, 1, 1, MAX_DEVICES, 1, 1, 1, Profile.DEFAULT).withDevices(MAX_DEVICES)
                : LARGEST;
        Object value = new Choices(arg, limits).readHandWritten(given);
        if (value instanceof Id id) {
            return id.index();
        }
        return value instanceof Integer number ? number : 0;
    }

    private int folioPages() {
        return 1 << sizes.getOrDefault("order", 0);
    }

    private void atLeast(String name, int size) {
        sizes.merge(name, size, Math::max);
    }

    private void roundUp(String name, int unit, int max) {
        int units = (sizes.getOrDefault(name, 1) + unit - 1) / unit;
        sizes.put(name, Math.min(units, max / unit) * unit);
    }
}
