package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.MmId;
import java.util.Map;
import java.util.Set;

/**
 * Says who takes a step of the model: a process, or a part of the kernel such as reclaim. The browser's menu of next
 * steps ({@link NextSteps}) has a heading for each such <em>actor</em>.
 */
final class StepActors {
    static final String RECLAIM = "Reclaim";
    static final String SWAP = "swapoff and the swap cache";
    static final String MIGRATION = "Migration and split";

    /**
     * The steps of each actor that is not a process. A name such as "reclaim" also covers all steps "reclaim.*". A step
     * that is not listed belongs to the process that is its first argument.
     */
    private static final Map<String, Set<String>> ACTORS = Map.of(
            RECLAIM,
            Set.of("reclaim", "pageout", "lazy-free.discard", "batch.discard", "age.reference"),
            SWAP,
            Set.of("swapon", "swapoff", "unuse", "shmem.unuse", "readahead", "free-swap", "flush-slot"),
            MIGRATION,
            Set.of(
                    "migrate",
                    "migrate-alloc",
                    "split",
                    "soft-offline",
                    "pmd.split",
                    "pmd.unmap",
                    "pmd.remap",
                    "zero-page.remap"),
            "ksmd and khugepaged",
            Set.of("ksm", "collapse"),
            "A device or a tracer",
            Set.of("dma", "smmu", "ptrace"),
            "The shmem file",
            Set.of("punch", "shmem.add"));

    private StepActors() {}

    /**
     * The actor of a step, which is the heading of its group in the menu.
     *
     * @throws IllegalStateException if {@link #ACTORS} does not list the step, and its first argument is not a process
     */
    static String ofStep(Op op) {
        OpKind kind = Ops.kindOf(op);
        for (Map.Entry<String, Set<String>> actor : ACTORS.entrySet()) {
            // kind.codePath() is the step's name up to the dot, such as "reclaim" for "reclaim.unmap".
            if (actor.getValue().contains(kind.name()) || actor.getValue().contains(kind.codePath())) {
                return actor.getKey();
            }
        }
        if (kind.args().get(0).of(op) instanceof MmId mm) {
            return ofProcess(mm);
        }
        throw new IllegalStateException(kind + " has no actor");
    }

    static String ofProcess(MmId mm) {
        return "Process " + mm;
    }
}
