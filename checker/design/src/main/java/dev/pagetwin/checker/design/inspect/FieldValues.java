package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.lang.reflect.Field;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Counts the values of each field of a design, to tell which one multiplies the states. Thread-safe. */
public final class FieldValues {
    /** A field that repeats no value in this many equal rounds is taken to have no end. A byte repeats one. */
    private static final int ROUNDS = 1_100;

    private static final int MAX_COUNTED = 100_000;

    private final Map<Field, Set<Long>> hashes = new LinkedHashMap<>();

    FieldValues(List<Field> fields) {
        fields.forEach(field -> hashes.put(field, ConcurrentHashMap.newKeySet()));
    }

    void add(Object design) {
        hashes.forEach((field, seen) -> {
            if (seen.size() < MAX_COUNTED) {
                seen.add(ObjectHash.ofContents(ReflectedClasses.read(field, design), design)
                        .value());
            }
        });
    }

    @Nullable
    String mostVaried() {
        return hashes.keySet().stream()
                .filter(field -> count(field) > 1)
                .max(Comparator.comparingInt(this::count))
                .map(Field::getName)
                .orElse(null);
    }

    private int count(Field field) {
        return hashes.getOrDefault(field, Set.of()).size();
    }

    /**
     * Swaps a page out and in and frees it, again and again. Names a field that has a new value each time, or returns
     * null. A design that fails has none, since a search stops at the failure.
     */
    public static @Nullable String findEndless(Design design) {
        Bounds bounds = DesignPresets.withProfileOfDesign(Presets.get("swap+zap"), design)
                .bounds();
        Kernel kernel = design.boot(bounds);
        DesignHooks instance = ((InspectedDesign) kernel.designState()).design();
        FieldValues values = new FieldValues(DesignSnapshots.copiedFields(instance));
        LiveRun run = new LiveRun(new Twin(bounds, kernel, Compare.REFINEMENT, RunObserver.NONE));
        for (int round = 1; round <= ROUNDS; round++) {
            try {
                swapOnePage(run);
            } catch (Unsupported _) {
                // The search meets it too. Here it would only skip the search.
                return null;
            }
            if (run.hasFailed()) {
                // This throws if the failure does not repeat, since the search would then miss it.
                run.replayFailure(design);
                return null;
            }
            values.add(instance);
            if (values.hashes.keySet().stream().mapToInt(values::count).max().orElse(0) < round) {
                return null;
            }
        }
        return values.mostVaried();
    }

    private static void swapOnePage(LiveRun run) {
        KernelGoals goals = new KernelGoals(run.machine().bounds(), run::allows);
        MmId mm = run.machine().mms().keys().iterator().next();
        Va va = Va.of(0);
        run.take(new Mmap(mm, va, /* len= */ 1, Prot.RW, /* mte= */ true));
        run.takeStepsOf(goals.access(mm, va, /* write= */ true));
        run.take(new Stg(mm, va, /* granule= */ 0, /* tag= */ 1));
        if (run.machine().mm(mm).ptes().get(va) instanceof Pte.Present pte) {
            run.takeStepsOf(goals.swapOut(pte.page()));
        }
        Cleanup.appendTo(run);
    }
}
