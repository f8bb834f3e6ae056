package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.common.csyntax.SourceFile;
import dev.pagetwin.checker.common.csyntax.SourceFunction;
import dev.pagetwin.checker.common.csyntax.Unit;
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
    private final BitSet ran;
    private final Predicate<Knobs.Declaration> opened;
    private final Map<Object, Optional<Reason>> answers = new HashMap<>();

    /** {@code opened} tells the files and parameters that the run uses besides those of the executor. */
    Reachability(PatchedTree tree, LineTable table, Probes probes, BitSet ran, Predicate<Knobs.Declaration> opened) {
        this.tree = tree;
        this.table = table;
        this.probes = probes;
        this.ran = ran;
        this.opened = opened;
    }

    /** Why a function cannot run, inlined or not. Empty if it may. */
    Optional<Reason> of(SourceFunction function) {
        return answer(function.path() + ":" + function.first(), walk -> walk.reaches(function));
    }

    /** The same for all of these instructions. */
    Optional<Reason> of(Set<Integer> instructions) {
        return answer(instructions, walk -> walk.reaches(instructions));
    }

    private Optional<Reason> answer(Object question, Predicate<Walk> reaches) {
        return answers.computeIfAbsent(question, any -> {
            Walk walk = new Walk();
            if (reaches.test(walk) || walk.interfaces.isEmpty() && walk.uncalled.isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(
                    walk.interfaces.isEmpty()
                            ? Reason.of(Reason.Kind.NO_CALLER, walk.uncalled)
                            : Reason.of(Reason.Kind.UNUSED_INTERFACE, walk.interfaces));
        });
    }

    /** One search from callee to caller, and its dead ends. */
    private final class Walk {
        private final Set<Object> seen = new HashSet<>();
        private final List<String> uncalled = new ArrayList<>();
        private final List<String> interfaces = new ArrayList<>();

        boolean reaches(SourceFunction function) {
            Set<Integer> code = table.instructions(function.path(), function.first(), function.last());
            return code.isEmpty()
                    ? used(function.name(), tree.file(function.path()), function.local(), false)
                    : reaches(code);
        }

        boolean reaches(Set<Integer> instructions) {
            if (instructions.stream()
                    .anyMatch(one -> ran.get(one) || tree.references().at(one).isEmpty())) {
                return true;
            }
            List<References.Node> found = new ArrayList<>();
            instructions.forEach(
                    one -> tree.references().at(one).filter(seen::add).ifPresent(found::add));
            for (int i = 0; i < found.size(); i++) {
                if (!ran.get(found.get(i).first, found.get(i).end).isEmpty()) {
                    return true;
                }
                found.get(i).callers.stream().filter(seen::add).forEach(found::add);
            }
            return found.stream().anyMatch(this::isEntry);
        }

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
                uncalled.addAll(node.callers.isEmpty() ? List.of(node.name + "()") : List.<String>of());
                return false;
            }
            return paths.stream()
                    .filter(tree.inputs()::contains)
                    .flatMap(path -> tree.file(path).functions().stream())
                    .filter(function -> function.name().equals(node.name))
                    .findFirst()
                    .map(function -> used(node.name, tree.file(function.path()), function.local(), true))
                    .orElse(true);
        }

        /**
         * Follows a function, table or macro to the source that names it.
         *
         * @param referenced whether something may refer to it. If no source does, a macro has made up the name.
         */
        private boolean used(String name, SourceFile home, boolean local, boolean referenced) {
            if (!seen.add(home.path() + ":" + name)) {
                return false;
            }
            List<SourceFile> files = local ? List.of(home) : tree.mentioning(name, MAX_FILES);
            boolean named = false;
            for (SourceFile file : files) {
                List<Knobs.Declaration> handled = Knobs.interfaces(file).stream()
                        .filter(declaration -> declaration.names(name))
                        .toList();
                List<Unit> users = file.units().stream()
                        .filter(unit -> uses(unit, name))
                        .filter(unit -> !probes.conditionals(file).excludes(unit.first()))
                        .filter(unit -> handled.stream().noneMatch(one -> unit.overlaps(one.line(), one.line())))
                        .toList();
                handled.forEach(one -> interfaces.add(one.kind().text() + " " + one.name()));
                if (handled.stream().anyMatch(opened.or(one -> ExecutorSource.opens(one.name())))
                        || users.stream().anyMatch(unit -> reaches(file, unit))) {
                    return true;
                }
                named |= !handled.isEmpty() || !users.isEmpty();
            }
            uncalled.addAll(named ? List.<String>of() : List.of(name + "()"));
            return files.size() == MAX_FILES || referenced && !named;
        }

        private boolean reaches(SourceFile file, Unit user) {
            boolean local = file.path().endsWith(".c") && user.words().contains("static");
            return file.functionAt(user.first())
                    .map(this::reaches)
                    .orElseGet(() -> user.name().isEmpty() || used(user.name(), file, local, true));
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
