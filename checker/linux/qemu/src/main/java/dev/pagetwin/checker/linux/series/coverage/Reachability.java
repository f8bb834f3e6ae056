package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds changed code that no test can run: every chain of callers ends at a function that nothing refers to, or at a
 * system call or file that the guest never uses. In any doubt the code counts as reachable.
 */
final class Reachability {

    private final PatchedTree tree;
    private final LineTable table;
    private final CompiledCode compiledCode;
    private final BitSet executed;
    private final Predicate<KnobDeclaration> isUsedByRun;
    private final Map<SourceLine, Optional<Reason>> reasonByFunction = new HashMap<>();
    private final Map<Set<Integer>, Optional<Reason>> reasonByInstructions = new HashMap<>();

    Reachability(
            PatchedTree tree,
            LineTable table,
            CompiledCode compiledCode,
            BitSet executed,
            Predicate<KnobDeclaration> isUsedByRun) {
        this.tree = tree;
        this.table = table;
        this.compiledCode = compiledCode;
        this.executed = executed;
        this.isUsedByRun = isUsedByRun;
    }

    /** Empty if the function or an inlined copy may run, or no reason is found. */
    Optional<Reason> whyUnreachable(SourceFunction function) {
        return reasonByFunction.computeIfAbsent(new SourceLine(function.path(), function.first()), _ -> {
            CallerSearch search = newSearch();
            return search.canRunFunction(function) ? Optional.<Reason>empty() : search.reasonFromDeadEnds();
        });
    }

    /** Empty if one may run, or no reason is found. */
    Optional<Reason> whyUnreachable(Set<Integer> instructions) {
        return reasonByInstructions.computeIfAbsent(instructions, code -> {
            CallerSearch search = newSearch();
            return search.canRunInstructions(code) ? Optional.<Reason>empty() : search.reasonFromDeadEnds();
        });
    }

    private CallerSearch newSearch() {
        return new CallerSearch(tree, table, compiledCode, executed, isUsedByRun);
    }

    /** In a declaration, the name counts only after a parenthesis, as in {@code module_init(name)}. */
    static boolean usesName(Unit unit, String name) {
        int position = unit.words().indexOf(name);
        if (position < 0 || unit.name().equals(name) || unit.is(Unit.Kind.SIGNATURE, Unit.Kind.IF_DIRECTIVE)) {
            return false;
        }
        if (unit.is(Unit.Kind.DECLARATION)) {
            return unit.words().subList(0, position).contains("(");
        }
        return true;
    }
}
