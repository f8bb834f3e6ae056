package dev.pagetwin.checker.linux.search.translate;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.litmus.plan.KnownOperations;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.large.Split;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Turns a counterexample into a program that causes its steps on a real kernel and then reads all data and tags. Each
 * {@link Action} becomes calls of a {@link Script}, through {@link DirectCalls} or else {@link Triggers}.
 */
public final class Translator {
    /** The order of the smallest large folio that Linux has for anonymous memory. */
    private static final int MIN_ORDER = 2;

    /**
     * A reclaim asks for as many pages as the address range has. The kernel may take other pages first, so a small
     * request might never reach those under test.
     */
    private static final int MIN_PAGES = 64;

    private Translator() {}

    /** @throws Untranslatable if user space cannot cause a step, or the kernel lacks a feature */
    public static Program translate(Counterexample cex, Capabilities kernel) throws Untranslatable {
        return script(cex, kernel).program();
    }

    /** @throws Untranslatable if there is no such program */
    public static List<String> caveats(Counterexample cex, Capabilities kernel) throws Untranslatable {
        return List.copyOf(script(cex, kernel).caveats);
    }

    static Script script(Counterexample cex, Capabilities kernel) throws Untranslatable {
        return script(cex.bounds(), cex.ops(), kernel);
    }

    static Script script(Bounds bounds, List<Op> ops, Capabilities kernel) throws Untranslatable {
        List<Action> actions = Action.group(bounds, ops, KnownOperations.LISTED);
        int scale = 1 << Math.max(0, log2OfScale(bounds, ops, kernel));
        Script script = new Script(setup(bounds, scale, kernel), scale);
        for (Action action : actions) {
            addCalls(script, action, kernel);
        }
        script.addFinalReads(kernel.has(Feature.MEMCG));
        if (bounds.devices() > 1) {
            script.caveats.add("one swap device instead of " + bounds.devices());
        }
        if (!bounds.regions().isEmpty()) {
            script.caveats.add("no tag storage reuse");
        }
        require(kernel.missingFeatureFor(script.program()), kernel);
        return script;
    }

    static void addCalls(Script script, Action action, Capabilities kernel) throws Untranslatable {
        boolean addedDirectCall = new DirectCalls(script, action.before().bounds()).add(action.firstStep());
        if (!addedDirectCall) {
            new Triggers(script, kernel, action).provoke();
        }
    }

    private static Call setup(Bounds bounds, int scale, Capabilities kernel) throws Untranslatable {
        // The range must be large enough for the model's address space (vas) and for its file (offsets).
        int pages = Math.max(bounds.vas(), bounds.offsets()) * scale;
        if (pages > Arg.PAGES.max()) {
            throw new Untranslatable("it needs " + pages + " pages; pagetwin's limit is " + Arg.PAGES.max());
        }
        boolean asynchronous = bounds.profile().device() != Profile.Device.SYNC;
        return Call.of(CallType.SETUP)
                .with(Arg.PAGES, Math.max(MIN_PAGES, pages))
                .with(Arg.READAHEAD, "none")
                .with(Arg.SWAP, asynchronous ? "loop" : kernel.anySwapDevice());
    }

    /**
     * Scales the model's PMD, or else its contpte block, or else its smallest large folio to the real one. Without
     * mTHP, every real large folio has PMD size.
     */
    private static int log2OfScale(Bounds bounds, List<Op> ops, Capabilities kernel) throws Untranslatable {
        int smallestOrder = ops.stream()
                .mapToInt(Translator::createdOrder)
                .filter(order -> order > 0)
                .min()
                .orElse(0);
        boolean usesPmd = ops.stream().anyMatch(op -> op instanceof Pmd.Fault || op instanceof Collapse);
        if (usesPmd) {
            return log2OfPmdScale(bounds, kernel);
        }
        if (smallestOrder == 0) {
            return 0;
        }
        int pagesPerContpteBlock = bounds.cont();
        if (pagesPerContpteBlock > 1) {
            return kernel.contOrder() - Integer.numberOfTrailingZeros(pagesPerContpteBlock);
        }
        return kernel.has(Feature.MTHP) ? MIN_ORDER - smallestOrder : log2OfPmdScale(bounds, kernel);
    }

    private static int log2OfPmdScale(Bounds bounds, Capabilities kernel) throws Untranslatable {
        require(Feature.THP, kernel);
        int modelPmdOrder = bounds.order();
        return kernel.pmdOrder() - modelPmdOrder;
    }

    /** Returns 0 unless the step is a large fault or a split. */
    private static int createdOrder(Op op) {
        return switch (op) {
            case Large.Fault fault -> fault.order();
            case Split split -> split.into();
            default -> 0;
        };
    }

    /** Null means that no feature is needed. */
    private static void require(@Nullable Feature feature, Capabilities kernel) throws Untranslatable {
        if (feature != null && !kernel.has(feature)) {
            throw new Untranslatable(
                    "it needs " + feature.name() + ": " + kernel.missing().get(feature));
        }
    }
}
