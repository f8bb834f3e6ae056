package dev.pagetwin.checker.linux.coverage;

import java.util.List;
import java.util.Set;

/**
 * A run-time setting that a series adds.
 *
 * @param name as its kind spells it, such as {@code zswap.enabled}
 * @param state the variables, static keys and accessors through which code tests it
 * @param readers the functions that only show its value
 * @param writers the functions that run when it is set
 */
public record Knob(
        Kind kind,
        String name,
        String path,
        int line,
        boolean writable,
        Set<String> state,
        Set<String> readers,
        Set<String> writers) {
    /** Each has the option that sets it, up to its name. */
    public enum Kind {
        SYSFS("sysfs", "--set /sys/.../"),
        SYSCTL("sysctl", "--set /proc/sys/.../"),
        DEBUGFS("debugfs", "--set /sys/kernel/debug/.../"),
        MODULE_PARAMETER("module parameter", "--append "),
        BOOT_PARAMETER("boot parameter", "--append ");

        private final String text;
        private final String option;

        Kind(String text, String option) {
            this.text = text;
            this.option = option;
        }

        public String text() {
            return text;
        }
    }

    /** Such as {@code --append zswap.enabled=VALUE}. */
    public String option() {
        return kind.option + name + "=VALUE";
    }

    /** Whether one of these paths or kernel parameters, each with or without its value, is this knob. */
    public boolean isAmong(List<String> settings) {
        return settings.stream()
                .map(setting -> "." + dotted(setting.split("=", 2)[0].replace("/parameters/", "/")))
                .anyMatch(setting -> setting.endsWith("." + dotted(name)));
    }

    private static String dotted(String name) {
        return name.replace('/', '.').replace('-', '_');
    }
}
