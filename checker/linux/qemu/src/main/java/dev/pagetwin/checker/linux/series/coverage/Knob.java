package dev.pagetwin.checker.linux.series.coverage;

import java.util.List;
import java.util.Set;

/**
 * A run-time setting that a series adds, such as a sysfs file, a sysctl or a module parameter.
 *
 * @param name a module parameter includes its module, as in {@code zswap.enabled}
 * @param namesOfValue the variables, static keys, macros and functions through which code reads the value
 */
public record Knob(
        Kind kind,
        String name,
        String path,
        int line,
        boolean writable,
        Set<String> namesOfValue,
        Set<String> writeHandlers) {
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
     * A hint such as {@code --append zswap.enabled=VALUE}. A declaration does not tell a file's directory, so that is a
     * placeholder.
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

    public boolean isAmong(List<String> settings) {
        return isAmong(name, settings);
    }

    /**
     * Both {@code zswap.enabled=1} and {@code /sys/module/zswap/parameters/enabled} name the knob
     * {@code zswap.enabled}.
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
