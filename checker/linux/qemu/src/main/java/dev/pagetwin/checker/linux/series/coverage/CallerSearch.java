package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.guest.vm.CSources;
import dev.pagetwin.checker.linux.series.coverage.binary.KernelCallGraph;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One search for a way in which the guest can run some kernel code, from caller to caller. The binary shows direct
 * calls. For calls through a pointer, and functions without instructions, the search follows the name through the
 * source. In doubt, the code counts as reachable.
 */
final class CallerSearch {
    /** A name that occurs in this many files is assumed to be in use, without further search. */
    private static final int MAX_FILES = 12;

    private enum Verdict {
        /** The guest may reach a use, or there are too many uses to tell. */
        REACHABLE,
        DEAD_END,
        /** The source shows no use. A macro may still build the name with {@code ##}. */
        NOT_FOUND;

        boolean isReachable() {
            return this == REACHABLE;
        }

        /** For a name that may have a use which the source does not show, so that finding none proves nothing. */
        boolean isReachableOrNotFound() {
            return this != DEAD_END;
        }
    }

    private final PatchedTree tree;

    private final LineTable table;

    private final CompiledCode compiledCode;

    /** Numbered as in the {@link LineTable}. */
    private final BitSet executed;

    private final Predicate<KnobDeclaration> isKnobUsed;

    private final Set<KernelCallGraph.Node> seenFunctions = new HashSet<>();
    /** Each as {@code PATH:NAME}. */
    private final Set<String> seenNames = new HashSet<>();

    private final List<String> uncalledFunctions = new ArrayList<>();
    /** The system calls and files that lead to the code. After a search without success, all are unused. */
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

    boolean canRunFunction(SourceFunction function) {
        Set<Integer> code = table.instructions(function);
        if (!code.isEmpty()) {
            return canRunInstructions(code);
        }
        SourceFile definingFile = tree.patchedFile(function.path());
        Verdict verdict = followName(function.name(), definingFile, /* isStatic= */ function.isStatic());
        return verdict.isReachable();
    }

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

    private boolean isUsableEntryPoint(KernelCallGraph.Node node) {
        if (!node.systemCalls.isEmpty()) {
            // The function of a system call has a name such as __arm64_sys_madvise.
            interfacesMet.add("the system call " + node.name.replaceFirst(".*?sys_", ""));
            return node.systemCalls.stream().anyMatch(ExecutorSource::makesSystemCall);
        }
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

    Optional<Reason> reasonFromDeadEnds() {
        if (!interfacesMet.isEmpty()) {
            return Optional.of(Reason.of(Reason.Kind.UNUSED_INTERFACE, interfacesMet));
        }
        return uncalledFunctions.isEmpty()
                ? Optional.empty()
                : Optional.of(Reason.of(Reason.Kind.NO_CALLER, uncalledFunctions));
    }

    /** The uses of a name in one source file: as the handler of files in sysfs or the like, and others. */
    private record NameUses(List<KnobDeclaration> handledFiles, List<Unit> otherUses) {
        static NameUses find(String name, SourceFile file, CompiledCode compiledCode) {
            List<KnobDeclaration> handledFiles = KnobDeclaration.findAllIn(file).stream()
                    .filter(declaration -> declaration.isNamedFile() && declaration.hasHandler(name))
                    .toList();
            List<Unit> otherUses = file.units().stream()
                    .filter(unit -> Reachability.usesName(unit, name))
                    .filter(unit -> !compiledCode.isLeftOut(file, unit.first()))
                    .filter(unit -> !overlapsAny(unit, handledFiles))
                    .toList();
            return new NameUses(handledFiles, otherUses);
        }

        boolean isEmpty() {
            return handledFiles.isEmpty() && otherUses.isEmpty();
        }

        private static boolean overlapsAny(Unit unit, List<KnobDeclaration> declarations) {
            return declarations.stream().anyMatch(declaration -> unit.overlaps(declaration.line(), declaration.line()));
        }
    }

    /**
     * Tells which system calls and files the guest uses, by regular expressions on the executor's source. A false "yes"
     * only keeps code from being exempt.
     */
    private static final class ExecutorSource {
        private static final String TEXT = CSources.EXECUTOR.withIncludes("executor.c").stream()
                .filter(file -> !file.equals(CSources.PROTOCOL_HEADER))
                .map(CSources.EXECUTOR::body)
                .collect(Collectors.joining());

        private static final String NR_RESTART_SYSCALL = "128";
        private static final String NR_RT_SIGRETURN = "139";

        /**
         * The numbers of the executor's system calls, found as {@code NR_name = 12} or {@code mov x8, 12}, and of two
         * that the kernel makes on behalf of a process.
         */
        private static final Set<String> SYSTEM_CALL_NUMBERS = Stream.concat(
                        Stream.of(NR_RESTART_SYSCALL, NR_RT_SIGRETURN),
                        firstGroups("(?:\\bNR_\\w+ =|mov x8,) (\\d+)", TEXT))
                .collect(Collectors.toSet());

        /**
         * The last word of each string literal counts as a file name, in which a printf conversion matches any text. A
         * prefix such as {@code memory.} is ignored.
         */
        private static final Pattern FILE_NAMES = Pattern.compile(firstGroups("([\\w%-]*[a-z]{2}[\\w%-]*)\"", TEXT)
                .map(name -> name.replaceAll("%\\w", ".*"))
                .collect(Collectors.joining("|", "(.*\\.)?(", ")")));

        private ExecutorSource() {}

        static boolean makesSystemCall(int systemCall) {
            return SYSTEM_CALL_NUMBERS.contains(Integer.toString(systemCall));
        }

        static boolean mayOpenFile(String name) {
            return FILE_NAMES.matcher(name.replaceFirst(".*/", "")).matches();
        }

        private static Stream<String> firstGroups(String regex, String text) {
            return Pattern.compile(regex).matcher(text).results().map(match -> String.valueOf(match.group(1)));
        }
    }
}
