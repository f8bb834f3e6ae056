package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** A machine, and perhaps prepared steps, from which many random runs start. Thread-safe. */
final class RunStart {
    final Preset preset;

    /** The first steps; none for a run that is random from boot. */
    final List<Op> ops;

    final boolean swapsOut;

    final List<Preset> variants;

    private final Map<Integer, Generator> generators = new ConcurrentHashMap<>();

    RunStart(Preset preset, List<Op> ops, List<Preset> variants) {
        this.preset = preset;
        this.ops = ops;
        this.swapsOut = preset.swapsOut();
        this.variants = new ArrayList<>(variants);
        if (!ops.isEmpty() && !ModelSize.isLarge(preset.bounds())) {
            // Add a variant whose machine is slightly larger, and in which any operation may follow the first steps.
            this.variants.add(PresetVariants.widened(variants.get(0)));
        }
    }

    /** The starts whose preset needs no adapting come first, because their failures are the easiest to understand. */
    static List<RunStart> ofSeededBugs(
            Design design, List<SeededBugRun> bugRuns, Function<Preset, List<Preset>> variants) {
        List<RunStart> unchanged = new ArrayList<>();
        List<RunStart> adapted = new ArrayList<>();
        for (SeededBugRun bugRun : bugRuns) {
            boolean isUnsupported = design.skipReason(bugRun.preset().bounds()) != null;
            if (isUnsupported) {
                continue;
            }
            Preset fitted = DesignPresets.withProfileOfDesign(bugRun.preset(), design);
            RunStart start = new RunStart(fitted, bugRun.ops(), variants.apply(bugRun.preset()));
            if (fitted.equals(bugRun.preset())) {
                unchanged.add(start);
            } else {
                adapted.add(start);
            }
        }
        List<RunStart> starts = new ArrayList<>(unchanged);
        starts.addAll(adapted);
        return List.copyOf(starts);
    }

    Generator generator(int variant) {
        return generators.computeIfAbsent(variant, index -> new Generator(variants.get(index)));
    }
}
