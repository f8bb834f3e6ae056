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
 * Finds the branch instructions of the conditions that a patch series has changed. The caller passes each changed line
 * to {@link #add}, and then asks for the {@link #branches}.
 *
 * <p>The source is read as {@link Unit}s, such as statements. A unit is a condition if it is the head of a branch or
 * loop ({@code CONTROL}), or if it contains {@code ?}, {@code &&} or {@code ||}.
 */
final class ChangedConditions {
    private static final Set<String> OPERATORS = Set.of("?", "&&", "||");
    private static final Pattern ASSERTION = Pattern.compile("\\w*(BUG|WARN)(_\\w+)?");

    private final PatchedTree tree;
    private final LineTable table;
    /** All source lines of the changed conditions. */
    private final Set<SourceLine> conditionLines = new HashSet<>();
    /** The instructions that the line table lists for those lines. They tell which functions to look in. */
    private final BitSet conditionInstructions = new BitSet();

    ChangedConditions(PatchedTree tree, LineTable table) {
        this.tree = tree;
        this.table = table;
    }

    /** Records the conditions on a changed line, if it has any. */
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
     * Returns the branch instructions of the changed conditions, including those of functions that are inlined into a
     * condition. The branch of an assertion is left out, since a correct kernel always takes it the same way.
     *
     * @param sourceLookup looks up the source lines of instructions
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

    /** Whether a line has an assertion such as {@code VM_BUG_ON} or {@code WARN_ON_ONCE}. */
    private boolean hasAssertion(SourceLine place) {
        String path = place.path();
        int line = place.number();
        return tree.compiledPaths().contains(path)
                && tree.patchedFile(path).words(line, line).stream().anyMatch(ASSERTION.asMatchPredicate());
    }
}
