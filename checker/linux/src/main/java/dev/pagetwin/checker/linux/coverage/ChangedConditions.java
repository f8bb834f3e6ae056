package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.common.csyntax.SourceFile;
import dev.pagetwin.checker.common.csyntax.Unit;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Finds the branch instructions of the conditions that a series has changed. */
final class ChangedConditions {
    private static final Set<String> OPERATORS = Set.of("?", "&&", "||");
    private static final Pattern ASSERTION = Pattern.compile("\\w*(BUG|WARN)(_\\w+)?");

    private final PatchedTree tree;
    private final LineTable table;
    private final Set<String> places = new HashSet<>();
    private final BitSet starts = new BitSet();

    ChangedConditions(PatchedTree tree, LineTable table) {
        this.tree = tree;
        this.table = table;
    }

    /** Adds a changed line, if it belongs to a condition. */
    void add(String path, int line) {
        SourceFile file = tree.file(path);
        file.on(line, line)
                .mapToObj(file.units()::get)
                .filter(unit -> unit.is(Unit.Kind.CONTROL) || !Collections.disjoint(unit.words(), OPERATORS))
                .forEach(unit -> {
                    IntStream.rangeClosed(unit.first(), unit.last()).forEach(one -> places.add(path + ":" + one));
                    table.instructions(path, unit.first(), unit.last()).forEach(starts::set);
                });
    }

    /** With those of the functions that are inlined there, but without assertions, which are to go one way only. */
    BitSet branches(Stacks stacks) {
        BitSet branches = new BitSet();
        if (!starts.isEmpty()) {
            stacks.branchesNear(starts).forEach((branch, inlined) -> {
                if (!Collections.disjoint(inlined, places) && !asserts(inlined.get(0))) {
                    branches.set(branch);
                }
            });
        }
        return branches;
    }

    private boolean asserts(String place) {
        String path = place.substring(0, place.lastIndexOf(':'));
        int line = Integer.parseInt(place.substring(path.length() + 1));
        return tree.inputs().contains(path)
                && tree.file(path).words(line, line).stream().anyMatch(ASSERTION.asMatchPredicate());
    }
}
