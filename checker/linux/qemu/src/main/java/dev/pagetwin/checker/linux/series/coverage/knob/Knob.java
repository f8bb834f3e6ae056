package dev.pagetwin.checker.linux.series.coverage.knob;

import java.util.List;
import java.util.Set;

/**
 * A run-time setting that a series adds, such as a sysfs file, a sysctl or a module parameter. Code that depends on one
 * often does not run until the user sets it. {@link Knobs} finds them.
 *
 * @param name as its kind spells it, such as {@code zswap.enabled}
 * @param stateNames the variables, static keys and accessors through which code tests it
 * @param writeHandlers the functions that run when it is set
 */
public record Knob(
        Kind kind,
        String name,
        String path,
        int line,
        boolean writable,
        Set<String> stateNames,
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
     * The option that sets this knob, such as {@code --append zswap.enabled=VALUE}. The source does not show a file's
     * directory.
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

    /** Whether one of these paths or kernel parameters, each with or without its value, is this knob. */
    public boolean isAmong(List<String> settings) {
        return isAmong(name, settings);
    }

    /** Whether one of these paths or kernel parameters, each with or without its value, is the knob with this name. */
    public static boolean isAmong(String name, List<String> settings) {
        for (String setting : settings) {
            String key = setting.split("=", 2)[0].replace("/parameters/", "/");
            if (("." + dotted(key)).endsWith("." + dotted(name))) {
                return true;
            }
        }
        return false;
    }

    /** One spelling for paths, sysctl names and kernel parameters. */
    private static String dotted(String name) {
        return name.replace('/', '.').replace('-', '_');
    }
}
