package dev.pagetwin.checker.linux.kbuild;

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
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads just enough Kconfig to switch an option on. The kernel's own tool decides whether that worked. */
public final class Kconfig {
    /** No config of arm64 is without them. */
    static final Set<String> ALWAYS = Set.of("CONFIG_ARM64", "CONFIG_64BIT", "CONFIG_MMU", "CONFIG_SMP");

    private static final Pattern DISTURBING = Pattern.compile("CONFIG_("
            // They slow the guest severalfold, or keep freed memory, which would count as leaked.
            + "KASAN|KCSAN|KFENCE|UBSAN|KCOV|GCOV_KERNEL|LOCKDEP|FUNCTION_TRACER|DEBUG_(KMEMLEAK|OBJECTS)"
            // They hide stale data, or change what the checks count on.
            + "|\\w+_(DEFAULT_ON|ENABLE_DEFAULT|ENABLED_BY_DEFAULT)|NO_PAGE_MAPCOUNT|SLUB_(TINY|DEBUG_ON)"
            + "|(RANDOM_KMALLOC|KMALLOC_PARTITION)_CACHES|SLAB_BUCKETS|PREEMPT_RT|ARM64_SW_TTBR0_PAN"
            // Tests warn on purpose, and the rest needs tools that set-up does not fetch.
            + "|KUNIT|COMPILE_TEST|RUST|GCC_PLUGINS|DEBUG_INFO_BTF|MODULE_SIG)");

    /** The guest never gains or loses memory, or starts a monitor, a module or a 32-bit program. */
    private static final Pattern UNUSED = Pattern.compile("CONFIG_(MEMORY_HOTPLUG"
            + "|KEXEC\\w*|CRASH_DUMP|EFI|XEN|DAMON|BPF_SYSCALL|PERF_EVENTS|FTRACE|MODULES|COMPAT|MEMCG_V1)");

    /** Nor has it a network, or other devices and file systems than these. */
    private static final Pattern UNUSED_DIRECTORY = Pattern.compile(
            "(net|sound|samples|security/\\w+|drivers(?!/block/zram/|/base/)|fs/(?!proc/|ext4/|iomap/)\\w+)/.*");

    private static final Pattern WORD = Pattern.compile("\\$\\(.*\\)|\".*?\"|\\w+|&&|\\|\\||!=|\\S");

    /**
     * A prompt, a default or a select.
     *
     * @param dependencies those of its entry, which may follow it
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

    static Kconfig read(Path tree, Overlay overlay, Collection<String> paths) throws IOException {
        Kconfig kconfig = new Kconfig();
        for (String path : paths) {
            if (isKconfig(path) && !path.matches("arch/(?!arm64/).*/.*|scripts/kconfig/.*")) {
                kconfig.parse(path, Snapshot.read(tree, overlay, path).text(), any -> "", new ArrayDeque<>());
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

    private void parse(String path, String text, UnaryOperator<String> tree, Deque<List<String>> blocks) {
        List<String> needs = new ArrayList<>();
        String name = "";
        boolean choice = false;
        for (String line : statements(text)) {
            String[] words = line.split(" ", 2);
            String rest = words.length > 1 ? words[1].strip() : "";
            switch (words[0]) {
                case "config", "menuconfig" -> {
                    name = "CONFIG_" + rest;
                    definedIn.putIfAbsent(name, path);
                    needs = new ArrayList<>();
                    blocks.forEach(needs::addAll);
                    if (choice) {
                        choices.add(name);
                    }
                }
                case "if", "menu", "choice" -> {
                    name = "";
                    choice |= words[0].equals("choice");
                    needs = new ArrayList<>(List.of(rest));
                    blocks.push(needs);
                }
                case "endif", "endmenu", "endchoice" -> {
                    choice &= !words[0].equals("endchoice");
                    blocks.poll();
                }
                case "source" -> {
                    String file = rest.replace("\"", "").replace("$(SRCARCH)", "arm64");
                    if (file.matches("(\\w[\\w.-]*/)*Kconfig[\\w.-]*") && sourced.add(file)) {
                        parse(file, tree.apply(file), tree, blocks);
                    }
                }
                case "comment" -> needs = new ArrayList<>();
                case "depends" -> needs.add(rest.replaceFirst("on\\b", ""));
                default -> attribute(name, words[0], rest, needs);
            }
        }
    }

    private void attribute(String name, String keyword, String rest, List<String> needs) {
        int at = rest.indexOf(" if ", rest.startsWith("\"") ? rest.indexOf('"', 1) : 0);
        String value = (at < 0 ? rest : rest.substring(0, at)).strip();
        String condition = at < 0 ? "" : rest.substring(at + " if ".length());
        if (keyword.endsWith("bool") || keyword.endsWith("tristate")) {
            switches.add(name);
        }
        if (keyword.equals("select")) {
            properties("CONFIG_" + value)
                    .add(new Property(false, List.of(name.replace("CONFIG_", ""), condition), List.of()));
        } else if (keyword.startsWith("def")) {
            properties(name).add(new Property(false, List.of(value, condition), needs));
        } else if (!value.isEmpty() && List.of("bool", "tristate", "prompt").contains(keyword)) {
            properties(name).add(new Property(true, List.of(condition), needs));
        }
    }

    private List<Property> properties(String option) {
        return properties.computeIfAbsent(option, any -> new ArrayList<>());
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

    boolean isSwitch(String option) {
        return switches.contains(option);
    }

    /** False if nothing in the guest would run the option's code. */
    public boolean isUsed(String option) {
        return !UNUSED.matcher(option).matches()
                && !UNUSED_DIRECTORY.matcher(definedIn.getOrDefault(option, "")).matches();
    }

    /** Whether it may be switched on unasked. A choice, such as the page size, is the user's. */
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
        return condition.lacks(on::contains).flatMap(any -> condition.solve(one -> switchesFor(one, known, allowed)));
    }

    private Optional<Set<String>> switchesFor(
            Formula.Literal literal, Map<String, Optional<Set<String>>> known, Predicate<String> allowed) {
        String option = literal.name();
        if (!literal.on() || !option.startsWith("CONFIG_")) {
            return ALWAYS.contains(option) ? Optional.empty() : Optional.of(Set.of());
        }
        boolean prompt = properties(option).stream().anyMatch(Property::prompt);
        // The entry also ends a cycle. COMPILE_TEST only lets the drivers of other machines in.
        if (known.putIfAbsent(option, Optional.empty()) == null
                && !option.equals("CONFIG_COMPILE_TEST")
                && (!prompt || allowed.test(option))) {
            // With allnoconfig, a prompt hides the defaults.
            Optional<Set<String>> asked = any(option, true)
                    .solve(one -> switchesFor(one, known, allowed))
                    .map(others ->
                            Stream.concat(others.stream(), Stream.of(option)).collect(Collectors.toSet()));
            known.put(option, asked.or(() -> any(option, false).solve(one -> switchesFor(one, known, allowed))));
        }
        return known.getOrDefault(option, Optional.empty());
    }

    private Formula any(String option, boolean prompt) {
        return new Formula.Any(properties(option).stream()
                .filter(one -> one.prompt == prompt)
                .<Formula>map(one -> new Formula.All(Stream.concat(one.conditions.stream(), one.dependencies.stream())
                        .map(Kconfig::formula)
                        .toList()))
                .toList());
    }
}
