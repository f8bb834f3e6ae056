package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.bench.mutation.MutantResult.Status;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.jacoco.core.analysis.IBundleCoverage;
import org.jacoco.core.analysis.ICounter;
import org.jacoco.core.analysis.ICoverageNode;
import org.jacoco.core.analysis.IPackageCoverage;
import org.jacoco.core.analysis.ISourceFileCoverage;

/**
 * The text report: uncovered lines, survivors, and a table by package.
 *
 * @param crashCountsAsKill whether a mutant that throws or runs away is killed; if not, the score ignores it
 */
record MutationReport(List<MutantResult> results, IBundleCoverage coverage, boolean crashCountsAsKill) {
    private static final String ROW = "%-22s %6s %7s %10s %8s %7s %8s %8s %14s %9s %8s%n";

    /** The percentage of the mutants that were killed; NaN if no mutant counts. */
    double score() {
        return score(results);
    }

    private double score(List<MutantResult> mutants) {
        long killed = count(mutants, status -> status == Status.KILLED || (crashCountsAsKill && status.isCrash()));
        return 100.0 * killed / (killed + count(mutants, Status::isSurvivor));
    }

    void print(PrintStream out) {
        List<IPackageCoverage> packages = sortedByName(coverage.getPackages());
        out.println("Uncovered lines; in parentheses, lines with an uncovered branch:");
        for (IPackageCoverage packageCoverage : packages) {
            sortedByName(packageCoverage.getSourceFiles()).forEach(file -> printUncovered(file, out));
        }
        printSurvivors(out);
        out.println();
        printScoreTable(packages, out);
    }

    private void printSurvivors(PrintStream out) {
        out.println("\nSurvivors:");
        Comparator<Mutant> bySourceLine = Comparator.comparing(Mutant::file).thenComparing(Mutant::line);
        List<MutantResult> survivors = results.stream()
                .filter(result -> result.status().isSurvivor())
                .sorted(Comparator.comparing(MutantResult::mutant, bySourceLine))
                .toList();
        for (MutantResult survivor : survivors) {
            Mutant mutant = survivor.mutant();
            String status = survivor.status().text();
            out.printf("%s:%s: %s: %s%n", shortName(mutant.file()), mutant.line(), status, mutant.description());
        }
    }

    private void printScoreTable(List<IPackageCoverage> packages, PrintStream out) {
        out.printf(
                ROW,
                "package",
                "lines",
                "lines %",
                "branches %",
                "mutants",
                "killed",
                "crashed",
                "not run",
                "no difference",
                "survived",
                "score %");
        for (IPackageCoverage packageCoverage : packages) {
            String name = packageCoverage.getName().replace('/', '.');
            List<MutantResult> resultsOfPackage = results.stream()
                    .filter(result -> result.mutant().packageName().equals(name))
                    .toList();
            printRow(packageCoverage, resultsOfPackage, out);
        }
        printRow(coverage, results, out);
        out.println("Mutants that crashed, by an exception or a runaway, "
                + (crashCountsAsKill ? "count as killed." : "are left out of the score."));
    }

    private static void printUncovered(ISourceFileCoverage file, PrintStream out) {
        List<String> lines = new ArrayList<>();
        for (int line = file.getFirstLine(); line <= file.getLastLine(); line++) {
            if (file.getLine(line).getStatus() == ICounter.NOT_COVERED) {
                lines.add(String.valueOf(line));
            } else if (file.getLine(line).getBranchCounter().getMissedCount() > 0) {
                lines.add("(" + line + ")");
            }
        }
        if (!lines.isEmpty()) {
            out.println(shortName(file.getPackageName()) + "/" + file.getName() + ": " + String.join(" ", lines));
        }
    }

    private void printRow(ICoverageNode code, List<MutantResult> mutants, PrintStream out) {
        out.printf(
                ROW,
                shortName(code.getName()),
                code.getLineCounter().getTotalCount(),
                percent(100 * code.getLineCounter().getCoveredRatio()),
                percent(100 * code.getBranchCounter().getCoveredRatio()),
                mutants.size(),
                count(mutants, Status.KILLED::equals),
                count(mutants, Status::isCrash),
                count(mutants, Status.NOT_RUN::equals),
                count(mutants, Status.NO_DIFFERENCE::equals),
                count(mutants, Status.SURVIVED::equals),
                percent(score(mutants)));
    }

    static String percent(double value) {
        return Double.isNaN(value) ? "-" : String.format(Locale.ROOT, "%.1f", value);
    }

    private static long count(List<MutantResult> mutants, Predicate<Status> condition) {
        return mutants.stream().map(MutantResult::status).filter(condition).count();
    }

    private static String shortName(String path) {
        return path.replace("dev/pagetwin/", "");
    }

    private static <T extends ICoverageNode> List<T> sortedByName(Collection<T> nodes) {
        return nodes.stream()
                .sorted(Comparator.comparing(ICoverageNode::getName))
                .toList();
    }
}
