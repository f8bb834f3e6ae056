package dev.pagetwin.checker.linux.series.coverage.knob;

import java.util.List;
import java.util.Set;

/**
 * A run-time setting that a patch series adds, such as a sysfs file, a sysctl or a module parameter. Code that depends
 * on a knob often does not run until the user sets the knob. {@link Knobs} finds the knobs of a series.
 *
 * @param name the name of the file or parameter. A module parameter includes its module, as in {@code zswap.enabled}
 * @param path the source file that declares the knob
 * @param line the line of the declaration
 * @param writable whether the user can set the knob
 * @param namesOfValue the variables, static keys, macros and functions through which kernel code reads the knob's value
 * @param writeHandlers the functions that run when the knob is set
 */
public record Knob(
        Kind kind,
        String name,
        String path,
        int line,
        boolean writable,
        Set<String> namesOfValue,
        Set<String> writeHandlers) {
    /** How a knob is declared. */
    public enum Kind {
        SYSFS("sysfs file"),
        SYSCTL("sysctl"),
        DEBUGFS("debugfs file"),
        CGROUP("cgroup file"),
        PROC("proc file"),
        MODULE_PARAMETER("module parameter"),
        BOOT_PARAMETER("boot parameter");

        private final String text;

        Kind(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }
    }

    /**
     * Returns the pagetwin option that sets this knob, as a hint for the user, such as {@code --append
     * zswap.enabled=VALUE}. A declaration does not tell in which directory a file appears, so the hint has a
     * placeholder there.
     */
    public String option() {
        String start = switch (kind) {
            case SYSFS -> "--set /sys/.../";
            case SYSCTL, PROC -> "--set /proc/sys/.../";
            case DEBUGFS -> "--set /sys/kernel/debug/.../";
            case CGROUP -> "--set /cgroup/programs/CONTROLLER.";
            case MODULE_PARAMETER, BOOT_PARAMETER -> "--append ";
        };
        return start + name + "=VALUE";
    }

    /** Whether one of the settings names this knob; see {@link #isAmong(String, List)}. */
    public boolean isAmong(List<String> settings) {
        return isAmong(name, settings);
    }

    /**
     * Whether one of the settings names the knob {@code name}. A setting is a path or a kernel parameter, optionally
     * followed by {@code =VALUE}. For example, both {@code zswap.enabled=1} and {@code
     * /sys/module/zswap/parameters/enabled} name the knob {@code zswap.enabled}.
     */
    public static boolean isAmong(String name, List<String> settings) {
        for (String setting : settings) {
            String withoutValue = setting.split("=", 2)[0];
            String key = withoutValue.replace("/parameters/", "/");
            // The added dots ensure that only whole components match: "enabled" must not match "shmem_enabled".
            if (("." + dotted(key)).endsWith("." + dotted(name))) {
                return true;
            }
        }
        return false;
    }

    /** Spells a path like a kernel parameter, so that they can be compared: {@code a/b-c} becomes {@code a.b_c}. */
    private static String dotted(String name) {
        return name.replace('/', '.').replace('-', '_');
    }
}
