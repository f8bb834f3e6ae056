package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Resource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks a kernel's config for the options that tests need. The resource {@code kernel.config} lists these options in
 * groups, which blank lines separate. A group's heading is a comment line that says what happens if an option is
 * missing. For example, {@code # SKIP KSM} means that KSM is not tested, and {@code # required} that nothing is.
 */
public final class KernelConfig {
    private static final String FILE = "kernel.config";
    private static final String REQUIRED_HEADING = "required";

    /**
     * The options of one group that a config lacks.
     *
     * @param effect the group's heading, such as {@code SKIP KSM}
     */
    public record MissingOptions(String effect, List<String> options) {
        /** Whether nothing can be tested without these options. */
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

    /** The fragment with the memory options of Android's kernels. */
    public static String android() {
        return Resource.text(KernelConfig.class, "android.config");
    }

    /** The options without which nothing can be tested. */
    public static List<String> required() {
        return defaultFragment()
                .lines()
                .dropWhile(line -> !line.equals("# " + REQUIRED_HEADING))
                .skip(1)
                .takeWhile(line -> !line.isEmpty())
                .map(KernelConfig::optionName)
                .toList();
    }

    /** Returns the options that the text of a config lacks, grouped as in {@code kernel.config}. */
    public static List<MissingOptions> missing(String config) {
        Set<String> enabled = config.lines()
                .filter(line -> line.matches("CONFIG_\\w+=[ym]"))
                .map(KernelConfig::optionName)
                .collect(Collectors.toSet());
        Map<String, List<String>> lacking = new LinkedHashMap<>();
        // A blank line resets the heading to "". The options of a group without a heading are not checked.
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

    /** Turns a line such as {@code CONFIG_KSM=y} into {@code CONFIG_KSM}. */
    private static String optionName(String line) {
        return line.replaceFirst("=.*", "");
    }
}
