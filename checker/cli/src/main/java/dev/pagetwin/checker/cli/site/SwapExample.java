package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import dev.pagetwin.checker.model.report.diagram.DiagramState;
import dev.pagetwin.checker.model.report.diagram.Projection;
import dev.pagetwin.checker.model.report.html.PassingRun;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Op.Alloc;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;

/** The site's worked example: one tagged page through swap-out, fork, swap-in and the release of its slot. */
final class SwapExample {
    private static final MmId A = MmId.of(0);
    private static final MmId B = MmId.of(1);
    private static final Va VA = Va.of(0);
    private static final Pfn PAGE = Pfn.of(0);

    /** In these steps, {@code Alloc.OK} lets an allocation in the kernel succeed. */
    private static final List<Op> STEPS = List.of(
            // Process A maps a page, and stores tag 1 with the instruction STG.
            new Mmap(A, VA, /* len= */ 1, Prot.RW, /* mte= */ true),
            new Fault(A, VA, /* write= */ true, PAGE),
            new Stg(A, VA, /* granule= */ 0, /* tag= */ 1),
            // Reclaim swaps the page out.
            new Reclaim.AddToSwap(PAGE, SlotId.of(0)),
            new Reclaim.Unmap(A, VA, /* dup= */ Alloc.OK, /* tagalloc= */ Alloc.OK),
            new Reclaim.Writeback(PAGE, /* tagalloc= */ Alloc.OK),
            new Reclaim.Drop(PAGE, /* busy= */ false),
            // A forks B, which gets a copy of the swap entry.
            new Fork(A, B),
            new Fork.CopyPte(A, /* dup= */ Alloc.OK),
            // A swaps the page in through the swap cache, and reads the tag with the instruction LDG.
            new SwapIn.Lookup(A, VA),
            new SwapIn.Read(A, PAGE, /* bypass= */ false),
            new SwapIn.Map(A),
            new Ldg(A, VA, /* granule= */ 0),
            // B exits, which zaps the last swap entry. The slot can then be freed.
            new Exit(B),
            new Zap(B),
            new FreeSwap(PAGE));

    private SwapExample() {}

    static PassingRun run() {
        return PassingRun.of(Presets.get("swap+fork"), STEPS);
    }

    /** The first row shows all states, and a later row only those that change. */
    static SpecTable table() {
        PassingRun run = run();
        SpecTable table = new SpecTable("step", "operation", "A's PTE", "B's PTE", "page", "swap slot", "tag store");
        for (int step = 1; step <= STEPS.size(); step++) {
            Counterexample.Step taken = run.steps().get(step - 1);
            String result = taken.result().equals(Result.OK)
                    ? ""
                    : " = " + taken.result().text();
            List<String> row = new ArrayList<>(
                    List.of(String.valueOf(step), Ops.kindOf(taken.op()).name() + result));
            List<DiagramState> before = columns(Projection.of(run.recording(), step - 1));
            List<DiagramState> after = columns(Projection.of(run.recording(), step));
            for (int i = 0; i < after.size(); i++) {
                boolean isShown = step == 1 || before.get(i) != after.get(i);
                row.add(isShown ? after.get(i).label() : "");
            }
            table.rows().add(row);
        }
        return table;
    }

    private static List<DiagramState> columns(Projection projection) {
        List<DiagramState> states = new ArrayList<>(projection.statesIn(Diagram.PTE));
        for (Diagram diagram : List.of(Diagram.PAGE, Diagram.SLOT, Diagram.SAVED_TAGS)) {
            states.add(projection.statesIn(diagram).get(0));
        }
        return states;
    }
}
