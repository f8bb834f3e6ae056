package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Chooses the options that the changed code of a series needs. Every version of the series is built with them. */
final class NeededOptions {
    private final UnaryOperator<String> files;
    private final ConfigRequest request;
    private final List<String> added;
    private final List<Formula> guards;
    private final Set<Formula> wanted = new LinkedHashSet<>();

    /** Runs the kernel's own Kconfig tool. */
    @FunctionalInterface
    interface Resolver {
        /**
         * The values in the patched kernel's .config, if these options are asked for too.
         *
         * @throws IOException if the config cannot be written or read back
         */
        Map<String, String> resolve(Collection<String> options) throws IOException;
    }

    /** {@code added} are the options that the series defines. */
    NeededOptions(Path tree, Series series, ConfigRequest request, List<String> added) {
        files = path -> {
            try {
                return Snapshot.read(tree, series.patched(), path).text();
            } catch (IOException e) {
                throw Directories.failed(tree.resolve(path), e);
            }
        };
        this.request = request;
        this.added = added.stream().filter(option -> !request.pins(option)).toList();
        Set<String> enabled = enabledIn(ConfigRequest.parse(request.origin(), request.text(List.of())));
        for (String option : this.added) {
            wanted.add(new Formula.Literal(option, true));
        }
        guards = Guards.ofChanges(series, files);
        wanted.addAll(guards);
        // Most series need nothing, and that is known without Kconfig.
        wanted.removeIf(guard -> guard.lacks(option -> enabled.contains(option) || Kconfig.ALWAYS.contains(option))
                .map(Set::isEmpty)
                .orElse(true));
    }

    /** Returns whether the series may need any option. If not, Kconfig need not run. */
    boolean possible() {
        return !wanted.isEmpty();
    }

    /** Returns a cache key that is equal for series with the same conditions and config. */
    String key() {
        return Digest.of(guards.toString(), request.text(added));
    }

    /** Returns the needed options, sorted, without those that the series itself defines. */
    List<String> choose(Resolver tool) throws IOException {
        Kconfig kconfig = Kconfig.of(files);
        Predicate<String> allowed = option ->
                added.contains(option) || !refused(option) && kconfig.isUsed(option) && kconfig.isSafe(option);
        Set<String> chosen = new TreeSet<>(added);
        Set<String> enabled = enabledIn(tool.resolve(chosen));
        Set<Set<String>> tried = new HashSet<>();
        for (Formula guard : wanted) {
            Set<String> switches = kconfig.switchesFor(guard, enabled, allowed).orElse(Set.of());
            Set<String> attempt = new TreeSet<>(chosen);
            if (attempt.addAll(switches) && tried.add(attempt)) {
                Set<String> result = enabledIn(tool.resolve(attempt));
                // The #else of an option may be more than a stub.
                if (countSatisfied(List.of(guard), result) > 0
                        && countSatisfied(guards, result) >= countSatisfied(guards, enabled)
                        && harmless(enabled, result)) {
                    chosen = attempt;
                    enabled = result;
                }
            }
        }
        return chosen.stream().filter(option -> !added.contains(option)).toList();
    }

    private static long countSatisfied(List<Formula> guards, Set<String> enabled) {
        return guards.stream()
                .filter(guard ->
                        guard.lacks(enabled::contains).filter(Set::isEmpty).isPresent())
                .count();
    }

    private boolean refused(String option) {
        return "n".equals(request.user().get(option));
    }

    /** Returns whether a new config keeps all requested options, and has selected no refused or disturbing one. */
    private boolean harmless(Set<String> before, Set<String> after) {
        Set<String> asked = enabledIn(ConfigRequest.parse(request.origin(), request.text(added)));
        return before.stream().filter(asked::contains).allMatch(after::contains)
                && after.stream()
                        .filter(option -> !before.contains(option) && !added.contains(option))
                        .noneMatch(option -> refused(option) || Kconfig.disturbs(option));
    }

    private static Set<String> enabledIn(Map<String, String> config) {
        Set<String> enabled = new HashSet<String>(config.keySet());
        enabled.removeIf(option -> config.getOrDefault(option, "n").matches("[nm]"));
        return enabled;
    }
}
