package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.common.host.Resource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads {@code ignored.txt}: an unindented line has regexes separated by {@code " | "}, an indented one the reason. */
final class IgnoredObservables {
    private static final Pattern IGNORED = Pattern.compile(Resource.text(IgnoredObservables.class, "ignored.txt")
            .lines()
            .filter(line -> !line.isEmpty() && !line.startsWith("#") && !line.startsWith(" "))
            .map(line -> line.replace(" | ", "|"))
            .collect(Collectors.joining("|")));

    private static final Map<String, Boolean> IS_IGNORED = new ConcurrentHashMap<>();

    private IgnoredObservables() {}

    static boolean contains(String name) {
        return IS_IGNORED.computeIfAbsent(name, IGNORED.asMatchPredicate()::test);
    }
}
