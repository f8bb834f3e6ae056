package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Resource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks a kernel's config for the options that tests need. The resource {@code kernel.config} lists them in groups.
 * The heading of each group, a comment line, says what is lost without it.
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

    /** A sufficient config fragment, for {@code scripts/kconfig/merge_config.sh}. */
    public static String enough() {
        return Resource.text(KernelConfig.class, FILE);
    }

    /** The fragment with the memory options of Android's kernels. */
    public static String android() {
        return Resource.text(KernelConfig.class, "android.config");
    }

    /** The options without which nothing can be tested. */
    public static List<String> required() {
        return enough().lines()
                .dropWhile(line -> !line.equals("# " + REQUIRED_HEADING))
                .skip(1)
                .takeWhile(line -> !line.isEmpty())
                .map(line -> line.replaceFirst("=.*", ""))
                .toList();
    }

    /** Returns the options that the text of a config lacks, grouped by the feature that needs them. */
    public static List<MissingOptions> missing(String config) {
        Set<String> enabled = config.lines()
                .filter(line -> line.matches("CONFIG_\\w+=[ym]"))
                .map(line -> line.replaceFirst("=.*", ""))
                .collect(Collectors.toSet());
        Map<String, List<String>> lacking = new LinkedHashMap<>();
        String heading = "";
        for (String line : enough().lines().toList()) {
            String option = line.replaceFirst("=.*", "");
            if (!line.startsWith("CONFIG_")) {
                heading = line.replaceFirst("^# ", "");
            } else if (!heading.isEmpty() && !enabled.contains(option)) {
                lacking.computeIfAbsent(heading, unused -> new ArrayList<>()).add(option);
            }
        }
        return lacking.entrySet().stream()
                .map(group -> new MissingOptions(group.getKey(), group.getValue()))
                .toList();
    }
}
