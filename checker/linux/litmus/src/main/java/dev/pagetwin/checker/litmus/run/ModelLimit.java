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
 * A limit: a known difference between the model and Linux. Each is a section of the resource {@code limits.txt}, such
 * as this shortened one:
 *
 * <pre>
 * A collapse ends in a PMD mapping.
 *   why The model collapses to any order, and maps the new folio with PTEs.
 *   name collapse_to_pmd
 *   facts block cont
 *   title all collapse on writable anon: +PMD
 * </pre>
 *
 * @param name null if no run can meet the limit, because such tests are skipped
 * @param facts those that it makes unknown, besides measures
 * @param onlyInSwap whether that is only for pages with a swap slot and no present PTE
 * @param titles each a release or {@code all}, a space, and the title of a mismatch of {@code conform} that it explains
 */
public record ModelLimit(
        String difference,
        String reason,
        @Nullable PlanLimit name,
        Set<String> facts,
        boolean onlyInSwap,
        List<String> titles) {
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
