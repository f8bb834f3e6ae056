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
 * A known difference between the model and Linux, as a section of the resource {@code limits.txt}. Litmus tests use it
 * to report the facts that it affects as unknown. The command {@code conform}, which checks a real kernel against the
 * model, uses it to explain mismatches.
 *
 * @param difference what Linux does, in one sentence
 * @param reason why the model does not
 * @param name the name by which a plan records that it has met the limit; null if a test that would meet it is skipped
 * @param facts the facts that are unknown from then on
 * @param onlyInSwap whether those are unknown only for pages that have a swap slot and no present PTE
 * @param titles the mismatches that the limit explains. Each is a release or {@code all}, a space, and the mismatch's
 *     title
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
        // The word "observe" stands for all facts of a page.
        if (facts.remove("observe")) {
            facts.addAll(RunOutcome.factNamesShownBy(Call.of(CallType.OBSERVE).with(Arg.VIEW, "each")));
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
