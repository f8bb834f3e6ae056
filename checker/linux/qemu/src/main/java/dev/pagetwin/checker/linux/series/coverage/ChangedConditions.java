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

/** Finds the branch instructions of the conditions that a series has changed. */
final class ChangedConditions {
    private static final Set<String> OPERATORS = Set.of("?", "&&", "||");
    private static final Pattern ASSERTION = Pattern.compile("\\w*(BUG|WARN)(_\\w+)?");

    private final PatchedTree tree;
    private final LineTable table;
    private final Set<SourceLine> conditionLines = new HashSet<>();
    private final BitSet conditionInstructions = new BitSet();

    ChangedConditions(PatchedTree tree, LineTable table) {
        this.tree = tree;
        this.table = table;
    }

    void add(String path, int line) {
        SourceFile file = tree.patchedFile(path);
        for (int index : file.unitIndexesOnLines(line, line).toArray()) {
            Unit unit = file.units().get(index);
            if (unit.is(Unit.Kind.CONTROL) || !Collections.disjoint(unit.words(), OPERATORS)) {
                for (int number = unit.first(); number <= unit.last(); number++) {
                    conditionLines.add(new SourceLine(path, number));
                }
                table.instructions(path, unit.first(), unit.last()).forEach(conditionInstructions::set);
            }
        }
    }

    /**
     * Includes functions inlined into a condition, but no assertions: a correct kernel always takes those the same way.
     */
    BitSet branches(SourceLookup sourceLookup) {
        BitSet branches = new BitSet();
        if (conditionInstructions.isEmpty()) {
            return branches;
        }
        // A branch's inline chain is its own source line, followed by the line of each inlined call around it.
        var inlineChainByBranch = sourceLookup.conditionalBranches().inFunctionsContaining(conditionInstructions);
        inlineChainByBranch.forEach((branch, inlineChain) -> {
            boolean isInChangedCondition = !Collections.disjoint(inlineChain, conditionLines);
            if (isInChangedCondition && !hasAssertion(inlineChain.get(0))) {
                branches.set(branch);
            }
        });
        return branches;
    }

    private boolean hasAssertion(SourceLine place) {
        String path = place.path();
        int line = place.number();
        return tree.compiledPaths().contains(path)
                && tree.patchedFile(path).words(line, line).stream().anyMatch(ASSERTION.asMatchPredicate());
    }
}
