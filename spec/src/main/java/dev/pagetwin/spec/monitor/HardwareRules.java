package dev.pagetwin.spec.monitor;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Finds the {@link Rationale} of a hardware rule by its name, which is all that a counterexample records. */
public final class HardwareRules {
    private static final Map<String, Rationale> RATIONALES = rationales();

    private HardwareRules() {}

    private static Map<String, Rationale> rationales() {
        Map<String, Rationale> byName = new HashMap<>();
        Monitors.DECLARED.forEach(monitor -> byName.put(monitor.name(), monitor.rationale()));
        for (MmuRule rule : MmuRule.values()) {
            byName.put(rule.title(), rule.rationale());
        }
        byName.put(HugetlbRule.TITLE, HugetlbRule.RATIONALE);
        return byName;
    }

    public static @Nullable Rationale rationale(String property) {
        return RATIONALES.get(property);
    }

    public static List<String> explain(String property) {
        Rationale rationale = rationale(property);
        return rationale == null ? List.of() : rationale.lines();
    }

    /** The note for a broken rule that does not justify a failure. */
    public static String reviewNote(String rule) {
        return rule + " is broken, which needs review; " + String.join("; ", explain(rule));
    }
}
