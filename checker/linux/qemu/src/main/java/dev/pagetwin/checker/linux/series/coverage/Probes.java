package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Finds the instructions that stand for a unit of the patched kernel's source. */
final class Probes {
    /** Bounds the search for the uses of a name. A use that is missed cannot make a line count as run. */
    private static final int MAX_FILES = 60;

    private static final int MAX_NESTING = 4;

    /** The index of the word that follows {@code # define NAME}. */
    private static final int AFTER_MACRO_NAME = 3;

    private final LineTable table;
    private final PatchedTree tree;
    private final Map<String, Conditionals> conditionals = new HashMap<>();
    private final Map<String, Probe> uses = new HashMap<>();
    private int nesting;

    Probes(LineTable table, PatchedTree tree) {
        this.table = table;
        this.tree = tree;
    }

    /** The code of the units on a line. */
    Probe line(SourceFile file, int line) {
        List<Integer> units = file.on(line, line)
                .filter(i -> !file.units().get(i).is(Kind.OPEN, Kind.CLOSE)
                        && !file.units().get(i).doesNothing())
                .boxed()
                .toList();
        // An #ifdef may cover only a part of a statement or an initialiser.
        if (conditionals(file).excludes(line)
                && units.stream()
                        .anyMatch(i -> file.units().get(i).is(Kind.STATEMENT, Kind.CONTROL, Kind.DEFINITION))) {
            return conditionals(file).absence(line);
        }
        return Probe.any(units.stream().map(i -> unit(file, i)));
    }

    /** A unit's own instructions or, if it has none, the code that stands in for it. */
    private Probe unit(SourceFile file, int index) {
        Unit unit = file.units().get(index);
        List<Unit> function = file.function(index);
        if (unit.is(Kind.CONDITIONAL)) {
            return conditional(file, unit);
        }
        Probe own = ownCode(file.path(), unit.first(), unit.last());
        if (own.built() || unit.is(Kind.DECLARATION)) {
            return own;
        }
        if (!function.isEmpty() && function.stream().allMatch(part -> part.is(Kind.SIGNATURE, Kind.OPEN, Kind.CLOSE))) {
            return Probe.NO_CODE;
        }
        if (conditionals(file).excludes(unit.first())) {
            return conditionals(file).absence(unit.first());
        }
        if (unit.is(Kind.DEFINITION)) {
            return ambiguous(file, unit) ? Probe.AMBIGUOUS : uses(file, unit);
        }
        if (unit.is(Kind.SIGNATURE)) {
            return entryProbe(file, function);
        }
        boolean introducesNext = unit.is(Kind.LABEL) || unit.words().equals(List.of("else"));
        return neighbour(
                file,
                introducesNext && index + 1 < file.units().size() ? index + 1 : index,
                unit.first(),
                /* deletion= */ false);
    }

    /** A directive counts by the code that it lets in. */
    private Probe conditional(SourceFile file, Unit unit) {
        return Probe.any(conditionals(file).arms().stream()
                .filter(arm -> arm.first() == unit.first() || arm.last() == unit.first())
                .map(arm -> ownCode(file.path(), arm.first(), arm.last())));
    }

    /** Whether another definition of the same name may be the one that was compiled. */
    private boolean ambiguous(SourceFile file, Unit unit) {
        Conditionals arms = conditionals(file);
        return file.units().stream()
                .anyMatch(other -> other.name().equals(unit.name())
                        && !arms.excludes(other.first())
                        && !arms.builtWith(unit.first(), other.first()));
    }

    /** The whole function that has this line. */
    Probe function(SourceFile file, int line) {
        return Probe.any(
                file.on(line, Integer.MAX_VALUE).limit(1).mapToObj(index -> entryProbe(file, file.function(index))));
    }

    /** A function that was folded into its callers counts by them. */
    private Probe entryProbe(SourceFile file, List<Unit> function) {
        if (function.isEmpty()) {
            return Probe.OPTIMISED;
        }
        Unit signature = function.get(0);
        Probe body = ownCode(
                file.path(),
                signature.first(),
                function.get(function.size() - 1).last());
        long statements =
                function.stream().filter(unit -> unit.is(Kind.STATEMENT)).count();
        if (!body.built() && statements <= 1 && !ambiguous(file, signature)) {
            body = uses(file, signature);
        }
        return body.built() ? body : Probe.OPTIMISED;
    }

    /** The code into which the compiler folded the label, jump or plain assignment on this line, if there is any. */
    Probe folded(SourceFile file, int line) {
        List<Unit> units = file.units();
        int index = file.on(line, Integer.MAX_VALUE).findFirst().orElse(units.size() - 1);
        Unit own = units.get(index);
        if (own.is(Kind.LABEL) && !own.words().get(0).matches("case|default")) {
            return around(file, line);
        }
        boolean foldable = own.jumps() || own.is(Kind.STATEMENT) && !own.words().contains("(");
        return foldable ? conditionBefore(file, index, line) : Probe.OPTIMISED;
    }

    /** The condition that guards a unit, if no other code lies between them. */
    private Probe conditionBefore(SourceFile file, int index, int line) {
        List<Unit> units = file.units();
        Unit own = units.get(index);
        boolean otherArm = false;
        for (int i = index - 1; i >= 0; i--) {
            Unit unit = units.get(i);
            Probe probe = witness(file, unit, line);
            if (otherArm && unit.depth() >= own.depth()) {
                continue;
            }
            if (unit.is(Kind.CONTROL) && !unit.words().contains("else")) {
                // A constant condition has no instruction, so it starts where a later statement does.
                int end = file.function(i).stream().mapToInt(Unit::last).max().orElse(line);
                boolean constant =
                        table.instructions(file.path(), unit.last() + 1, end).containsAll(probe.instructions());
                return constant ? Probe.OPTIMISED : probe;
            }
            otherArm |= unit.is(Kind.CONTROL) && unit.depth() < own.depth();
            if (probe.built() || unit.is(Kind.LABEL, Kind.SIGNATURE)) {
                break;
            }
        }
        return Probe.OPTIMISED;
    }

    /** The code around the place just before a line. */
    Probe around(SourceFile file, int line) {
        if (conditionals(file).excludes(line)) {
            return conditionals(file).absence(line);
        }
        for (int i : file.on(line, Integer.MAX_VALUE).toArray()) {
            Unit unit = file.units().get(i);
            if (unit.first() < line) {
                return unit(file, i);
            }
            if (unit.depth() > 0) {
                return neighbour(file, emptiedBranch(file.units(), i), line, /* deletion= */ true);
            }
            if (unit.is(Kind.SIGNATURE)) {
                break;
            }
        }
        return Probe.NO_CODE;
    }

    /**
     * The index of the head of a branch with nothing left in it, which is compiled away as a whole. Otherwise
     * {@code index}.
     */
    private static int emptiedBranch(List<Unit> units, int index) {
        int depth = units.get(index).depth();
        Predicate<Unit> empty = unit -> unit.doesNothing() || unit.is(Kind.OPEN, Kind.CLOSE);
        int head = index;
        while (head > 0 && units.get(head).depth() == depth && empty.test(units.get(head))) {
            head--;
        }
        boolean emptied = head < index
                && units.get(head).is(Kind.CONTROL)
                && units.subList(index, units.size()).stream()
                        .takeWhile(unit -> unit.depth() >= depth)
                        .allMatch(empty);
        return emptied ? head : index;
    }

    /** The nearest code of the same block with no label in between. A block never counts by the code outside it. */
    private Probe neighbour(SourceFile file, int index, int line, boolean deletion) {
        Probe following = following(file, index, line);
        return following.built() ? following : preceding(file, index, line, deletion);
    }

    private Probe following(SourceFile file, int index, int line) {
        List<Unit> units = file.units();
        int depth = units.get(index).depth();
        for (Unit unit : units.subList(index, units.size())) {
            if (endsStraightLine(unit, depth) || unit.is(Kind.CLOSE) && unit.depth() == depth) {
                break;
            }
            Probe probe = witness(file, unit, line);
            if (probe.built()) {
                return probe;
            }
        }
        return Probe.OPTIMISED;
    }

    private Probe preceding(SourceFile file, int index, int line, boolean deletion) {
        List<Unit> units = file.units();
        int depth = units.get(index).depth();
        for (int i = index - 1; i >= 0; i--) {
            Unit unit = units.get(i);
            if (unit.is(Kind.SIGNATURE) && conditionals(file).builtWith(line, unit.first())) {
                return entryProbe(file, file.function(i));
            }
            if (endsStraightLine(unit, depth) || !deletion && unit.jumps()) {
                break;
            }
            Probe probe = witness(file, unit, line);
            if (unit.depth() == depth && probe.built()) {
                return probe;
            }
        }
        return Probe.OPTIMISED;
    }

    /** Whether a unit is a jump target, or lies outside the block at this depth. */
    private static boolean endsStraightLine(Unit unit, int depth) {
        return unit.is(Kind.LABEL, Kind.SIGNATURE) || unit.depth() > 0 && unit.depth() < depth;
    }

    /** The code of a statement, if it is compiled only together with a line and so can stand in for it. */
    private Probe witness(SourceFile file, Unit unit, int line) {
        return unit.is(Kind.STATEMENT, Kind.CONTROL)
                        && !unit.doesNothing()
                        && conditionals(file).builtWith(line, unit.first())
                ? ownCode(file.path(), unit.first(), unit.last())
                : Probe.NO_CODE;
    }

    /** The code that names a definition, directly or through other definitions. */
    Probe uses(SourceFile file, Unit definition) {
        String name = definition.name();
        String key = file.path() + ":" + name;
        if (name.isEmpty() || uses.containsKey(key) || nesting == MAX_NESTING) {
            return uses.getOrDefault(key, Probe.NO_CODE);
        }
        uses.put(key, Probe.NO_CODE);
        nesting++;
        List<Probe> found = findUses(file, definition);
        nesting--;
        if (isMacroWithParameters(definition) && !name.equals("pr_fmt")) {
            // Unlike an unused constant, an unused macro with parameters is untested code. Only printk uses pr_fmt.
            found.add(Probe.OPTIMISED);
        }
        Probe probe = Probe.any(found.stream());
        uses.put(key, probe);
        return probe;
    }

    private List<Probe> findUses(SourceFile home, Unit definition) {
        String name = definition.name();
        List<String> words = definition.words();
        boolean globalVariable = !words.contains("static") && words.contains("=") && words.contains(";");
        boolean visibleElsewhere = home.path().endsWith(".h") || globalVariable;
        List<SourceFile> users = visibleElsewhere ? tree.mentioning(name, MAX_FILES / nesting) : List.of(home);
        List<Probe> found = new ArrayList<>();
        for (SourceFile user : users) {
            boolean hasOwnDefinition = user != home
                    && user.units().stream().anyMatch(unit -> unit.name().equals(name));
            if (hasOwnDefinition) {
                continue;
            }
            for (int i = 0; i < user.units().size(); i++) {
                if (names(user.units().get(i), name)) {
                    found.add(unit(user, i));
                }
            }
        }
        return found;
    }

    private static boolean isMacroWithParameters(Unit definition) {
        return definition.words().contains("define") && definition.words().indexOf("(") == AFTER_MACRO_NAME;
    }

    private static boolean names(Unit unit, String name) {
        int at = unit.words().indexOf(name);
        return at >= 0
                && !unit.name().equals(name)
                && (at == 0 || !unit.words().get(at - 1).matches("\\.|->|ifndef"));
    }

    /** All code of the files that match. */
    Probe files(Predicate<String> paths) {
        return tree.inputs().stream().noneMatch(paths)
                ? Probe.FILE
                : Probe.any(table.paths().stream().filter(paths).map(path -> ownCode(path, 1, Integer.MAX_VALUE)));
    }

    /** Whether the compiler may have seen a line. */
    boolean isCompiled(SourceFile file, int line) {
        return tree.inputs().contains(file.path()) && !conditionals(file).excludes(line);
    }

    private Probe ownCode(String path, int first, int last) {
        return Probe.of(table.instructions(path, first, last));
    }

    Conditionals conditionals(SourceFile file) {
        return conditionals.computeIfAbsent(file.path(), unused -> Conditionals.of(file, table, tree.options()));
    }
}
