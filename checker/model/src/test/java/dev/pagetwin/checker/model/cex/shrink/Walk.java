package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.swap.Reclaim.Putback;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Generates random operation sequences, including some operations that the specification rejects. */
final class Walk {
    private Walk() {}

    /** The first 200-step sequence from this seed on that has the wanted failure, at step 60 or later. */
    static List<Op> failing(Preset preset, Trial trial, FailureIdentity keep, long seed) {
        for (long next = seed * 100_000; ; next++) {
            List<Op> ops = random(preset, new Random(next), 200);
            Run run = trial.run(ops);
            if (keep.matches(run.divergence()) && run.ops().size() >= 60) {
                return ops;
            }
        }
    }

    /** Steps that undo progress; too many keep a sequence shallow. */
    private static boolean undoes(Op op) {
        return op instanceof Munmap || op instanceof Exit || op instanceof Madvise || op instanceof Putback;
    }

    private static List<Op> random(Preset preset, Random random, int length) {
        List<List<Op>> kinds =
                preset.alphabet().stream().filter(kind -> !kind.isEmpty()).toList();
        List<Op> ops = new ArrayList<>();
        Machine machine = Machine.boot(preset.bounds());
        while (ops.size() < length) {
            List<Op> kind = kinds.get(random.nextInt(kinds.size()));
            Op op = kind.get(random.nextInt(kind.size()));
            boolean noise = random.nextInt(50) == 0;
            if (noise || (op.guard(machine) == null && (!undoes(op) || random.nextInt(10) == 0))) {
                ops.add(op);
                machine = op.apply(machine).machine();
            }
        }
        return ops;
    }
}
