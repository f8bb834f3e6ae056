package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import org.jacoco.core.analysis.IBundleCoverage;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The main class of {@code mutation.sh}. Stdout gets a TSV row per mutant, stderr the progress and report. */
@Command(name = "mutation.sh")
public final class MutationRun implements Callable<Integer> {
    private static final int MUTANTS_PER_PROGRESS_LINE = 100;

    /** {@code spec}, {@code impl} (tested by pagetwin's own runs) or {@code chains} ({@code impl}, tested by jqwik). */
    @Parameters(paramLabel = "TARGET")
    private String targetName;

    @Option(names = "--sample")
    private int sample = Integer.MAX_VALUE;

    @Option(names = "--seed")
    private long seed = 11;

    /** The packages or classes to mutate; empty for all. */
    @Option(names = "--only", split = ",")
    private List<String> only = new ArrayList<>();

    /** The most tests that a mutant gets from each sampled group. */
    @Option(names = "--runs")
    private int maxRuns = 15;

    /** The required mutation score in percent; 0 for none. */
    @Option(names = "--floor")
    private double floor;

    private MutationRun() {}

    public static void main(String[] args) {
        System.exit(new CommandLine(new MutationRun())
                .setParameterExceptionHandler((e, _) -> reportAndReturn(ExitCode.BAD_INPUT, e.getMessage()))
                .execute(args));
    }

    /**
     * @throws IOException if JaCoCo cannot read a class
     * @throws ClassNotFoundException if a class has left the class path
     */
    @Override
    public Integer call() throws IOException, ClassNotFoundException {
        try {
            require(sample >= 0, "--sample", sample, "0 or more");
            require(maxRuns > 0, "--runs", maxRuns, "1 or more");
            require(floor >= 0 && floor <= 100, "--floor", floor, "0 to 100");
            double score = analyse(target()).score();
            boolean hasFloor = floor != 0;
            if (!hasFloor || score >= floor) {
                return ExitCode.PASS;
            }
            return reportAndReturn(
                    ExitCode.FAIL,
                    "the score of " + MutationReport.percent(score) + " % is below the floor of " + floor + " %");
        } catch (BadInput e) {
            return reportAndReturn(ExitCode.BAD_INPUT, e.getMessage());
        } catch (RecordedTest.FailsUnmutated e) {
            return reportAndReturn(ExitCode.FAIL, e.getMessage());
        }
    }

    private MutationTarget target() {
        return switch (targetName) {
            case "impl" -> new ImplTarget();
            case "chains" -> new ChainsTarget();
            case "manager" -> new ManagerTarget();
            case "spec" -> new SpecTarget();
            default -> throw new BadInput("TARGET: found '" + targetName + "', expected impl, chains, manager or spec");
        };
    }

    private MutationReport analyse(MutationTarget target) throws IOException, ClassNotFoundException {
        Mutants mutants = Mutants.of(target);
        List<Mutant> chosen = chooseMutants(mutants.all());
        printMessage("chose " + chosen.size() + " of " + mutants.all().size() + " mutants");
        MutationAnalysis analysis = new MutationAnalysis(mutants, HotSwap::redefine);
        IBundleCoverage coverage = analysis.recordTests(target::groups, MutationRun::printMessage);
        long recordingMillis = cpuMillis();

        List<MutantResult> results = new ArrayList<>();
        System.out.println(MutantResult.TSV_HEADER);
        analysis.testMutants(chosen, maxRuns, result -> {
            System.out.println(result.tsv());
            results.add(result);
            if (results.size() % MUTANTS_PER_PROGRESS_LINE == 0) {
                printMessage("judged " + results.size() + " of " + chosen.size() + " mutants");
            }
        });
        MutationReport report = new MutationReport(results, coverage, target.crashCountsAsKill());
        report.print(System.err);
        String perMutant = chosen.isEmpty()
                ? ""
                : ", then " + (cpuMillis() - recordingMillis) / chosen.size() + " ms for a mutant";
        System.err.println("CPU: " + recordingMillis / 1000 + " s to record the tests" + perMutant + ".");
        return report;
    }

    private List<Mutant> chooseMutants(List<Mutant> mutants) {
        for (String name : only) {
            require(
                    mutants.stream().anyMatch(mutant -> mutant.isIn(name)),
                    "--only",
                    name,
                    "a package or class with mutants");
        }
        List<Mutant> candidates = new ArrayList<>(mutants);
        if (!only.isEmpty()) {
            candidates.removeIf(mutant -> only.stream().noneMatch(mutant::isIn));
        }
        Collections.shuffle(candidates, new Random(seed));
        return candidates.stream()
                .limit(sample)
                .sorted(Comparator.comparingInt(Mutant::number))
                .toList();
    }

    private static void require(boolean isValid, String option, Object found, String expected) {
        if (!isValid) {
            throw new BadInput(option + ": found '" + found + "', expected " + expected);
        }
    }

    private static int reportAndReturn(int code, String message) {
        printMessage(message);
        return code;
    }

    private static void printMessage(String message) {
        System.err.println("mutation.sh: " + message);
    }

    private static long cpuMillis() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis();
    }
}
