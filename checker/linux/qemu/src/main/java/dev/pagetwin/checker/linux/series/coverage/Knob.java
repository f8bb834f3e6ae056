package dev.pagetwin.checker.linux.series.coverage;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A run-time setting that a series adds.
 *
 * @param name as its kind spells it, such as {@code zswap.enabled}
 * @param state the variables, static keys and accessors through which code tests it
 * @param values the values that its source suggests: the words that it parses, and its upper limit
 * @param writers the functions that run when it is set
 * @param file its path in the guest; empty if none is known
 */
public record Knob(
        Kind kind,
        String name,
        String path,
        int line,
        boolean writable,
        Set<String> state,
        List<String> values,
        Set<String> writers,
        String file) {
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

        /** Whether the kernel's command line sets it. */
        public boolean isParameter() {
            return this == MODULE_PARAMETER || this == BOOT_PARAMETER;
        }
    }

    Knob withFile(String found) {
        return new Knob(kind, name, path, line, writable, state, values, writers, found);
    }

    /** The option that sets this knob, such as {@code --append zswap.enabled=VALUE}. Empty if none is known. */
    public Optional<String> option() {
        if (kind.isParameter()) {
            return Optional.of("--append " + name + "=VALUE");
        }
        return file.isEmpty() ? Optional.empty() : Optional.of("--set " + file + "=VALUE");
    }

    /** Whether one of these paths or kernel parameters, each with or without its value, is this knob. */
    public boolean isAmong(List<String> settings) {
        return isAmong(name, settings);
    }

    static boolean isAmong(String name, List<String> settings) {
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
