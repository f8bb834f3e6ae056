package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.linux.compare.Change;
import dev.pagetwin.checker.linux.observe.PageState;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.state.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The states and calls of a search, as the data from which {@code matrix.js} draws its tables. */
public final class Matrix {
    /** The marks of a cell, as in {@code matrix.js}. Of several calls of one type, a cell shows the highest. */
    private enum Mark {
        MISSED_PATCH,
        PASSED,
        RAN_PATCH,
        CHANGED,
        FAILED
    }

    private final Map<State, String> changed = new HashMap<>();
    private final Map<State, List<Transition>> byState = new LinkedHashMap<>();
    private final Map<State, List<PageState>> pages = new HashMap<>();

    /** Each text is stored once, and named by its index. */
    private final Map<String, Integer> texts = new LinkedHashMap<>();

    private Matrix(List<Transition> shown, List<Change> changes) {
        for (Change change : changes) {
            String name = change.difference().observable().name();
            for (Transition one : change.transitions()) {
                one.differences().stream()
                        .filter(difference -> difference.observable().name().equals(name))
                        .findFirst()
                        .ifPresent(difference -> changed.put(one.from().then(one.move()), difference.toString()));
            }
        }
        shown.forEach(one -> pages.put(one.after(), one.pages()));
        shown.forEach(one ->
                byState.computeIfAbsent(one.from(), any -> new ArrayList<>()).add(one));
    }

    /** It has a table for each backing and folio size. */
    public static Record of(List<Transition> shown, List<Change> changes) {
        Matrix matrix = new Matrix(shown, changes);
        Map<String, List<StateJson>> states = new TreeMap<>();
        matrix.byState.forEach((state, made) -> states.computeIfAbsent(
                        state.start().get("backing") + "," + state.start().get("folio"), any -> new ArrayList<>())
                .add(matrix.state(state, made)));
        List<TableJson> tables = new ArrayList<>();
        states.forEach((name, rows) -> tables.add(new TableJson(name, rows)));
        return new Document(tables, new ArrayList<String>(matrix.texts.keySet()));
    }

    private StateJson state(State state, List<Transition> made) {
        List<String> lines = made.get(0).program().toString().lines().toList();
        List<String> path = lines.subList(0, lines.size() - 1);
        List<Integer> cells = new ArrayList<>();
        for (Transition one : made) {
            cells.add(index(one.call().toString()));
            cells.add(mark(one).ordinal());
            cells.add(index(changed.getOrDefault(state.then(one.move()), "")));
        }
        return new StateJson(
                state.start().toString(),
                String.join("\n", path),
                path.subList(path.size() - state.depth(), path.size()),
                pages.getOrDefault(state, List.of()).stream()
                        .map(Object::toString)
                        .distinct()
                        .toList(),
                cells);
    }

    private Mark mark(Transition transition) {
        if (transition.result() == Transition.Result.FAILED) {
            return Mark.FAILED;
        }
        if (transition.result() == Transition.Result.MISSED_PATCH) {
            return Mark.MISSED_PATCH;
        }
        return changed.containsKey(transition.from().then(transition.move()))
                ? Mark.CHANGED
                : transition.ranPatch() ? Mark.RAN_PATCH : Mark.PASSED;
    }

    private int index(String text) {
        return texts.computeIfAbsent(text, any -> texts.size());
    }

    private record Document(List<TableJson> tables, List<String> texts) {}

    private record TableJson(String name, List<StateJson> states) {}

    /** A transition is three numbers: its call, its mark and its difference from the base. */
    private record StateJson(
            String start, String program, List<String> steps, List<String> pages, List<Integer> transitions) {}
}
