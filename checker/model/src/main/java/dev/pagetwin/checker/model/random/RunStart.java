package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.design.DesignPresets;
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

/** A preset, and the steps with which the runs of a {@link RunSchedule} begin in it. Thread-safe. */
final class RunStart {
    final Preset preset;

    /** The first steps; none for a run that is random from boot. */
    final List<Op> ops;

    final boolean swapsOut;

    /** The variations of the preset, such as other page sizes, among which each run chooses one. */
    final List<Preset> variants;

    /** The generator of each variant, by its index. Created on first use. */
    private final Map<Integer, Generator> generators = new ConcurrentHashMap<>();

    RunStart(Preset preset, List<Op> ops, List<Preset> variants) {
        this.preset = preset;
        this.ops = ops;
        this.swapsOut = preset.swapsOut();
        this.variants = new ArrayList<>(variants);
        if (!ops.isEmpty() && !ModelSize.isLarge(preset.bounds())) {
            // Given steps may also be continued with every operation, on a slightly larger machine.
            this.variants.add(DesignPresets.widened(variants.get(0)));
        }
    }

    /**
     * One start for each seeded bug that applies to the design. Those whose preset suits the design without changes
     * come first, because a failure reads best there.
     */
    static List<RunStart> ofSeededBugs(
            Design design, List<SeededBugRun> bugRuns, Function<Preset, List<Preset>> variants) {
        List<RunStart> unchanged = new ArrayList<>();
        List<RunStart> adapted = new ArrayList<>();
        for (SeededBugRun bugRun : bugRuns) {
            if (design.skipReason(bugRun.preset().bounds()) != null) {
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
