package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import java.util.List;
import java.util.regex.Pattern;

/** A {@code --set PATH=VALUE}, which the guest writes at boot, before it creates its swap devices. */
public record Setting(String path, String value) {
    /** The punctuation allowed in a setting, which is safe between quotes in C and in a shell. */
    private static final String PUNCTUATION = "_./=+,:@~^!-";

    private static final Pattern SAFE_CHARACTERS = Pattern.compile("[A-Za-z0-9 " + PUNCTUATION + "]*");
    private static final Pattern PATH = Pattern.compile("((/proc)?/sys|/cgroup/programs)(/(?!\\.\\.?(/|$))[^/ ]+)+");

    /**
     * The executor writes these files, and the tests' expected results depend on them. Only the end of a path is
     * matched, because some have several paths.
     */
    private static final Pattern RESERVED_PATH = Pattern.compile(".*/("
            + String.join(
                    "|",
                    "khugepaged/scan_sleep_millisecs",
                    "ksm/run",
                    "lru_gen/enabled",
                    "zswap/parameters/enabled",
                    "swap/vma_ra_enabled",
                    "vm/page-cluster",
                    "kernel/numa_balancing",
                    "nr_(overcommit_)?hugepages(_mempolicy)?",
                    "zram[01]/disksize",
                    "make-it-fail")
            + ")");

    /** @throws BadInput if there are too many, or one is malformed or names a file that test programs set themselves */
    public static List<Setting> parse(List<String> arguments) {
        if (arguments.size() > Protocol.MAX_SETTINGS) {
            throw new BadInput(
                    "--set: is given " + arguments.size() + " times, and the limit is " + Protocol.MAX_SETTINGS);
        }
        return arguments.stream().map(Setting::parse).toList();
    }

    private static Setting parse(String text) {
        String[] parts = text.split("=", 2);
        if (parts.length < 2 || !SAFE_CHARACTERS.matcher(text).matches()) {
            throw refused(text, "expected PATH=VALUE of letters, digits, spaces and " + PUNCTUATION);
        }
        Setting setting = new Setting(parts[0], parts[1]);
        if (setting.path.length() >= Protocol.SETTING_PATH_SIZE
                || setting.line().length() >= Protocol.SETTING_LINE_SIZE) {
            // Both C strings need a byte for the final NUL, and the value needs another for its newline.
            throw refused(
                    text,
                    "too long, expected a path of at most " + (Protocol.SETTING_PATH_SIZE - 1)
                            + " characters and a value of at most " + (Protocol.SETTING_LINE_SIZE - 2));
        }
        if (!PATH.matcher(setting.path).matches()) {
            throw refused(text, "expected a plain path below /sys or /proc/sys, or /cgroup/programs");
        }
        if (RESERVED_PATH.matcher(setting.path).matches()) {
            throw refused(text, "pagetwin's programs set this file themselves, so the value would not hold");
        }
        return setting;
    }

    private static BadInput refused(String text, String reason) {
        return new BadInput(Output.oneLine("--set " + text + ": " + reason));
    }

    public String line() {
        return value + "\n";
    }

    @Override
    public String toString() {
        return path + "=" + value;
    }
}
