package dev.pagetwin.checker.cli.fuzz;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Replay;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.CounterexampleDrafts;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import java.io.IOException;
import java.util.List;

/** Replaying and shrinking whatever the parser reads, as the commands do it. */
final class ReplayTarget implements FuzzTarget {
    /** The limit on a replay's cost. A command can spare seconds, but a fuzzer cannot. */
    private static final long MAX = 2_000_000;

    private static final int MAX_SHRUNK = 3;

    private final Replay replay = new Replay(Run::of);

    @Override
    public String name() {
        return "replay";
    }

    @Override
    public int longest() {
        return 4096;
    }

    @Override
    public List<byte[]> seeds() throws IOException {
        return Stage.seeds();
    }

    @Override
    public boolean take(byte[] input) {
        byte[] repaired = InputRepair.of(input);
        Counterexample cex = CexTarget.parsed(repaired);
        Design design = cex == null ? null : Stage.design(cex);
        if (design == null || ReplayCost.costOfReplay(cex) > MAX) {
            return false;
        }
        replay.findings(cex, design, Designs.reference()).forEach(OneLine::check);
        Divergence found =
                Run.of(cex.bounds(), design, cex.compare(), cex.ops()).divergence();
        if (cex.steps().size() <= MAX_SHRUNK
                && FailureIdentity.of(cex.divergence()).matches(found)) {
            Counterexample shrunk = CounterexampleDrafts.shrinkFile(cex, design, Stop.NEVER);
            if (shrunk.steps().size() > cex.steps().size()) {
                throw new AssertionError("longer than before:\n" + Counterexamples.print(shrunk));
            }
        }
        return true;
    }
}
