package dev.pagetwin.checker.model.proof;

import static dev.pagetwin.checker.model.proof.Smt.and;
import static dev.pagetwin.checker.model.proof.Smt.ite;
import static dev.pagetwin.checker.model.proof.Smt.not;
import static dev.pagetwin.checker.model.proof.Smt.op;
import static dev.pagetwin.checker.model.proof.UnsupportedJava.refuseIf;

import dev.pagetwin.checker.model.proof.Symbolic.Elements;
import dev.pagetwin.checker.model.proof.Symbolic.MapEntry;
import dev.pagetwin.checker.model.proof.Symbolic.TableView;
import dev.pagetwin.checker.model.proof.Symbolic.TableView.Kind;
import dev.pagetwin.checker.model.proof.Symbolic.Term;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.TypeMirror;

/** The contents of the sets and maps, and what their methods do. A change happens only where its path holds. */
final class SymbolicTables {
    /** The formulas for whether a key is present, and for its value. In a set, the value is the key. */
    private record Contents(String keySort, String valueSort, UnaryOperator<String> has, UnaryOperator<String> get) {
        Contents with(UnaryOperator<String> newHas, UnaryOperator<String> newGet) {
            return new Contents(keySort, valueSort, newHas, newGet);
        }
    }

    /** A read or write at a key. A stream accesses its table at a variable of its own. */
    private record Access(String table, String key) {}

    private final SmtDeclarations declarations;
    private final Map<String, Contents> tables = new HashMap<>();
    private final Set<String> writable = new HashSet<>();
    private final Set<String> written = new HashSet<>();
    private final List<Access> accesses = new ArrayList<>();
    private boolean readOnly;

    SymbolicTables(SmtDeclarations declarations) {
        this.declarations = declarations;
    }

    /** Declares a set or map with any contents. */
    TableView declare(String name, TypeMirror type, boolean isWritable) {
        String className = SmtDeclarations.nameOf(SmtDeclarations.classOf(type));
        List<String> sorts = ((DeclaredType) type)
                .getTypeArguments().stream().map(declarations::sortOf).toList();
        boolean isMap = className.equals(Map.class.getName());
        refuseIf(sorts.isEmpty() || !isMap && !className.equals(Set.class.getName()), "the type " + type + " here");
        String keySort = sorts.get(0);
        String has = declarations.function(name + ".has", List.of(keySort), Smt.BOOL);
        if (isMap) {
            String get = declarations.function(name + ".get", List.of(keySort), sorts.get(1));
            tables.put(name, new Contents(keySort, sorts.get(1), key -> op(has, key), key -> op(get, key)));
        } else {
            tables.put(name, new Contents(keySort, keySort, key -> op(has, key), key -> key));
        }
        if (isWritable) {
            writable.add(name);
        }
        return new TableView(name, isMap ? Kind.MAP : Kind.SET);
    }

    /** The names of the tables that have been written. */
    Set<String> written() {
        return written;
    }

    void empty(String table) {
        Contents old = tables.get(table);
        tables.put(table, old.with(_ -> Smt.FALSE, old.get()));
    }

    /** Runs code that may not change a table. */
    <T> T readOnly(Supplier<T> code) {
        boolean before = readOnly;
        readOnly = true;
        T result = code.get();
        readOnly = before;
        return result;
    }

    Symbolic call(TableView view, String method, List<Symbolic> arguments, String path) {
        String table = view.table();
        return switch (view.kind() + "." + method + "/" + arguments.size()) {
            case "MAP.keySet/0" -> new TableView(table, Kind.KEYS);
            case "MAP.values/0" -> new TableView(table, Kind.VALUES);
            case "MAP.entrySet/0" -> new TableView(table, Kind.ENTRIES);
            case "SET.stream/0", "KEYS.stream/0", "VALUES.stream/0", "ENTRIES.stream/0" -> elementsOf(view);
            case "SET.contains/1", "MAP.containsKey/1" ->
                Term.bool(get(table, arguments.get(0)).present());
            case "MAP.containsValue/1" -> {
                Elements values = elementsOf(new TableView(table, Kind.VALUES));
                yield Term.bool(values.exists(arguments.get(0).nonNull().isEqualTo(values.element())));
            }
            case "MAP.get/1" -> get(table, arguments.get(0));
            case "MAP.getOrDefault/2" -> {
                Term value = get(table, arguments.get(0));
                yield Symbolic.choose(value.present(), value.withoutNull(), arguments.get(1));
            }
            case "MAP.put/2" -> put(table, arguments.get(0), arguments.get(1), path);
            case "MAP.remove/1" -> remove(table, arguments.get(0), path);
            case "SET.add/1" ->
                Term.bool(
                        not(put(table, arguments.get(0), arguments.get(0), path).present()));
            case "SET.remove/1" ->
                Term.bool(remove(table, arguments.get(0), path).present());
            default -> throw new UnsupportedJava("the method " + method + " of " + table);
        };
    }

    Elements elementsOf(TableView view) {
        Term key = new Term(tables.get(view.table()).keySort(), declarations.freshName("key"));
        Term value = get(view.table(), key);
        Symbolic element = switch (view.kind()) {
            case SET, KEYS, MAP -> key;
            case VALUES -> value.withoutNull();
            case ENTRIES -> new MapEntry(key, value.withoutNull());
        };
        return new Elements(key, value.present(), element);
    }

    private Term get(String table, Symbolic key) {
        Contents contents = tables.get(table);
        String smt = key.nonNull().smtOfSort(contents.keySort());
        accesses.add(new Access(table, smt));
        return new Term(
                contents.valueSort(), contents.get().apply(smt), contents.has().apply(smt));
    }

    private Term put(String table, Symbolic key, Symbolic value, String path) {
        Term previous = get(table, key);
        Contents old = tables.get(table);
        String newValue = value.nonNull().smtOfSort(old.valueSort());
        UnaryOperator<String> isHit =
                other -> and(path, op("=", other, key.nonNull().smt()));
        write(
                table,
                old.with(
                        other -> op("or", isHit.apply(other), old.has().apply(other)),
                        other -> ite(isHit.apply(other), newValue, old.get().apply(other))));
        return previous;
    }

    private Term remove(String table, Symbolic key, String path) {
        Term previous = get(table, key);
        removeWhere(table, other -> and(path, op("=", other, key.nonNull().smt())));
        return previous;
    }

    void removeIf(TableView view, Function<Elements, String> predicate, String path) {
        refuseIf(view.kind() != Kind.SET, "removeIf on a view of a map");
        Elements elements = elementsOf(view);
        int firstAccess = accesses.size();
        String isRemoved = and(path, predicate.apply(elements));
        refuseIf(
                accessesSince(firstAccess).stream()
                        .anyMatch(access -> access.table().equals(view.table())),
                "a removeIf whose predicate reads the set that it changes");
        removeWhere(view.table(), key -> elements.at(key, isRemoved));
    }

    private void removeWhere(String table, UnaryOperator<String> isRemoved) {
        Contents old = tables.get(table);
        write(table, old.with(key -> and(not(isRemoved.apply(key)), old.has().apply(key)), old.get()));
    }

    private void write(String table, Contents contents) {
        refuseIf(readOnly, "a change of " + table + " in an invariant, query or lambda");
        refuseIf(!writable.contains(table), "a change of an argument");
        written.add(table);
        tables.put(table, contents);
    }

    /**
     * Runs all rounds of a loop at once. That equals every order of the rounds if each uses the tables that the loop
     * changes only at its own key.
     */
    void loop(Symbolic iterable, Elements elements, Runnable round) {
        Map<String, Contents> before = new HashMap<>(tables);
        String ownKey = elements.key().smt();
        int firstAccess = accesses.size();
        round.run();
        for (String table : before.keySet()) {
            Contents after = tables.get(table);
            if (after == before.get(table)) {
                continue;
            }
            refuseIf(
                    iterable instanceof TableView view && view.table().equals(table),
                    "a loop that changes " + table + " while it iterates over it");
            for (Access access : accessesSince(firstAccess)) {
                refuseIf(
                        access.table().equals(table) && !access.key().equals(ownKey),
                        "a loop whose rounds depend on each other");
            }
            tables.put(
                    table,
                    after.with(
                            key -> elements.at(key, after.has().apply(ownKey)),
                            key -> elements.at(key, after.get().apply(ownKey))));
        }
    }

    private List<Access> accessesSince(int first) {
        return accesses.subList(first, accesses.size());
    }
}
