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
 * Turns a counterexample that consists of steps of the specification into a program of system calls that causes those
 * steps on a real kernel.
 *
 * <ol>
 *   <li>The steps are grouped into {@link Action}s. An action is one system call, page fault or pass of reclaim.
 *   <li>A scale is chosen: how many real pages stand for one page of the <em>model</em>, the specification's small
 *       machine. If a PMD has 2 pages in the model and 512 on the real kernel, the scale may be 256.
 *   <li>The calls of each action are appended to a {@link Script}, the program that is being built. {@link DirectCalls}
 *       does that if a call requests the action directly. Otherwise {@link Triggers} provokes the action.
 *   <li>The script ends with calls that read all data and tags.
 * </ol>
 */
public final class Translator {
    /** The order of the smallest large folio that Linux has for anonymous memory. */
    private static final int MIN_ORDER = 2;

    /**
     * The minimum size of the program's address range, in pages. A reclaim call asks the kernel for as many pages as
     * this range has. The kernel may take other pages first. So a small request might never reach the pages under test.
     */
    private static final int MIN_PAGES = 64;

    private Translator() {}

    /**
     * A program that causes the steps and then reads all data and tags.
     *
     * @throws Untranslatable if user space cannot cause a step, or the kernel lacks a feature
     */
    public static Program translate(Counterexample cex, Capabilities kernel) throws Untranslatable {
        return script(cex, kernel).program();
    }

    /**
     * Returns the ways in which the program of {@link #translate} differs from the counterexample.
     *
     * @throws Untranslatable if there is no such program
     */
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
        // Give up if the kernel lacks a feature that the program needs.
        require(kernel.missingFeatureFor(script.program()), kernel);
        return script;
    }

    static void addCalls(Script script, Action action, Capabilities kernel) throws Untranslatable {
        boolean addedDirectCall = new DirectCalls(script, action.before().bounds()).add(action.firstStep());
        if (!addedDirectCall) {
            new Triggers(script, kernel, action).provoke();
        }
    }

    /** Returns the program's settings: the size of its address range, its readahead and its swap device. */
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
     * Returns the binary logarithm of the scale. The first rule that applies decides:
     *
     * <ol>
     *   <li>If the steps use a PMD mapping, a PMD of the model becomes a real PMD.
     *   <li>If they use only small pages, the scale is 1.
     *   <li>If the model has contpte blocks, a block of the model becomes a real block.
     *   <li>If the kernel has mTHP, the smallest large folio of the steps becomes the smallest real large folio.
     *   <li>Without mTHP, every real large folio has PMD size, so the scale is as in rule 1.
     * </ol>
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

    /** Returns the binary logarithm of the scale at which a PMD of the model becomes a real PMD. */
    private static int log2OfPmdScale(Bounds bounds, Capabilities kernel) throws Untranslatable {
        require(Feature.THP, kernel);
        int modelPmdOrder = bounds.order();
        return kernel.pmdOrder() - modelPmdOrder;
    }

    /** Returns the order of the folios that a large fault or a split creates; 0 for any other step. */
    private static int createdOrder(Op op) {
        return switch (op) {
            case Large.Fault fault -> fault.order();
            case Split split -> split.into();
            default -> 0;
        };
    }

    /** Throws if the kernel lacks a feature. Null means that no feature is needed. */
    private static void require(@Nullable Feature feature, Capabilities kernel) throws Untranslatable {
        if (feature != null && !kernel.has(feature)) {
            throw new Untranslatable(
                    "it needs " + feature.name() + ": " + kernel.missing().get(feature));
        }
    }
}
