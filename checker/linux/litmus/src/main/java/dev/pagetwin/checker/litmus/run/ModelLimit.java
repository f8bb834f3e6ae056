package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.linux.common.host.Section;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A <em>limit</em>: a known difference between the model and Linux. Each is a section of the resource {@code
 * limits.txt}, such as this shortened one:
 *
 * <pre>
 * A collapse ends in a PMD mapping.
 *   why The model collapses to any order, and maps the new folio with PTEs.
 *   name collapse_to_pmd
 *   facts block cont
 *   title all collapse on writable anon: +PMD
 * </pre>
 *
 * <p>When a test on the model meets a limit, it reports the values that the limit affects as unknown. The command
 * {@code conform} checks a real kernel against the model, and uses the limits to explain the mismatches that it finds.
 *
 * @param difference what Linux does differently, in one sentence: the section's heading
 * @param reason why the model does not do the same
 * @param name the constant by which a run records that it has met the limit. Null if no run can meet it, because such
 *     tests are skipped
 * @param facts the names of the values that are unknown once a run has met the limit, besides costs and counters
 * @param onlyInSwap whether those values are unknown only for pages that have a swap slot and no present PTE
 * @param titles the mismatches that the limit explains. Each begins with a release or {@code all}. The rest, after a
 *     space, is the title that {@code conform} prints for the mismatch
 */
public record ModelLimit(
        String difference,
        String reason,
        @Nullable PlanLimit name,
        Set<String> facts,
        boolean onlyInSwap,
        List<String> titles) {
    /** The limits in the order of their file. */
    public static final List<ModelLimit> ALL = Section.read(ModelLimit.class, "limits.txt").stream()
            .map(ModelLimit::parse)
            .toList();

    private static ModelLimit parse(Section section) {
        List<String> names = section.values("name");
        Set<String> facts =
                new HashSet<>(List.of(String.join(" ", section.values("facts")).split(" ")));
        // The word "observe" stands for all values that the test call "observe" reports about a page.
        if (facts.remove("observe")) {
            Call observeEachPage = Call.of(CallType.OBSERVE).with(Arg.VIEW, "each");
            facts.addAll(RunOutcome.factNamesShownBy(observeEachPage));
            facts.remove(RunOutcome.RESULT);
        }
        return new ModelLimit(
                section.heading(),
                String.join(" ", section.values("why")),
                names.isEmpty() ? null : PlanLimit.valueOf(names.get(0).toUpperCase(Locale.ROOT)),
                Set.copyOf(facts),
                section.values("pages").contains("in swap"),
                section.values("title"));
    }

    static ModelLimit of(PlanLimit name) {
        return ALL.stream().filter(limit -> limit.name == name).findFirst().orElseThrow();
    }

    /** The titles of the mismatches that this limit explains on a release. */
    public List<String> titlesOn(LinuxRelease release) {
        List<String> found = new ArrayList<>();
        for (String line : titles) {
            String[] releaseAndTitle = line.split(" ", 2);
            if (List.of("all", release.text()).contains(releaseAndTitle[0])) {
                found.add(releaseAndTitle[1]);
            }
        }
        return found;
    }
}
