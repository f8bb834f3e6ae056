package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Resource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks a config against {@code kernel.config}. There, blank lines separate groups of options, and a heading such as
 * {@code # SKIP KSM} or {@code # required} says what happens if one is missing.
 */
public final class KernelConfig {
    private static final String FILE = "kernel.config";
    private static final String REQUIRED_HEADING = "required";

    /** {@code effect} is the group's heading, such as {@code SKIP KSM}. */
    public record MissingOptions(String effect, List<String> options) {
        public boolean required() {
            return effect.startsWith(REQUIRED_HEADING);
        }

        public String line() {
            return effect + ": no " + String.join(", ", options);
        }
    }

    private KernelConfig() {}

    /** The text of {@code kernel.config}: a fragment for {@code merge_config.sh} that is enough for the tests. */
    public static String defaultFragment() {
        return Resource.text(KernelConfig.class, FILE);
    }

    public static String android() {
        return Resource.text(KernelConfig.class, "android.config");
    }

    public static List<String> required() {
        return defaultFragment()
                .lines()
                .dropWhile(line -> !line.equals("# " + REQUIRED_HEADING))
                .skip(1)
                .takeWhile(line -> !line.isEmpty())
                .map(KernelConfig::optionName)
                .toList();
    }

    public static List<MissingOptions> missing(String config) {
        Set<String> enabled = config.lines()
                .filter(line -> line.matches("CONFIG_\\w+=[ym]"))
                .map(KernelConfig::optionName)
                .collect(Collectors.toSet());
        Map<String, List<String>> lacking = new LinkedHashMap<>();
        // The options of a group without a heading are not checked.
        String heading = "";
        for (String line : defaultFragment().lines().toList()) {
            String option = optionName(line);
            if (!line.startsWith("CONFIG_")) {
                heading = line.replaceFirst("^# ", "");
            } else if (!heading.isEmpty() && !enabled.contains(option)) {
                lacking.computeIfAbsent(heading, _ -> new ArrayList<>()).add(option);
            }
        }
        return lacking.entrySet().stream()
                .map(group -> new MissingOptions(group.getKey(), group.getValue()))
                .toList();
    }

    private static String optionName(String line) {
        return line.replaceFirst("=.*", "");
    }
}
