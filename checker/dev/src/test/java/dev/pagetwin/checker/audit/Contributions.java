package dev.pagetwin.checker.audit;

import dev.pagetwin.checker.bug.SeededBugs;
import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.cex.CexException;
import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.twin.OracleCheck;
import dev.pagetwin.checker.twin.OracleChecks;
import java.io.IOException;
import java.util.List;

/** The contribution of every check to detecting all bugs, by their committed counterexamples. */
final class Contributions {
    private Contributions() {}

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
                .map((OracleCheck part) -> redundancy.contribution(part))
                .toList();
        return new OracleReport(redundancy.bugs(), true, patience, rows);
    }
}
