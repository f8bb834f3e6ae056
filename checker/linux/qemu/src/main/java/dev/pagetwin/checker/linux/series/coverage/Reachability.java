package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Shows that the guest cannot run some code: every chain of its callers ends in a function that nothing refers to, or
 * in a system call or file that the guest never uses. In any doubt the code is reachable, as is a function in a table
 * of operations that reachable code hands out.
 */
final class Reachability {
    /** A name that more files mention is taken to be in use. */
    private static final int MAX_FILES = 12;

    private final PatchedTree tree;
    private final LineTable table;
    private final Probes probes;
    private final BitSet executed;
    private final Predicate<KnobDeclaration> opened;
    private final Map<SourceLine, Optional<Reason>> byFunction = new HashMap<>();
    private final Map<Set<Integer>, Optional<Reason>> byInstructions = new HashMap<>();

    /** {@code opened} tells the files and parameters that the run uses besides those of the executor. */
    Reachability(PatchedTree tree, LineTable table, Probes probes, BitSet executed, Predicate<KnobDeclaration> opened) {
        this.tree = tree;
        this.table = table;
        this.probes = probes;
        this.executed = executed;
        this.opened = opened;
    }

    /** Why a function cannot run, inlined or not. Empty if it may. */
    Optional<Reason> whyUnreachable(SourceFunction function) {
        return byFunction.computeIfAbsent(new SourceLine(function.path(), function.first()), start -> {
            CallerSearch search = new CallerSearch();
            return search.reaches(function) ? Optional.<Reason>empty() : search.deadEnds();
        });
    }

    /** Why none of these instructions can run. Empty if one may. */
    Optional<Reason> whyUnreachable(Set<Integer> instructions) {
        return byInstructions.computeIfAbsent(instructions, code -> {
            CallerSearch search = new CallerSearch();
            return search.reaches(code) ? Optional.<Reason>empty() : search.deadEnds();
        });
    }

    /** One search from callee to caller, and its dead ends. */
    private final class CallerSearch {
        private final Set<References.Node> seenFunctions = new HashSet<>();
        private final Set<String> seenNames = new HashSet<>();
        private final List<String> uncalled = new ArrayList<>();
        private final List<String> interfaces = new ArrayList<>();

        Optional<Reason> deadEnds() {
            if (!interfaces.isEmpty()) {
                return Optional.of(Reason.of(Reason.Kind.UNUSED_INTERFACE, interfaces));
            }
            return uncalled.isEmpty() ? Optional.empty() : Optional.of(Reason.of(Reason.Kind.NO_CALLER, uncalled));
        }

        boolean reaches(SourceFunction function) {
            Set<Integer> code = table.instructions(function);
            return code.isEmpty()
                    ? used(function.name(), tree.file(function.path()), function.local(), /* referenced= */ false)
                    : reaches(code);
        }

        boolean reaches(Set<Integer> instructions) {
            if (instructions.stream().anyMatch(executed::get)) {
                return true;
            }
            List<References.Node> queue = new ArrayList<>();
            for (int instruction : instructions) {
                References.Node function = tree.references().at(instruction).orElse(null);
                if (function == null) {
                    return true;
                }
                enqueue(function, queue);
            }
            for (int i = 0; i < queue.size(); i++) {
                References.Node function = queue.get(i);
                if (!executed.get(function.first, function.end).isEmpty()) {
                    return true;
                }
                function.callers.forEach(caller -> enqueue(caller, queue));
            }
            return queue.stream().anyMatch(this::isEntry);
        }

        private void enqueue(References.Node function, List<References.Node> queue) {
            if (seenFunctions.add(function)) {
                queue.add(function);
            }
        }

        /** Whether the guest may enter a function other than by a direct call. */
        private boolean isEntry(References.Node node) {
            if (!node.systemCalls.isEmpty()) {
                interfaces.add("the system call " + node.name.replaceFirst(".*?sys_", ""));
                return node.systemCalls.stream().anyMatch(ExecutorSource::makes);
            }
            Set<String> paths = table.paths(node.first, node.end);
            // Assembly is also entered by exceptions, and by running on into it.
            if (paths.isEmpty() || paths.stream().anyMatch(path -> path.endsWith(".S"))) {
                return true;
            }
            if (!node.addressTaken) {
                if (node.callers.isEmpty()) {
                    uncalled.add(node.name + "()");
                }
                return false;
            }
            return paths.stream()
                    .filter(tree.inputs()::contains)
                    .flatMap(path -> tree.file(path).functions().stream())
                    .filter(function -> function.name().equals(node.name))
                    .findFirst()
                    .map(function ->
                            used(node.name, tree.file(function.path()), function.local(), /* referenced= */ true))
                    .orElse(true);
        }

        /**
         * Follows a function, table or macro to the source that names it.
         *
         * @param referenced whether something may refer to it. If no source does, a macro has made up the name.
         */
        private boolean used(String name, SourceFile home, boolean local, boolean referenced) {
            if (!seenNames.add(home.path() + ":" + name)) {
                return false;
            }
            List<SourceFile> files = local ? List.of(home) : tree.mentioning(name, MAX_FILES);
            boolean named = false;
            for (SourceFile file : files) {
                List<KnobDeclaration> handled = KnobDeclaration.in(file).stream()
                        .filter(declaration -> declaration.isNamedFile() && declaration.names(name))
                        .toList();
                List<Unit> users = otherUses(file, name, handled);
                handled.forEach(declaration -> interfaces.add(declaration.kind().text() + " " + declaration.name()));
                if (handled.stream().anyMatch(this::isOpened) || users.stream().anyMatch(unit -> reaches(file, unit))) {
                    return true;
                }
                named |= !handled.isEmpty() || !users.isEmpty();
            }
            if (!named) {
                uncalled.add(name + "()");
            }
            return files.size() == MAX_FILES || referenced && !named;
        }

        /** The compiled units that use a name, apart from some declarations. */
        private List<Unit> otherUses(SourceFile file, String name, List<KnobDeclaration> declarations) {
            return file.units().stream()
                    .filter(unit -> uses(unit, name))
                    .filter(unit -> !probes.conditionals(file).excludes(unit.first()))
                    .filter(unit -> declarations.stream()
                            .map(KnobDeclaration::line)
                            .noneMatch(line -> unit.overlaps(line, line)))
                    .toList();
        }

        private boolean isOpened(KnobDeclaration file) {
            return opened.test(file) || ExecutorSource.opens(file.name());
        }

        private boolean reaches(SourceFile file, Unit user) {
            boolean local = file.path().endsWith(".c") && user.words().contains("static");
            return file.functionAt(user.first())
                    .map(this::reaches)
                    .orElseGet(() -> user.name().isEmpty() || used(user.name(), file, local, /* referenced= */ true));
        }
    }

    /** Whether a unit mentions a name, other than to declare or define it. */
    static boolean uses(Unit unit, String name) {
        int at = unit.words().indexOf(name);
        return at >= 0
                && !unit.name().equals(name)
                && !unit.is(Unit.Kind.SIGNATURE, Unit.Kind.CONDITIONAL)
                && (!unit.is(Unit.Kind.DECLARATION)
                        || unit.words().subList(0, at).contains("("));
    }
}
