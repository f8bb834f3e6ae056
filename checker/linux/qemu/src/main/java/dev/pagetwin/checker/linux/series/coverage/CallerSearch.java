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
 * <p>The search goes from the code to its callers, then to their callers, and so on. Direct calls are read from the
 * binary. The binary does not show the callers of a function whose address is taken, or of a function without
 * instructions. In those cases the search looks for the function's name in the source. It reads the source as {@link
 * Unit}s: statements, declarations and definitions.
 *
 * <p>The {@code can...} methods return true as soon as they find a way to the code, and also when in doubt. Otherwise
 * they note the dead end, from which {@link #reasonFromDeadEnds} makes the reason for the report.
 */
final class CallerSearch {
    /** A name that occurs in this many files is assumed to be in use, without further search. */
    private static final int MAX_FILES = 12;

    private final PatchedTree tree;

    private final LineTable table;

    private final CompiledCode compiledCode;

    /** The instructions that have run, numbered as in the {@link LineTable}. */
    private final BitSet executed;

    /** Tells whether the test run sets a sysfs file, a sysctl, a kernel parameter or the like. */
    private final Predicate<KnobDeclaration> isUsedByRun;

    /** The functions of the binary that the search has visited. */
    private final Set<KernelCallGraph.Node> seenFunctions = new HashSet<>();
    /** The names that the search has followed through the source, each as {@code PATH:NAME}. */
    private final Set<String> seenNames = new HashSet<>();
    /** The dead ends at functions that nothing refers to. */
    private final List<String> uncalledFunctions = new ArrayList<>();
    /** The system calls and the files (in sysfs or the like) that the search has met. If it fails, all are unused. */
    private final List<String> unusedInterfaces = new ArrayList<>();

    CallerSearch(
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
        return canReachUseOf(function.name(), definingFile, /* isStatic= */ function.local(), /* expectsUse= */ false);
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
            boolean hasRun = !executed.get(function.first, function.end).isEmpty();
            if (hasRun) {
                return true;
            }
            function.callers.forEach(caller -> enqueue(caller, queue));
        }
        return queue.stream().anyMatch(this::isUsableEntryPoint);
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
            unusedInterfaces.add("the system call " + node.name.replaceFirst(".*?sys_", ""));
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
        return canReachUseOf(
                node.name, tree.patchedFile(definition.path()), definition.local(), /* expectsUse= */ true);
    }

    /**
     * Whether the guest may reach a place in the source that names a function, a table or a macro.
     *
     * @param definingFile the file that defines the name
     * @param isStatic whether the name is static, so that only {@code definingFile} can use it
     * @param expectsUse whether the name should have a use, for example because the binary takes its address. If the
     *     source shows no such use, a macro may have built the name with {@code ##}, so the name counts as reachable.
     */
    private boolean canReachUseOf(String name, SourceFile definingFile, boolean isStatic, boolean expectsUse) {
        // A name that the search has followed already can lead to nothing new.
        boolean isNewName = seenNames.add(definingFile.path() + ":" + name);
        if (!isNewName) {
            return false;
        }
        List<SourceFile> files = isStatic ? List.of(definingFile) : tree.filesMentioning(name, MAX_FILES);
        boolean foundUse = false;
        for (SourceFile file : files) {
            // The name may be the handler of files in sysfs or the like, and it may have other uses.
            List<KnobDeclaration> handledFiles = virtualFilesHandledBy(name, file);
            List<Unit> users = otherUses(file, name, handledFiles);
            for (KnobDeclaration declaration : handledFiles) {
                unusedInterfaces.add(declaration.kind().text() + " " + declaration.name());
            }
            // A handler of a file in sysfs or the like can run only if the guest opens that file.
            if (handledFiles.stream().anyMatch(this::isOpenedByGuest)
                    || users.stream().anyMatch(unit -> canRunUnit(file, unit))) {
                return true;
            }
            foundUse |= !handledFiles.isEmpty() || !users.isEmpty();
        }
        if (!foundUse) {
            uncalledFunctions.add(name + "()");
        }
        boolean searchWasCutShort = files.size() == MAX_FILES;
        boolean hasHiddenUse = expectsUse && !foundUse;
        return searchWasCutShort || hasHiddenUse;
    }

    /** Returns the files of sysfs, procfs and the like that a source file declares with this handler. */
    private List<KnobDeclaration> virtualFilesHandledBy(String handler, SourceFile source) {
        return KnobDeclaration.findAllIn(source).stream()
                .filter(declaration -> declaration.isNamedFile() && declaration.hasHandler(handler))
                .toList();
    }

    /**
     * Returns the units of a file that use a name. Skips the units that an {@code #if} leaves out, and the units that
     * declare one of the {@code handledFiles}.
     */
    private List<Unit> otherUses(SourceFile file, String name, List<KnobDeclaration> handledFiles) {
        return file.units().stream()
                .filter(unit -> Reachability.usesName(unit, name))
                .filter(unit -> !compiledCode.isLeftOut(file, unit.first()))
                .filter(unit -> !overlapsAny(unit, handledFiles))
                .toList();
    }

    private boolean overlapsAny(Unit unit, List<KnobDeclaration> declarations) {
        return declarations.stream().anyMatch(declaration -> unit.overlaps(declaration.line(), declaration.line()));
    }

    private boolean isOpenedByGuest(KnobDeclaration file) {
        return isUsedByRun.test(file) || ExecutorSource.mayOpenFile(file.name());
    }

    /**
     * Whether the guest may reach a unit. A unit in a function is reachable if the function is. A unit outside
     * functions, such as a table, is reachable if a use of the name that it defines is.
     */
    private boolean canRunUnit(SourceFile file, Unit user) {
        Optional<SourceFunction> function = file.functionAt(user.first());
        if (function.isPresent()) {
            return canRunFunction(function.get());
        }
        boolean isStatic = file.path().endsWith(".c") && user.words().contains("static");
        // A unit that defines no name, such as an initcall, cannot be followed, and so counts as reachable.
        return user.name().isEmpty() || canReachUseOf(user.name(), file, isStatic, /* expectsUse= */ true);
    }

    /** Returns the reason to report after a search that found no way to the code. Empty if it noted no dead end. */
    Optional<Reason> reasonFromDeadEnds() {
        if (!unusedInterfaces.isEmpty()) {
            return Optional.of(Reason.of(Reason.Kind.UNUSED_INTERFACE, unusedInterfaces));
        }
        return uncalledFunctions.isEmpty()
                ? Optional.empty()
                : Optional.of(Reason.of(Reason.Kind.NO_CALLER, uncalledFunctions));
    }
}
