package dev.pagetwin.checker.audit;

import dev.pagetwin.checker.bug.SeededBugs;
import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.cex.CexException;
import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.twin.OracleCheck;
import dev.pagetwin.checker.twin.OracleChecks;
import java.io.IOException;
import java.util.List;

/** What every part is worth for all bugs, by their committed counterexamples. */
final class Worths {
    private Worths() {}

    static Redundancy redundancy(SearchBudget patience) throws IOException, CexException {
        Redundancy redundancy = new Redundancy(patience);
        for (SeededBug bug : SeededBugs.ALL) {
            redundancy.add(bug, Counterexamples.load(bug.file()));
        }
        return redundancy;
    }

    static OracleReport report(SearchBudget patience) throws IOException, CexException {
        Redundancy redundancy = redundancy(patience);
        List<CheckContribution> rows = OracleChecks.ALL.stream()
                .map((OracleCheck part) -> redundancy.worth(part))
                .toList();
        return new OracleReport(redundancy.bugs(), true, patience, rows);
    }
}
