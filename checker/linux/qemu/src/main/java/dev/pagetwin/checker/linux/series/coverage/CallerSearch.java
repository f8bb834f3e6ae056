package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.binary.KernelCallGraph;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import dev.pagetwin.checker.linux.series.coverage.knob.KnobDeclaration;
import dev.pagetwin.checker.linux.series.coverage.source.ExecutorSource;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Searches for a way in which the guest, the virtual machine of the tests, can run some kernel code. {@link
 * Reachability} makes a new instance for each search.
 *
 * <p>The search goes from the code to its callers, then to their callers, and so on. It finds callers in two places:
 *
 * <ul>
 *   <li>Direct calls are read from the binary.
 *   <li>The binary does not show who calls a function through a pointer, or a function without instructions. For these,
 *       the search follows the function's name through the source.
 * </ul>
 *
 * <p>For example, the binary shows that {@code foo()} is called by {@code bar()}, whose address is taken. In the
 * source, the table {@code bar_ops} names {@code bar}, and {@code baz()} names {@code bar_ops}. So the search goes on
 * with the callers of {@code baz()} in the binary.
 *
 * <p>The search ends with true as soon as it finds a way to the code, and also when in doubt. As it goes, it notes the
 * functions and interfaces at which it could not go on. If it ends with false, {@link #reasonFromDeadEnds} names them
 * for the report.
 */
final class CallerSearch {
    /** A name that occurs in this many files is assumed to be in use, without further search. */
    private static final int MAX_FILES = 12;

    /** What the search for the uses of a name has shown. */
    private enum Verdict {
        /** The guest may reach a use, or there are too many uses to tell. */
        REACHABLE,
        /** The uses do not lead to a way in, or the search has followed them before. */
        DEAD_END,
        /** The source shows no use. A macro may still build the name with {@code ##}. */
        NOT_FOUND;

        boolean isReachable() {
            return this == REACHABLE;
        }

        /** For a name that may well have a use which the source does not show, so that finding none proves nothing. */
        boolean isReachableOrNotFound() {
            return this != DEAD_END;
        }
    }

    private final PatchedTree tree;

    private final LineTable table;

    private final CompiledCode compiledCode;

    /** The instructions that have run, numbered as in the {@link LineTable}. */
    private final BitSet executed;

    /** Tells whether a knob, such as a sysfs file, counts as used: the run sets it, or it is new and writable. */
    private final Predicate<KnobDeclaration> isKnobUsed;

    /** The functions of the binary that the search has visited. */
    private final Set<KernelCallGraph.Node> seenFunctions = new HashSet<>();
    /** The names that the search has followed through the source, each as {@code PATH:NAME}. */
    private final Set<String> seenNames = new HashSet<>();
    /** The dead ends at functions that nothing refers to. */
    private final List<String> uncalledFunctions = new ArrayList<>();
    /**
     * The system calls and the files (in sysfs or the like) that lead to the code. The search ends at the first that
     * the guest uses. So after a search without success, this lists only unused ones.
     */
    private final List<String> interfacesMet = new ArrayList<>();

    CallerSearch(
            PatchedTree tree,
            LineTable table,
            CompiledCode compiledCode,
            BitSet executed,
            Predicate<KnobDeclaration> isKnobUsed) {
        this.tree = tree;
        this.table = table;
        this.compiledCode = compiledCode;
        this.executed = executed;
        this.isKnobUsed = isKnobUsed;
    }

    /**
     * Whether the guest may run a function. If the function has no instructions, the source is searched for uses of
     * its name instead.
     */
    boolean canRunFunction(SourceFunction function) {
        Set<Integer> code = table.instructions(function);
        if (!code.isEmpty()) {
            return canRunInstructions(code);
        }
        SourceFile definingFile = tree.patchedFile(function.path());
        Verdict verdict = followName(function.name(), definingFile, /* isStatic= */ function.isStatic());
        return verdict.isReachable();
    }

    /**
     * Whether the guest may run one of these instructions. Collects their functions, the callers of those functions,
     * and so on. Then checks whether any of them ran, or is an entry point that the guest can use.
     */
    boolean canRunInstructions(Set<Integer> instructions) {
        if (instructions.stream().anyMatch(executed::get)) {
            return true;
        }
        List<KernelCallGraph.Node> queue = new ArrayList<>();
        for (int instruction : instructions) {
            KernelCallGraph.Node function = tree.callGraph().at(instruction).orElse(null);
            if (function == null) {
                // The instruction is in no known function, so nothing can be proved.
                return true;
            }
            enqueue(function, queue);
        }
        // The queue grows in this loop, until it has all callers.
        for (int i = 0; i < queue.size(); i++) {
            KernelCallGraph.Node function = queue.get(i);
            if (hasRun(function)) {
                return true;
            }
            function.callers.forEach(caller -> enqueue(caller, queue));
        }
        return queue.stream().anyMatch(this::isUsableEntryPoint);
    }

    private boolean hasRun(KernelCallGraph.Node function) {
        BitSet executedInFunction = executed.get(function.first, function.end);
        return !executedInFunction.isEmpty();
    }

    private void enqueue(KernelCallGraph.Node function, List<KernelCallGraph.Node> queue) {
        if (seenFunctions.add(function)) {
            queue.add(function);
        }
    }

    /**
     * Whether the guest may enter a function other than by a direct call: as a system call, or through a pointer.
     */
    private boolean isUsableEntryPoint(KernelCallGraph.Node node) {
        if (!node.systemCalls.isEmpty()) {
            // The function of a system call has a name such as __arm64_sys_madvise.
            interfacesMet.add("the system call " + node.name.replaceFirst(".*?sys_", ""));
            // The executor is the program in the guest that makes the system calls of the tests.
            return node.systemCalls.stream().anyMatch(ExecutorSource::makesSystemCall);
        }
        // The source files from which the function's instructions come.
        Set<String> paths = table.paths(node.first, node.end);
        // Code without line information counts as reachable. So does assembly code, because an exception may enter it,
        // or the preceding assembly code may fall through into it.
        if (paths.isEmpty() || paths.stream().anyMatch(path -> path.endsWith(".S"))) {
            return true;
        }
        // If its address is not taken, the function can only be called directly. Its callers are checked separately.
        if (!node.addressTaken) {
            if (node.callers.isEmpty()) {
                uncalledFunctions.add(node.name + "()");
            }
            return false;
        }
        return canBeCalledThroughPointer(node, paths);
    }

    /**
     * Whether the guest may call a function whose address is taken. It may if it can reach a place that names the
     * function. If the function's definition is not found in {@code paths}, the function counts as reachable.
     */
    private boolean canBeCalledThroughPointer(KernelCallGraph.Node node, Set<String> paths) {
        SourceFunction definition = paths.stream()
                .filter(tree.compiledPaths()::contains)
                .flatMap(path -> tree.patchedFile(path).functions().stream())
                .filter(function -> function.name().equals(node.name))
                .findFirst()
                .orElse(null);
        if (definition == null) {
            return true;
        }
        SourceFile definingFile = tree.patchedFile(definition.path());
        Verdict verdict = followName(node.name, definingFile, /* isStatic= */ definition.isStatic());
        // The binary shows that the address is taken, so there is a use even if the source shows none.
        return verdict.isReachableOrNotFound();
    }

    /**
     * Looks in the source for the uses of a function, a table or a macro, and asks whether the guest may reach one.
     *
     * @param isStatic whether the name is static, so that only {@code definingFile} can use it
     */
    private Verdict followName(String name, SourceFile definingFile, boolean isStatic) {
        boolean isNewName = seenNames.add(definingFile.path() + ":" + name);
        if (!isNewName) {
            return Verdict.DEAD_END;
        }
        List<SourceFile> files = isStatic ? List.of(definingFile) : tree.filesMentioning(name, MAX_FILES);
        boolean foundUse = false;
        for (SourceFile file : files) {
            NameUses uses = NameUses.find(name, file, compiledCode);
            if (canReachAnyOf(uses, file)) {
                return Verdict.REACHABLE;
            }
            foundUse |= !uses.isEmpty();
        }
        if (!foundUse) {
            uncalledFunctions.add(name + "()");
        }
        boolean searchWasCutShort = files.size() == MAX_FILES;
        if (searchWasCutShort) {
            return Verdict.REACHABLE;
        }
        return foundUse ? Verdict.DEAD_END : Verdict.NOT_FOUND;
    }

    private boolean canReachAnyOf(NameUses uses, SourceFile file) {
        // If the name is the handler of a file in sysfs or the like, it runs when the guest uses that file.
        List<KnobDeclaration> handledFiles = uses.handledFiles();
        for (KnobDeclaration declaration : handledFiles) {
            interfacesMet.add(declaration.kind().text() + " " + declaration.name());
        }
        return handledFiles.stream().anyMatch(this::isOpenedByGuest)
                || uses.otherUses().stream().anyMatch(unit -> canRunUnit(file, unit));
    }

    private boolean isOpenedByGuest(KnobDeclaration file) {
        return isKnobUsed.test(file) || ExecutorSource.mayOpenFile(file.name());
    }

    /**
     * Whether the guest may reach a unit of the source: a statement, a declaration or a definition. A unit in a
     * function is reachable if the function is. For any other unit, such as a table, the search follows its name.
     */
    private boolean canRunUnit(SourceFile file, Unit unit) {
        Optional<SourceFunction> function = file.functionAt(unit.first());
        if (function.isPresent()) {
            return canRunFunction(function.get());
        }
        if (unit.name().isEmpty()) {
            // A unit such as an initcall has no name to follow, so it counts as reachable.
            return true;
        }
        boolean isStatic = file.path().endsWith(".c") && unit.words().contains("static");
        return followName(unit.name(), file, isStatic).isReachableOrNotFound();
    }

    /** Returns the reason to report after a search that found no way to the code. Empty if it noted no dead end. */
    Optional<Reason> reasonFromDeadEnds() {
        if (!interfacesMet.isEmpty()) {
            return Optional.of(Reason.of(Reason.Kind.UNUSED_INTERFACE, interfacesMet));
        }
        return uncalledFunctions.isEmpty()
                ? Optional.empty()
                : Optional.of(Reason.of(Reason.Kind.NO_CALLER, uncalledFunctions));
    }
}
