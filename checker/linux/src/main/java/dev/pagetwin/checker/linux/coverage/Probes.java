package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.common.csyntax.SourceFile;
import dev.pagetwin.checker.common.csyntax.Unit;
import dev.pagetwin.checker.common.csyntax.Unit.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Finds the instructions that stand for a unit of the patched kernel's source. */
final class Probes {
    /** Bounds the search for the uses of a name. A use that is missed cannot make a line count as run. */
    private static final int MAX_FILES = 60;

    private static final int MAX_NESTING = 4;

    private final LineTable table;
    private final PatchedTree tree;
    private final Map<String, Conditionals> conditionals = new HashMap<>();
    private final Map<String, Probe> uses = new HashMap<>();
    private int nesting;

    Probes(LineTable table, PatchedTree tree) {
        this.table = table;
        this.tree = tree;
    }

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

    private Probe unit(SourceFile file, int index) {
        Unit unit = file.units().get(index);
        List<Unit> function = file.function(index);
        if (unit.is(Kind.CONDITIONAL)) {
            return conditional(file, unit);
        }
        Probe own = rows(file.path(), unit.first(), unit.last());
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
            return entry(file, function);
        }
        boolean leads = unit.is(Kind.LABEL) || unit.words().equals(List.of("else"));
        return neighbour(file, leads && index + 1 < file.units().size() ? index + 1 : index, unit.first(), false);
    }

    /** A directive counts by the code that it lets in. */
    private Probe conditional(SourceFile file, Unit unit) {
        return Probe.any(conditionals(file).arms().stream()
                .filter(arm -> arm.first() == unit.first() || arm.last() == unit.first())
                .map(arm -> rows(file.path(), arm.first(), arm.last())));
    }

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
                file.on(line, Integer.MAX_VALUE).limit(1).mapToObj(index -> entry(file, file.function(index))));
    }

    /** A function that was folded into its callers counts by them. */
    private Probe entry(SourceFile file, List<Unit> function) {
        if (function.isEmpty()) {
            return Probe.OPTIMISED;
        }
        Unit signature = function.get(0);
        Probe body = rows(
                file.path(),
                signature.first(),
                function.get(function.size() - 1).last());
        if (!body.built()
                && function.stream().filter(unit -> unit.is(Kind.STATEMENT)).count() <= 1
                && !ambiguous(file, signature)) {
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
            return gap(file, line);
        }
        boolean foldable = own.jumps() || own.is(Kind.STATEMENT) && !own.words().contains("(");
        boolean otherArm = false;
        for (int i = index - 1; i >= 0 && foldable; i--) {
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
    Probe gap(SourceFile file, int line) {
        if (conditionals(file).excludes(line)) {
            return conditionals(file).absence(line);
        }
        for (int i : file.on(line, Integer.MAX_VALUE).toArray()) {
            Unit unit = file.units().get(i);
            if (unit.first() < line) {
                return unit(file, i);
            }
            if (unit.depth() > 0) {
                return neighbour(file, emptiedBranch(file.units(), i), line, true);
            }
            if (unit.is(Kind.SIGNATURE)) {
                break;
            }
        }
        return Probe.NO_CODE;
    }

    /** A branch with nothing left in it is compiled away, so the whole of it is the deletion. Else the same index. */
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
        List<Unit> units = file.units();
        int depth = units.get(index).depth();
        for (Unit unit : units.subList(index, units.size())) {
            if (unit.is(Kind.LABEL, Kind.SIGNATURE)
                    || unit.depth() > 0 && unit.depth() < depth
                    || unit.is(Kind.CLOSE) && unit.depth() == depth) {
                break;
            }
            Probe probe = witness(file, unit, line);
            if (probe.built()) {
                return probe;
            }
        }
        for (int i = index - 1; i >= 0; i--) {
            Unit unit = units.get(i);
            if (unit.is(Kind.SIGNATURE) && conditionals(file).builtWith(line, unit.first())) {
                return entry(file, file.function(i));
            }
            if (unit.is(Kind.LABEL, Kind.SIGNATURE)
                    || unit.depth() > 0 && unit.depth() < depth
                    || !deletion && unit.jumps()) {
                break;
            }
            Probe probe = witness(file, unit, line);
            if (unit.depth() == depth && probe.built()) {
                return probe;
            }
        }
        return Probe.OPTIMISED;
    }

    private Probe witness(SourceFile file, Unit unit, int line) {
        return unit.is(Kind.STATEMENT, Kind.CONTROL)
                        && !unit.doesNothing()
                        && conditionals(file).builtWith(line, unit.first())
                ? rows(file.path(), unit.first(), unit.last())
                : Probe.NO_CODE;
    }

    /** The code that names a definition, directly or through other definitions. */
    Probe uses(SourceFile file, Unit definition) {
        String name = definition.name();
        String key = file.path() + ":" + name;
        if (name.isEmpty() || uses.containsKey(key) || nesting == MAX_NESTING) {
            return uses.getOrDefault(key, Probe.NO_CODE);
        }
        boolean local = !file.path().endsWith(".h")
                && (definition.words().contains("static")
                        || !definition.words().contains("=")
                        || !definition.words().contains(";"));
        uses.put(key, Probe.NO_CODE);
        nesting++;
        List<Probe> found = new ArrayList<>();
        for (SourceFile user : local ? List.of(file) : tree.mentioning(name, MAX_FILES / nesting)) {
            if (user == file
                    || user.units().stream().noneMatch(unit -> unit.name().equals(name))) {
                IntStream.range(0, user.units().size())
                        .filter(i -> names(user.units().get(i), name))
                        .forEach(i -> found.add(unit(user, i)));
            }
        }
        nesting--;
        if (definition.words().contains("define") && definition.words().indexOf("(") == 3 && !name.equals("pr_fmt")) {
            // Unlike an unused constant, an unused macro with parameters is untested code. Only printk uses pr_fmt.
            found.add(Probe.OPTIMISED);
        }
        Probe probe = Probe.any(found.stream());
        uses.put(key, probe);
        return probe;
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
                : Probe.any(table.paths().stream().filter(paths).map(path -> rows(path, 1, Integer.MAX_VALUE)));
    }

    private Probe rows(String path, int first, int last) {
        return Probe.of(table.instructions(path, first, last));
    }

    Conditionals conditionals(SourceFile file) {
        return conditionals.computeIfAbsent(file.path(), any -> Conditionals.of(file, table, tree.options()));
    }
}
