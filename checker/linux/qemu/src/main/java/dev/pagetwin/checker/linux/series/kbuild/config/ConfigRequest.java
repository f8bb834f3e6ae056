package dev.pagetwin.checker.linux.series.kbuild.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.setup.KernelConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The input for Kconfig: the options that pagetwin needs, and the user's {@code --config} file, a fragment or a full
 * .config. Options are named with their prefix {@code CONFIG_}.
 *
 * @param userValues in the file's order: of several options in one Kconfig choice, the last wins
 */
public record ConfigRequest(
        String nameForMessages, Map<String, String> userValues, boolean isFullConfig, DebugOptions debug) {
    /** Selects pagetwin's own fragment. For a file of this name, write {@code ./android}. */
    private static final Path ANDROID = Path.of("android");

    private static final Pattern SET = Pattern.compile("CONFIG_\\w+=([\\w-]*|\".*\")");
    private static final Pattern UNSET = Pattern.compile("# CONFIG_\\w+ is not set");

    /** What the required options depend on, the files in /proc, and swap devices. */
    private static final List<String> ADDED_TO_FULL_CONFIG = withConfigPrefix(
            "ARM64_PAN MULTIUSER SYSCTL PROC_SYSCTL PROC_PAGE_MONITOR ZSMALLOC ZRAM CRYPTO CRYPTO_LZO BLK_DEV_RAM BLK_DEV_LOOP");

    private static List<String> withConfigPrefix(String names) {
        return Stream.of(names.split(" ")).map(name -> "CONFIG_" + name).toList();
    }

    /** @throws BadInput if the file is unreadable, malformed, empty or for another architecture */
    public static ConfigRequest read(@Nullable Path file, DebugOptions debug) {
        if (file == null) {
            return new ConfigRequest("default config", Map.of(), /* isFullConfig= */ false, debug);
        }
        try {
            String text = file.equals(ANDROID) ? KernelConfig.android() : new String(Files.readAllBytes(file), UTF_8);
            Map<String, String> user = parse(file.toString(), text);
            // Kconfig writes this option into every .config, and nobody would put it in a fragment.
            boolean full = user.containsKey("CONFIG_CC_VERSION_TEXT");
            if (user.isEmpty() || (full && !user.containsKey("CONFIG_ARM64"))) {
                throw new BadInput(file + (full ? ": is another architecture's config" : ": sets no option")
                        + "; give a fragment or an arm64 .config");
            }
            if (!full) {
                // Modules are not built.
                user.replaceAll((_, value) -> value.equals("m") ? "y" : value);
            }
            return new ConfigRequest(file.toString(), user, full, debug);
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be read, " + Output.reason(e));
        }
    }

    /**
     * Returns the value of each option in a config, with "n" for one that is not set.
     *
     * @throws BadInput with the first malformed line
     */
    public static Map<String, String> parse(String origin, String text) {
        Map<String, String> values = new LinkedHashMap<>();
        int number = 0;
        for (String line : text.lines().map(String::strip).toList()) {
            number++;
            if (SET.matcher(line).matches()) {
                String[] sides = line.split("=", 2);
                putLast(values, sides[0], sides[1]);
            } else if (UNSET.matcher(line).matches()) {
                putLast(values, line.split(" ")[1], "n");
            } else if (isMalformed(line)) {
                throw new BadInput(origin + ":" + number + ": found '" + Output.oneLine(line)
                        + "', expected CONFIG_NAME=VALUE or '# CONFIG_NAME is not set'");
            }
        }
        return values;
    }

    private static boolean isMalformed(String line) {
        if (line.startsWith("#")) {
            // A comment is fine, unless it starts like a setting, as in "# CONFIG_SWAP is not set yet".
            return UNSET.matcher(line).lookingAt();
        }
        return !line.isEmpty();
    }

    private static void putLast(Map<String, String> values, String option, String value) {
        values.remove(option);
        values.put(option, value);
    }

    public ConfigRequest without(Set<String> options) {
        Map<String, String> remaining = new LinkedHashMap<>(userValues);
        options.forEach(remaining::remove);
        return new ConfigRequest(nameForMessages, remaining, isFullConfig, debug);
    }

    public boolean isSetByFragment(String option) {
        return !isFullConfig && userValues.containsKey(option);
    }

    public List<String> required() {
        List<String> required = new ArrayList<>(KernelConfig.required());
        required.addAll(debug.options());
        return required;
    }

    public String text(Collection<String> extra) {
        Map<String, String> defaults = parse("default config", KernelConfig.defaultFragment());
        Map<String, String> values = isFullConfig ? adaptFull(defaults) : addFragment(defaults);
        Stream.of(extra, required()).flatMap(Collection::stream).forEach(option -> putLast(values, option, "y"));
        StringBuilder text = new StringBuilder();
        values.forEach((option, value) ->
                text.append(value.equals("n") ? "# " + option + " is not set\n" : option + "=" + value + "\n"));
        return text.toString();
    }

    private Map<String, String> addFragment(Map<String, String> values) {
        // allnoconfig switches off only options with a prompt. This gives the partition parsers one.
        values.put("CONFIG_PARTITION_ADVANCED", "y");
        // The default config has 39-bit virtual addresses, which exist only with 4K pages.
        if ("y".equals(userValues.get("CONFIG_ARM64_16K_PAGES"))
                || "y".equals(userValues.get("CONFIG_ARM64_64K_PAGES"))) {
            values.remove("CONFIG_ARM64_VA_BITS_39");
            values.put("CONFIG_ARM64_VA_BITS_48", "y");
        }
        userValues.forEach((option, value) -> putLast(values, option, value));
        return values;
    }

    /** pagetwin builds no modules, so an {@code =m} option that the default config names too is built in. */
    private Map<String, String> adaptFull(Map<String, String> defaults) {
        Map<String, String> values = new LinkedHashMap<>(userValues);
        values.replaceAll((option, value) -> value.equals("m") && defaults.containsKey(option) ? "y" : value);
        ADDED_TO_FULL_CONFIG.forEach(option -> values.put(option, "y"));
        // pagetwin passes its own flags for debug information.
        values.keySet().removeIf(option -> option.startsWith("CONFIG_DEBUG_INFO"));
        // These options name files that exist only on the machine where the config was made.
        withConfigPrefix("SYSTEM_TRUSTED_KEYS SYSTEM_REVOCATION_KEYS MODULE_SIG_KEY INITRAMFS_SOURCE")
                .forEach(values::remove);
        return values;
    }
}
