package dev.pagetwin.checker.model.explore.engine.peers;

import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import java.io.IOException;
import java.util.Locale;

/** Benchmark entry point for the comparison with TLC and SPIN. */
final class PeerMain {
    private PeerMain() {}

    /** Arguments: bounds M,V,F,S,T; bug 0 to 4; symmetry none, fs or all; workers. */
    public static void main(String[] args) throws IOException {
        MteSwap.Symmetry symmetry = switch (args[2]) {
            case "none" -> MteSwap.Symmetry.NONE;
            case "fs" -> MteSwap.Symmetry.FOLIOS_AND_SLOTS;
            case "all" -> MteSwap.Symmetry.ALL;
            default -> throw new IllegalArgumentException("no symmetry " + args[2]);
        };
        MteSwap model = new MteSwap(MteBounds.parse(args[0]), Integer.parseInt(args[1]), symmetry);
        Options options = Options.defaults().withWorkers(Integer.parseInt(args[3]));
        SearchResult found = new Search(model, options).run();
        StringBuilder line = new StringBuilder();
        line.append(model.name()).append(": ").append(found.status());
        line.append(" states=").append(found.distinctStates());
        line.append(" transitions=").append(found.transitions());
        line.append(" levels=").append(found.newStatesByDepth().size());
        SearchResult.Violation violation = found.violation();
        if (violation != null) {
            line.append(" broken=")
                    .append(violation.property())
                    .append(" trace=")
                    .append(violation.trace().length());
        }
        System.out.println(line);
        for (SearchResult.Coverage c : found.actions()) {
            System.out.println(String.format(
                    Locale.ROOT,
                    "  %-10s enabled %10d  taken %10d  new %9d",
                    c.action(),
                    c.enabled(),
                    c.taken(),
                    c.fresh()));
        }
    }
}
