package dev.pagetwin.checker.linux.series.kbuild.files;

import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The names of the options that some Kconfig files define, to tell which of them a series adds. */
public final class Kconfig {
    private final Set<String> boolAndTristateOptions = new TreeSet<>();
    private final Set<String> allOptions = new HashSet<>();

    /** Whether the name of a file starts with {@code Kconfig}. */
    public static boolean isKconfig(String path) {
        return path.startsWith("Kconfig", path.lastIndexOf('/') + 1);
    }

    /**
     * Reads only the Kconfig files among some paths, without following their {@code source} lines.
     *
     * @throws IOException if a file cannot be accessed
     */
    public static Kconfig read(Path tree, Overlay overlay, Collection<String> paths) throws IOException {
        Kconfig kconfig = new Kconfig();
        for (String path : paths) {
            // scripts/kconfig has only test data, and other architectures do not matter.
            if (isKconfig(path) && !path.matches("arch/(?!arm64/).*/.*|scripts/kconfig/.*")) {
                kconfig.parse(VersionFiles.read(tree, overlay, path).text());
            }
        }
        return kconfig;
    }

    private void parse(String text) {
        // The option whose attributes are being read. A choice has a type too, but is no option.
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

    /** The lines without comments and help texts. */
    private static List<String> statements(String text) {
        List<String> statements = new ArrayList<>();
        // The indentation of the help text that is being skipped, or 0. The text ends at a line with less.
        int helpIndent = 0;
        boolean helpStarts = false;
        for (String line :
                text.replace("\\\n", " ").replace("\t", " ".repeat(8)).split("\n")) {
            if (!line.isBlank()) {
                int indent = line.length() - line.stripLeading().length();
                if (helpStarts) {
                    helpIndent = indent;
                } else if (indent < helpIndent) {
                    helpIndent = 0;
                }
                helpStarts = helpIndent == 0 && line.strip().equals("help");
                if (helpIndent == 0) {
                    statements.add(line.split("#", 2)[0].strip());
                }
            }
        }
        return statements;
    }

    /** Returns the options that these files define, and those of {@code base} do not. */
    public Set<String> addedSince(Kconfig base) {
        Set<String> added = new TreeSet<>(allOptions);
        added.removeIf(base.allOptions::contains);
        return added;
    }

    /** Returns whether an option is a bool or a tristate. */
    public boolean isBoolOrTristate(String option) {
        return boolAndTristateOptions.contains(option);
    }
}
