package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The names of the options that a set of Kconfig files defines. */
final class Kconfig {
    private final Set<String> boolAndTristateOptions = new TreeSet<>();
    private final Set<String> allOptions = new HashSet<>();

    static boolean isKconfig(String path) {
        return path.startsWith("Kconfig", path.lastIndexOf('/') + 1);
    }

    /**
     * Reads the Kconfig files among {@code paths}. {@code source} lines are not followed.
     *
     * @throws IOException if a file cannot be accessed
     */
    static Kconfig read(Path tree, Overlay overlay, Collection<String> paths) throws IOException {
        Kconfig kconfig = new Kconfig();
        for (String path : paths) {
            // Skip all architectures but arm64, and scripts/kconfig, whose Kconfig files are only test data.
            if (isKconfig(path) && !path.matches("arch/(?!arm64/).*/.*|scripts/kconfig/.*")) {
                kconfig.parse(VersionFiles.read(tree, overlay, path).text());
            }
        }
        return kconfig;
    }

    private void parse(String text) {
        // Empty in a "choice", whose "bool" line belongs to no option.
        String name = "";
        for (String line : statements(text)) {
            String[] words = line.split(" ", 2);
            String keyword = words[0];
            if (keyword.matches("(menu)?config") && words.length > 1) {
                name = "CONFIG_" + words[1].strip();
                allOptions.add(name);
            } else if (keyword.equals("choice")) {
                name = "";
            } else if (keyword.matches("(def_)?(bool|tristate)")) {
                boolAndTristateOptions.add(name);
            }
        }
    }

    private static List<String> statements(String text) {
        String normalized = text.replace("\\\n", " ").replace("\t", " ".repeat(8));
        List<String> statements = new ArrayList<>();
        // 0 outside a help text, which ends at the first line indented less than its own first line.
        int helpIndent = 0;
        boolean previousLineWasHelp = false;
        for (String line : normalized.split("\n")) {
            if (line.isBlank()) {
                continue;
            }
            int indent = line.length() - line.stripLeading().length();
            if (previousLineWasHelp) {
                helpIndent = indent;
            } else if (indent < helpIndent) {
                helpIndent = 0;
            }
            boolean isStatement = helpIndent == 0;
            if (isStatement) {
                statements.add(line.split("#", 2)[0].strip());
            }
            previousLineWasHelp = isStatement && line.strip().equals("help");
        }
        return statements;
    }

    Set<String> addedSince(Kconfig base) {
        Set<String> added = new TreeSet<>(allOptions);
        added.removeIf(base.allOptions::contains);
        return added;
    }

    boolean isBoolOrTristate(String option) {
        return boolAndTristateOptions.contains(option);
    }
}
