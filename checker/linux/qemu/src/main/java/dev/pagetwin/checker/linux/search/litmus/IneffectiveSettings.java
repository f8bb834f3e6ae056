package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.Column;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Warns about settings that had no effect in a litmus test, which is a short hand-written program of system calls. For
 * example, a test with {@code zswap=yes} in which zswap stores no page still passes, but has not tested what its author
 * meant. {@link SettingEffects} examines each program.
 *
 * <p>A test with parameters expands into <em>cases</em>, one for each choice of their values. An {@code any} line
 * stands for calls that differ from case to case. Cases that differ only in those calls form a <em>family</em>. Some
 * runs of each family are examined, and a setting is reported only if it was ineffective in all of them.
 */
public final class IneffectiveSettings {
    private IneffectiveSettings() {}

    /**
     * Returns one sentence for each ineffective setting. The sentence names the affected cases, unless all are
     * affected.
     *
     * @param results the results of the test on the kernel that {@code runner} runs, which are one column of the report
     * @throws Runner.Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public static List<String> warningsFor(Litmus test, Column results, Runner runner) {
        // Whether the test chooses a swap device itself, with swap=.
        boolean namesSwap = test.namesSwap();
        Map<String, List<Litmus.Case>> casesByWarning = new LinkedHashMap<>();
        Collection<List<Litmus.Case>> families = Litmus.families(test.cases());
        for (List<Litmus.Case> family : families) {
            // Skip a family with missing runs, since the setting might have had an effect in one of those runs.
            if (family.stream().allMatch(results::isComplete)) {
                // In the warning, the first case stands for its whole family.
                Litmus.Case firstCase = family.get(0);
                Set<Program> programs = new LinkedHashSet<>();
                family.forEach(testCase -> programs.addAll(sampleRuns(testCase, results)));
                ineffectiveInEveryRun(programs, namesSwap, runner).forEach((setting, reason) -> {
                    String warning = describe(setting, reason, firstCase, namesSwap);
                    casesByWarning
                            .computeIfAbsent(warning, _ -> new ArrayList<>())
                            .add(firstCase);
                });
            }
        }
        List<String> warnings = new ArrayList<>();
        casesByWarning.forEach((warning, cases) -> {
            boolean appliesToAllCases = cases.size() == families.size();
            warnings.add(appliesToAllCases ? warning : "for " + test.describeVariables(cases) + ", " + warning);
        });
        return warnings;
    }

    /**
     * Returns the warning about one setting.
     *
     * <p>A test that does not name a swap device gets one by default. The user has then written no {@code swap=}, so
     * the warning about swap gives only the reason.
     */
    private static String describe(Arg setting, String reason, Litmus.Case testCase, boolean namesSwap) {
        String value = setting.text(testCase.program().setup().get(setting));
        boolean isWritten = setting != Arg.SWAP || namesSwap;
        return isWritten ? setting.text() + "=" + value + " had no effect: " + reason : reason;
    }

    /**
     * Returns the programs to examine for a case. A case may run many times, and has one <em>tally</em> for each
     * distinct result. The sample has the first program of each tally. A race or an injected failure may have kept a
     * setting from taking effect in those programs. So the sample also has the case's program without races and
     * injected failures.
     */
    private static Set<Program> sampleRuns(Litmus.Case testCase, Column results) {
        Set<Program> programs = new LinkedHashSet<>();
        results.runsOf(testCase).tallies().values().forEach(tally -> programs.add(tally.program()));
        if (!programs.isEmpty()) {
            Program withoutInjectedFailures = testCase.program().map(call -> call.with(Arg.FAIL_NTH, 0));
            programs.add(Variant.withoutRaces(withoutInjectedFailures));
        }
        return programs;
    }

    /** Returns the settings that were ineffective in all of the programs, each with the reason that the first gave. */
    private static Map<Arg, String> ineffectiveInEveryRun(Set<Program> programs, boolean namesSwap, Runner runner) {
        // The settings that were ineffective in all programs so far; null before the first program.
        Map<Arg, String> ineffectiveSoFar = null;
        for (Program program : programs) {
            Map<Arg, String> ineffective = new SettingEffects(program).findIneffective(namesSwap, runner);
            if (ineffectiveSoFar == null) {
                ineffectiveSoFar = ineffective;
            }
            ineffectiveSoFar.keySet().retainAll(ineffective.keySet());
            if (ineffectiveSoFar.isEmpty()) {
                break;
            }
        }
        return ineffectiveSoFar == null ? Map.of() : ineffectiveSoFar;
    }
}
