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

/**
 * A starting point for the runs of a random search: a machine, and perhaps prepared steps, which a run replays or
 * combines with random ones. Many runs of a {@link RunSchedule} share one start. Thread-safe.
 */
final class RunStart {
    /** The size of the machine, and the operations that a run may use. */
    final Preset preset;

    /** The first steps; none for a run that is random from boot. */
    final List<Op> ops;

    /** Whether the preset lets pages be swapped out. */
    final boolean swapsOut;

    /** The variants of the preset, such as with other page sizes. Each run chooses one. */
    final List<Preset> variants;

    /** The generator of random steps for each variant, by the variant's index. Created on first use. */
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

    /**
     * Makes a start from the steps that expose each seeded (known) bug. A bug is left out if the design
     * (the implementation under test) does not support its machine.
     *
     * <p>A design may have its own settings for when tags are saved and zeroed, and a bug's preset is then adapted to
     * them. The starts with an unchanged preset come first, because their failures are the easiest to understand.
     */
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
