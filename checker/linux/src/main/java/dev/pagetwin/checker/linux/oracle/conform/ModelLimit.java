package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.ArrayList;
import java.util.List;

/**
 * A known way in which the model differs from a release. {@code limits.txt} has them.
 *
 * @param titles the titles of the mismatches that it explains
 */
public record ModelLimit(String reason, List<String> titles) {
    /** The limits that apply to a release. */
    public static List<ModelLimit> of(LinuxRelease release) {
        List<ModelLimit> limits = new ArrayList<>();
        for (Section section : Section.read("limits.txt")) {
            List<String> titles = new ArrayList<>(section.values("all"));
            titles.addAll(section.values(release.text()));
            if (!titles.isEmpty()) {
                limits.add(new ModelLimit(section.heading() + " " + String.join(" ", section.values("why")), titles));
            }
        }
        return limits;
    }
}
