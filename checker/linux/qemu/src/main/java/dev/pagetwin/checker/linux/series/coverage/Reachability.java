package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import dev.pagetwin.checker.linux.series.coverage.knob.KnobDeclaration;
import dev.pagetwin.checker.linux.series.coverage.source.ExecutorSource;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds changed kernel code that no test can run. {@link PatchCoverage} exempts that code from the required coverage.
 * The tests run in a virtual machine, the <em>guest</em>. They make only certain system calls and open only certain
 * files, which {@link ExecutorSource} knows.
 *
 * <p>A {@link CallerSearch} follows each chain of callers. The code is unreachable if every chain has a dead end:
 *
 * <ul>
 *   <li>a function that nothing refers to, or
 *   <li>a system call, or the handler of a file in sysfs, procfs or the like, that the guest never uses.
 * </ul>
 *
 * <p>In any doubt the code counts as reachable. For example, a function in a table of operations is reachable as soon
 * as reachable code names the table.
 */
final class Reachability {

    private final PatchedTree tree;
    private final LineTable table;
    private final CompiledCode compiledCode;
    /** The instructions that have run, numbered as in the {@link LineTable}. */
    private final BitSet executed;
    /** Tells whether a setting, such as a sysfs file, counts as used: the run sets it, or it is new and writable. */
    private final Predicate<KnobDeclaration> isUsedByRun;
    /** The cached answers for functions, by their first lines. */
    private final Map<SourceLine, Optional<Reason>> reasonByFunction = new HashMap<>();
    /** The cached answers for sets of instructions. */
    private final Map<Set<Integer>, Optional<Reason>> reasonByInstructions = new HashMap<>();

    /** Prepares searches for a run in which the instructions {@code executed} ran. */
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

    /** Returns why neither a function nor its inlined copies can run. Empty if one may run, or no reason is found. */
    Optional<Reason> whyUnreachable(SourceFunction function) {
        return reasonByFunction.computeIfAbsent(new SourceLine(function.path(), function.first()), _ -> {
            CallerSearch search = newSearch();
            return search.canRunFunction(function) ? Optional.<Reason>empty() : search.reasonFromDeadEnds();
        });
    }

    /** Returns why none of these instructions can run. Empty if one may run, or no reason is found. */
    Optional<Reason> whyUnreachable(Set<Integer> instructions) {
        return reasonByInstructions.computeIfAbsent(instructions, code -> {
            CallerSearch search = newSearch();
            return search.canRunInstructions(code) ? Optional.<Reason>empty() : search.reasonFromDeadEnds();
        });
    }

    private CallerSearch newSearch() {
        return new CallerSearch(tree, table, compiledCode, executed, isUsedByRun);
    }

    /**
     * Whether a piece of source, such as a statement, uses a name. Defining the name, declaring it and testing it with
     * {@code #if} do not count. In a declaration, the name counts only if it comes after a parenthesis, as in
     * {@code module_init(name)}.
     */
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
