package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Finds the branch instructions of the conditions that a series has changed. The caller passes each changed line to
 * {@link #add}, and then asks for the {@link #branches}. A condition is the head of a branch or loop, or a statement
 * with {@code ?}, {@code &&} or {@code ||}.
 */
final class ChangedConditions {
    private static final Set<String> OPERATORS = Set.of("?", "&&", "||");
    private static final Pattern ASSERTION = Pattern.compile("\\w*(BUG|WARN)(_\\w+)?");

    private final PatchedTree tree;
    private final LineTable table;
    private final Set<SourceLine> conditionLines = new HashSet<>();
    /** The instructions at which those conditions start. */
    private final BitSet starts = new BitSet();

    ChangedConditions(PatchedTree tree, LineTable table) {
        this.tree = tree;
        this.table = table;
    }

    /** Adds a changed line, if it belongs to a condition. */
    void add(String path, int line) {
        SourceFile file = tree.patchedFile(path);
        for (int index : file.unitIndexesOnLines(line, line).toArray()) {
            Unit unit = file.units().get(index);
            if (unit.is(Unit.Kind.CONTROL) || !Collections.disjoint(unit.words(), OPERATORS)) {
                for (int number = unit.first(); number <= unit.last(); number++) {
                    conditionLines.add(new SourceLine(path, number));
                }
                table.instructions(path, unit.first(), unit.last()).forEach(starts::set);
            }
        }
    }

    /**
     * The branches of the conditions and of the functions inlined there. Assertions are left out, since they go one way
     * only.
     */
    BitSet branches(Stacks stacks) {
        BitSet branches = new BitSet();
        if (!starts.isEmpty()) {
            stacks.conditionalBranches().inFunctionsContaining(starts).forEach((branch, inlineChain) -> {
                if (!Collections.disjoint(inlineChain, conditionLines) && !hasAssertion(inlineChain.get(0))) {
                    branches.set(branch);
                }
            });
        }
        return branches;
    }

    /** Whether a line has an assertion such as {@code VM_BUG_ON} or {@code WARN_ON_ONCE}. */
    private boolean hasAssertion(SourceLine place) {
        String path = place.path();
        int line = place.number();
        return tree.compiledPaths().contains(path)
                && tree.patchedFile(path).words(line, line).stream().anyMatch(ASSERTION.asMatchPredicate());
    }
}
