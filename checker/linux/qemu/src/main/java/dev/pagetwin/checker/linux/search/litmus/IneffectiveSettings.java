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
 * Warns about settings that had no effect in a litmus test, which then passes without testing what was meant. Cases
 * that differ only in the calls of {@code any} form a family, in all of whose examined runs the setting must be
 * ineffective.
 */
public final class IneffectiveSettings {
    private IneffectiveSettings() {}

    /**
     * {@code results} must be from the kernel that {@code runner} runs.
     *
     * @throws Runner.Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public static List<String> warningsFor(Litmus test, Column results, Runner runner) {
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

    /** If the user has written no {@code swap=}, the warning about swap gives only the reason. */
    private static String describe(Arg setting, String reason, Litmus.Case testCase, boolean namesSwap) {
        String value = setting.text(testCase.program().setup().get(setting));
        boolean isWritten = setting != Arg.SWAP || namesSwap;
        return isWritten ? setting.text() + "=" + value + " had no effect: " + reason : reason;
    }

    /**
     * The first program of each outcome, and one without races and injected failures, which may keep a setting from
     * taking effect.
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
