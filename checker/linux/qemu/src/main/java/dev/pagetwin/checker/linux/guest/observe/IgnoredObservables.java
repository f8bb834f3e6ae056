package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.common.host.Resource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The observables that a {@link Behaviour} leaves out, which the resource {@code ignored.txt} lists. In that file, an
 * unindented line has regular expressions for names, separated by {@code " | "}. An indented line gives the reason.
 */
final class IgnoredObservables {
    private static final Pattern IGNORED = Pattern.compile(Resource.text(IgnoredObservables.class, "ignored.txt")
            .lines()
            .filter(line -> !line.isEmpty() && !line.startsWith("#") && !line.startsWith(" "))
            .map(line -> line.replace(" | ", "|"))
            .collect(Collectors.joining("|")));

    /** Caches whether a name matches {@link #IGNORED}. */
    private static final Map<String, Boolean> IS_IGNORED = new ConcurrentHashMap<>();

    private IgnoredObservables() {}

    static boolean contains(String name) {
        return IS_IGNORED.computeIfAbsent(name, IGNORED.asMatchPredicate()::test);
    }
}
