package dev.pagetwin.checker.linux.setup;

import dev.pagetwin.checker.common.host.Resource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The kernel config options that tests need, and the effect of each missing one. */
public final class KernelConfig {
    private static final String FILE = "kernel.config";
    private static final String NEEDED = "required";

    private KernelConfig() {}

    /** A sufficient config fragment, for {@code scripts/kconfig/merge_config.sh}. */
    public static String enough() {
        return Resource.text(KernelConfig.class, FILE);
    }

    /** The options without which nothing can be tested. */
    public static List<String> required() {
        return enough().lines()
                .dropWhile(line -> !line.equals("# " + NEEDED))
                .skip(1)
                .takeWhile(line -> !line.isEmpty())
                .map(line -> line.replaceFirst("=.*", ""))
                .toList();
    }

    /** One line per feature that the config makes untestable, naming the missing options. */
    public static List<String> missing(String config) {
        Set<String> set = config.lines()
                .filter(line -> line.matches("CONFIG_\\w+=[ym]"))
                .map(line -> line.replaceFirst("=.*", ""))
                .collect(Collectors.toSet());
        Map<String, List<String>> lacking = new LinkedHashMap<>();
        String cost = "";
        for (String line : enough().lines().toList()) {
            String option = line.replaceFirst("=.*", "");
            if (!line.startsWith("CONFIG_")) {
                cost = line.replaceFirst("^# ", "");
            } else if (!cost.isEmpty() && !set.contains(option)) {
                lacking.computeIfAbsent(cost, one -> new ArrayList<>()).add(option);
            }
        }
        return lacking.entrySet().stream()
                .map(one -> one.getKey() + ": no " + String.join(", ", one.getValue()))
                .toList();
    }

    /** Whether a line from {@link #missing} prevents all testing. */
    public static boolean prevents(String line) {
        return line.startsWith(NEEDED);
    }
}
