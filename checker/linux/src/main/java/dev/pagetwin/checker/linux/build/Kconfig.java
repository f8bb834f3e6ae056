package dev.pagetwin.checker.linux.build;

import dev.pagetwin.checker.linux.patch.Overlay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads just enough Kconfig to switch an option on. The kernel's own tool decides whether that worked. */
final class Kconfig {
    private final Set<String> switches = new TreeSet<>();
    private final Set<String> choices = new HashSet<>();
    private final Map<String, List<String>> dependencies = new HashMap<>();

    static boolean isKconfig(String path) {
        return path.startsWith("Kconfig", path.lastIndexOf('/') + 1);
    }

    static Kconfig read(Path tree, Overlay overlay, Collection<String> paths) throws IOException {
        Kconfig kconfig = new Kconfig();
        for (String path : paths) {
            if (isKconfig(path) && !path.matches("arch/(?!arm64/).*/.*|scripts/kconfig/.*")) {
                kconfig.parse(Snapshot.read(tree, overlay, path).text());
            }
        }
        return kconfig;
    }

    private void parse(String text) {
        Deque<List<String>> blocks = new ArrayDeque<>();
        List<String> needs = new ArrayList<>();
        String name = "";
        boolean choice = false;
        for (String line : statements(text)) {
            String[] words = line.split("\\s+", 2);
            String rest = words.length > 1 ? words[1] : "";
            switch (words[0]) {
                case "config", "menuconfig" -> {
                    name = "CONFIG_" + rest;
                    needs = dependencies.computeIfAbsent(name, key -> new ArrayList<>());
                    blocks.forEach(needs::addAll);
                    if (choice) {
                        choices.add(name);
                    }
                }
                case "if", "menu", "choice" -> {
                    name = "";
                    choice |= words[0].equals("choice");
                    needs = new ArrayList<>(conjuncts(rest));
                    blocks.push(needs);
                }
                case "endif", "endmenu", "endchoice" -> {
                    choice &= !words[0].equals("endchoice");
                    blocks.poll();
                }
                case "comment" -> needs = new ArrayList<>();
                case "depends" -> needs.addAll(conjuncts(rest.replaceFirst("on\\s+", "")));
                case "bool", "tristate", "def_bool", "def_tristate" -> switches.add(name);
                default -> {}
            }
        }
    }

    /** The lines without comments and help texts. */
    private static List<String> statements(String text) {
        List<String> statements = new ArrayList<>();
        int helpIndent = 0;
        boolean helpStarts = false;
        for (String line :
                text.replace("\\\n", " ").replace("\t", " ".repeat(8)).split("\n")) {
            if (!line.isBlank()) {
                int indent = line.length() - line.stripLeading().length();
                helpIndent = helpStarts ? indent : indent < helpIndent ? 0 : helpIndent;
                helpStarts = helpIndent == 0 && line.strip().equals("help");
                if (helpIndent == 0) {
                    statements.add(line.split("#", 2)[0].strip());
                }
            }
        }
        return statements;
    }

    /** The plain options of {@code A && B && (C || D)}: A and B. */
    private static List<String> conjuncts(String expression) {
        String outer = expression.replaceAll("\\(.*\\)", "()");
        return outer.contains("||")
                ? List.of()
                : Stream.of(outer.split("&&"))
                        .map(term -> "CONFIG_" + term.strip().replace("=y", ""))
                        .filter(term -> term.matches("CONFIG_\\w+"))
                        .toList();
    }

    Set<String> addedSince(Kconfig base) {
        Set<String> added = new TreeSet<>(dependencies.keySet());
        added.removeIf(base.dependencies::containsKey);
        return added;
    }

    boolean isSwitch(String option) {
        return switches.contains(option);
    }

    /** Collects an option's dependencies that are {@code off}. Leaves choices, such as the page size, alone. */
    void collectDependencies(String option, Predicate<String> off, Set<String> found) {
        for (String needed : dependencies.getOrDefault(option, List.of())) {
            if (off.test(needed)
                    && !choices.contains(needed)
                    && !needed.equals("CONFIG_COMPILE_TEST")
                    && found.add(needed)) {
                collectDependencies(needed, off, found);
            }
        }
    }
}
