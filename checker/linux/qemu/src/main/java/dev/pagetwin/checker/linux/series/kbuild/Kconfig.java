package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.series.patch.Overlay;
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
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Reads just enough Kconfig to switch an option on. The kernel's own tool decides whether that worked. */
public final class Kconfig {
    /** The options that every arm64 config has. */
    static final Set<String> ALWAYS = Set.of("CONFIG_ARM64", "CONFIG_64BIT", "CONFIG_MMU", "CONFIG_SMP");

    /** The options that would spoil a check if they were switched on unasked. */
    private static final Pattern DISTURBING = Pattern.compile("CONFIG_("
            // These options slow the guest severalfold, or keep freed memory, which would count as leaked.
            + "KASAN|KCSAN|KFENCE|UBSAN|KCOV|GCOV_KERNEL|LOCKDEP|FUNCTION_TRACER|DEBUG_(KMEMLEAK|OBJECTS)"
            // These options hide stale data, or change what the checks count on.
            + "|\\w+_(DEFAULT_ON|ENABLE_DEFAULT|ENABLED_BY_DEFAULT)|NO_PAGE_MAPCOUNT|SLUB_(TINY|DEBUG_ON)"
            + "|(RANDOM_KMALLOC|KMALLOC_PARTITION)_CACHES|SLAB_BUCKETS|PREEMPT_RT|ARM64_SW_TTBR0_PAN"
            // Tests warn on purpose, and the rest needs tools that set-up does not fetch.
            + "|KUNIT|COMPILE_TEST|RUST|GCC_PLUGINS|DEBUG_INFO_BTF|MODULE_SIG)");

    /** The options whose code never runs: the guest has no hotplug, monitors, modules or 32-bit programs. */
    private static final Pattern UNUSED = Pattern.compile("CONFIG_(MEMORY_HOTPLUG"
            + "|KEXEC\\w*|CRASH_DUMP|EFI|XEN|DAMON|BPF_SYSCALL|PERF_EVENTS|FTRACE|MODULES|COMPAT|MEMCG_V1)");

    /** The directories of networking, and of the devices and file systems that the guest lacks. */
    private static final Pattern UNUSED_DIRECTORY = Pattern.compile(
            "(net|sound|samples|security/\\w+|drivers(?!/block/zram/|/base/)|fs/(?!proc/|ext4/|iomap/)\\w+)/.*");

    private static final Pattern WORD = Pattern.compile("\\$\\(.*\\)|\".*?\"|\\w+|&&|\\|\\||!=|\\S");

    /**
     * A prompt, a default or a select.
     *
     * @param dependencies the dependencies of the Kconfig entry, which may come after this property
     */
    private record Property(boolean prompt, List<String> conditions, List<String> dependencies) {}

    private final Set<String> switches = new TreeSet<>();
    private final Set<String> choices = new HashSet<>();
    private final Map<String, String> definedIn = new HashMap<>();
    private final Map<String, List<Property>> properties = new HashMap<>();
    private final Set<String> sourced = new HashSet<>();

    static boolean isKconfig(String path) {
        return path.startsWith("Kconfig", path.lastIndexOf('/') + 1);
    }

    /** Reads only the Kconfig files among some paths, without following their {@code source} lines. */
    static Kconfig read(Path tree, Overlay overlay, Collection<String> paths) throws IOException {
        Kconfig kconfig = new Kconfig();
        for (String path : paths) {
            if (isKconfig(path) && !path.matches("arch/(?!arm64/).*/.*|scripts/kconfig/.*")) {
                kconfig.parse(path, Snapshot.read(tree, overlay, path).text(), unused -> "", new ArrayDeque<>());
            }
        }
        return kconfig;
    }

    /** All options of arm64. {@code tree} gives the text of a file; empty if there is none. */
    public static Kconfig of(UnaryOperator<String> tree) {
        Kconfig kconfig = new Kconfig();
        kconfig.parse("Kconfig", tree.apply("Kconfig"), tree, new ArrayDeque<>());
        return kconfig;
    }

    /**
     * Reads one Kconfig file.
     *
     * @param blocks the dependencies of each enclosing {@code if}, menu and choice
     */
    private void parse(String path, String text, UnaryOperator<String> tree, Deque<List<String>> blocks) {
        List<String> dependencies = new ArrayList<>();
        String name = "";
        boolean inChoice = false;
        for (String line : statements(text)) {
            String[] words = line.split(" ", 2);
            String rest = words.length > 1 ? words[1].strip() : "";
            switch (words[0]) {
                case "config", "menuconfig" -> {
                    name = "CONFIG_" + rest;
                    definedIn.putIfAbsent(name, path);
                    dependencies = new ArrayList<>();
                    blocks.forEach(dependencies::addAll);
                    if (inChoice) {
                        choices.add(name);
                    }
                }
                case "if", "menu", "choice" -> {
                    name = "";
                    inChoice |= words[0].equals("choice");
                    dependencies = new ArrayList<>(List.of(rest));
                    blocks.push(dependencies);
                }
                case "endif", "endmenu", "endchoice" -> {
                    inChoice &= !words[0].equals("endchoice");
                    blocks.poll();
                }
                case "source" -> {
                    String file = rest.replace("\"", "").replace("$(SRCARCH)", "arm64");
                    if (file.matches("(\\w[\\w.-]*/)*Kconfig[\\w.-]*") && sourced.add(file)) {
                        parse(file, tree.apply(file), tree, blocks);
                    }
                }
                case "comment" -> dependencies = new ArrayList<>();
                case "depends" -> dependencies.add(rest.replaceFirst("on\\b", ""));
                default -> addAttribute(name, words[0], rest, dependencies);
            }
        }
    }

    private void addAttribute(String name, String keyword, String rest, List<String> dependencies) {
        int conditionStart = rest.indexOf(" if ", rest.startsWith("\"") ? rest.indexOf('"', 1) : 0);
        String value = (conditionStart < 0 ? rest : rest.substring(0, conditionStart)).strip();
        String condition = conditionStart < 0 ? "" : rest.substring(conditionStart + " if ".length());
        if (keyword.endsWith("bool") || keyword.endsWith("tristate")) {
            switches.add(name);
        }
        if (keyword.equals("select")) {
            properties("CONFIG_" + value)
                    .add(new Property(/* prompt= */ false, List.of(name.replace("CONFIG_", ""), condition), List.of()));
        } else if (keyword.startsWith("def")) {
            properties(name).add(new Property(/* prompt= */ false, List.of(value, condition), dependencies));
        } else if (!value.isEmpty() && List.of("bool", "tristate", "prompt").contains(keyword)) {
            properties(name).add(new Property(/* prompt= */ true, List.of(condition), dependencies));
        }
    }

    private List<Property> properties(String option) {
        return properties.computeIfAbsent(option, unused -> new ArrayList<>());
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

    /** Parses a Kconfig expression, in which options lack their prefix. */
    private static Formula formula(String expression) {
        return Formula.parse(
                WORD.matcher(expression.replaceAll("(?<!!)= *y\\b", ""))
                        .results()
                        .map(MatchResult::group)
                        .map(word -> word.matches("(?![ym]$|\\d+$|0x)\\w+") ? "CONFIG_" + word : word)
                        .toList(),
                true);
    }

    Set<String> addedSince(Kconfig base) {
        Set<String> added = new TreeSet<>(definedIn.keySet());
        added.removeIf(base.definedIn::containsKey);
        return added;
    }

    /** Returns whether an option is a bool or a tristate. */
    boolean isSwitch(String option) {
        return switches.contains(option);
    }

    /** Returns whether anything in the guest could run an option's code. */
    public boolean isUsed(String option) {
        return !UNUSED.matcher(option).matches()
                && !UNUSED_DIRECTORY.matcher(definedIn.getOrDefault(option, "")).matches();
    }

    /** Returns whether an option may be switched on unasked. A choice, such as the page size, is the user's. */
    boolean isSafe(String option) {
        return !choices.contains(option) && !disturbs(option);
    }

    static boolean disturbs(String option) {
        return DISTURBING.matcher(option).matches();
    }

    /**
     * The options with a prompt that a config needs, besides those that are {@code on}, for a condition to hold. Empty
     * if those that are {@code allowed} do not suffice. Comparisons and conflicts are left to the tool.
     */
    public Optional<Set<String>> switchesFor(Formula condition, Set<String> on, Predicate<String> allowed) {
        Map<String, Optional<Set<String>>> known = new HashMap<>();
        on.forEach(option -> known.put(option, Optional.of(Set.of())));
        if (condition.lacks(on::contains).isEmpty()) {
            return Optional.empty();
        }
        return condition.solve(literal -> switchesFor(literal, known, allowed));
    }

    private Optional<Set<String>> switchesFor(
            Formula.Literal literal, Map<String, Optional<Set<String>>> known, Predicate<String> allowed) {
        String option = literal.name();
        if (!literal.on() || !option.startsWith("CONFIG_")) {
            return ALWAYS.contains(option) ? Optional.empty() : Optional.of(Set.of());
        }
        if (!known.containsKey(option)) {
            // The provisional answer ends a cycle of dependencies.
            known.put(option, Optional.empty());
            known.put(option, switchesToEnable(option, known, allowed));
        }
        return known.getOrDefault(option, Optional.empty());
    }

    /**
     * Tries an option's prompts first, since they hide its defaults from allnoconfig, and then its defaults and
     * selects.
     */
    private Optional<Set<String>> switchesToEnable(
            String option, Map<String, Optional<Set<String>>> known, Predicate<String> allowed) {
        boolean hasPrompt = properties(option).stream().anyMatch(Property::prompt);
        // COMPILE_TEST only lets the drivers of other machines in.
        if (option.equals("CONFIG_COMPILE_TEST") || hasPrompt && !allowed.test(option)) {
            return Optional.empty();
        }
        Optional<Set<String>> forPrompt =
                anyProperty(option, /* prompt= */ true).solve(literal -> switchesFor(literal, known, allowed));
        if (forPrompt.isEmpty()) {
            return anyProperty(option, /* prompt= */ false).solve(literal -> switchesFor(literal, known, allowed));
        }
        Set<String> options = new HashSet<>(forPrompt.get());
        options.add(option);
        return Optional.of(options);
    }

    /** Returns the condition that one of an option's prompts applies, or else one of its defaults and selects. */
    private Formula anyProperty(String option, boolean prompt) {
        List<Formula> alternatives = new ArrayList<>();
        for (Property property : properties(option)) {
            if (property.prompt() == prompt) {
                List<String> expressions = new ArrayList<>(property.conditions());
                expressions.addAll(property.dependencies());
                alternatives.add(new Formula.All(
                        expressions.stream().map(Kconfig::formula).toList()));
            }
        }
        return new Formula.Any(alternatives);
    }
}
