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
 * One search of {@link Reachability} for a way in which the guest can run some kernel code. The search goes from the
 * code to its callers, then to the callers of those, and so on. Direct calls are read from the binary. Where a
 * function's address is taken, or it has no instructions, the search follows its name through the source.
 *
 * <p>Each method returns true as soon as it finds a way in. Otherwise it notes the dead end, from which {@link
 * #reasonFromDeadEnds} makes the reason for the report.
 */
final class CallerSearch {
    /** A name that occurs in this many files is assumed to be in use, without further search. */
    private static final int MAX_FILES = 12;

    private final PatchedTree tree;

    private final LineTable table;

    private final CompiledCode compiledCode;

    /** The instructions that have run, numbered as in the {@link LineTable}. */
    private final BitSet executed;

    /** Tells whether the settings of the test run use a file or a kernel parameter. */
    private final Predicate<KnobDeclaration> isUsedByRun;

    /** The functions of the binary that the search has visited. */
    private final Set<KernelCallGraph.Node> seenFunctions = new HashSet<>();
    /** The names that the search has followed through the source, each as {@code PATH:NAME}. */
    private final Set<String> seenNames = new HashSet<>();
    /** The dead ends at functions that nothing refers to. */
    private final List<String> uncalledFunctions = new ArrayList<>();
    /** The dead ends at system calls and files. The list is used only if the guest uses none of them. */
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
        return code.isEmpty()
                ? canReachUseOf(
                        function.name(), tree.patchedFile(function.path()), function.local(), /* expectsUse= */ false)
                : canRunInstructions(code);
    }

    /**
     * Whether the guest may run one of these instructions. Collects their functions and all direct and indirect
     * callers, and checks whether any of these functions ran or is an entry point.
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
            return node.systemCalls.stream().anyMatch(ExecutorSource::makesSystemCall);
        }
        // The source files from which the function's instructions come.
        Set<String> paths = table.paths(node.first, node.end);
        // Code without line information counts as reachable, and so does assembly code: an exception may enter it,
        // or the code above may fall through into it.
        if (paths.isEmpty() || paths.stream().anyMatch(path -> path.endsWith(".S"))) {
            return true;
        }
        // The function can only be called directly, and its callers are in the queue already.
        if (!node.addressTaken) {
            if (node.callers.isEmpty()) {
                uncalledFunctions.add(node.name + "()");
            }
            return false;
        }
        return canBeCalledThroughPointer(node, paths);
    }

    /**
     * Whether the guest may call a function whose address is taken. The source must show who gets the pointer. If
     * the function's definition is not found in {@code paths}, the function counts as reachable.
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
     * @param expectsUse whether the name should have a use, for example because the binary takes its address. If
     *     the source shows no use, a macro may have built the name with {@code ##}. The result is then true.
     */
    private boolean canReachUseOf(String name, SourceFile definingFile, boolean isStatic, boolean expectsUse) {
        // A name that the search has followed already can lead to nothing new.
        if (!seenNames.add(definingFile.path() + ":" + name)) {
            return false;
        }
        List<SourceFile> files = isStatic ? List.of(definingFile) : tree.filesMentioning(name, MAX_FILES);
        boolean foundUse = false;
        for (SourceFile file : files) {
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
     * Returns the units of a file that use a name. Units that an {@code #if} leaves out are skipped, and so are the
     * units on the lines of the given declarations.
     */
    private List<Unit> otherUses(SourceFile file, String name, List<KnobDeclaration> declarations) {
        return file.units().stream()
                .filter(unit -> Reachability.usesName(unit, name))
                .filter(unit -> !compiledCode.isLeftOut(file, unit.first()))
                .filter(unit -> !overlapsAny(unit, declarations))
                .toList();
    }

    private boolean overlapsAny(Unit unit, List<KnobDeclaration> declarations) {
        return declarations.stream().anyMatch(declaration -> unit.overlaps(declaration.line(), declaration.line()));
    }

    private boolean isOpenedByGuest(KnobDeclaration file) {
        return isUsedByRun.test(file) || ExecutorSource.mayOpenFile(file.name());
    }

    /**
     * Whether the guest may reach a unit (a statement or definition) that uses a name. For a unit in a function,
     * the function decides. Otherwise the search goes on with the name that the unit defines, such as a table.
     */
    private boolean canRunUnit(SourceFile file, Unit user) {
        Optional<SourceFunction> function = file.functionAt(user.first());
        if (function.isPresent()) {
            return canRunFunction(function.get());
        }
        boolean isStatic = file.path().endsWith(".c") && user.words().contains("static");
        // A unit that defines no name, such as an initcall, cannot be followed.
        return user.name().isEmpty() || canReachUseOf(user.name(), file, isStatic, /* expectsUse= */ true);
    }

    /** Returns the reason to report after a search that found no way in. */
    Optional<Reason> reasonFromDeadEnds() {
        if (!unusedInterfaces.isEmpty()) {
            return Optional.of(Reason.of(Reason.Kind.UNUSED_INTERFACE, unusedInterfaces));
        }
        return uncalledFunctions.isEmpty()
                ? Optional.empty()
                : Optional.of(Reason.of(Reason.Kind.NO_CALLER, uncalledFunctions));
    }
}
