package dev.pagetwin.checker.linux.html;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.kernel.explore.Change;
import dev.pagetwin.checker.kernel.explore.Exploration;
import dev.pagetwin.checker.kernel.explore.Root;
import dev.pagetwin.checker.kernel.explore.State;
import dev.pagetwin.checker.kernel.explore.Transition;
import dev.pagetwin.checker.report.Json;
import dev.pagetwin.spec.syscall.Call;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The states and calls of a breadth-first search, as the data from which {@code matrix.js} draws its tables. */
public final class Matrix {
    /** The marks of a cell, as in {@code matrix.js}. Of several calls of one type, a cell shows the highest. */
    private enum Mark {
        MISSED_PATCH,
        PASSED,
        RAN_PATCH,
        CHANGED,
        FAILED
    }

    private final Map<Transition, String> changed = new IdentityHashMap<>();
    private final Map<State, List<Transition>> byState = new HashMap<>();

    /** Each text is stored once, and named by its index. */
    private final Map<String, Integer> texts = new LinkedHashMap<>();

    private Matrix(Exploration search, List<Transition> shown) {
        for (Change change : search.behaviour().changes()) {
            String name = change.difference().observable().name();
            for (Transition one : change.transitions()) {
                one.differences().stream()
                        .filter(difference -> difference.observable().name().equals(name))
                        .findFirst()
                        .ifPresent(difference -> changed.put(one, difference.toString()));
            }
        }
        shown.forEach(one ->
                byState.computeIfAbsent(one.from(), any -> new ArrayList<>()).add(one));
    }

    /** Only the transitions that are {@code shown} get a cell. */
    public static JsonObject of(Exploration search, List<Transition> shown) {
        Matrix matrix = new Matrix(search, shown);
        JsonArray roots = Json.array(search.roots(), root -> matrix.root(root, search.expanded()));
        return Json.object("roots", roots, "texts", Json.strings(new ArrayList<String>(matrix.texts.keySet())));
    }

    private JsonObject root(Root root, List<State> states) {
        List<State> own = states.stream()
                .filter(state -> state.root().equals(root) && byState.containsKey(state))
                .toList();
        return Json.object(
                "name", root.name(), "program", root.program().toString(), "states", Json.array(own, this::state));
    }

    private JsonObject state(State state) {
        JsonArray cells = new JsonArray();
        for (Transition one : byState.getOrDefault(state, List.of())) {
            cells.add(index(one.call().toString()));
            cells.add(mark(one).ordinal());
            cells.add(index(changed.getOrDefault(one, "")));
        }
        return Json.object(
                "steps", Json.strings(state.steps().stream().map(Call::toString).toList()),
                "pages",
                        Json.strings(state.pages().stream()
                                .map(Object::toString)
                                .distinct()
                                .toList()),
                "transitions", cells);
    }

    private Mark mark(Transition transition) {
        if (transition.result() == Transition.Result.FAILED) {
            return Mark.FAILED;
        }
        if (transition.result() == Transition.Result.MISSED_PATCH) {
            return Mark.MISSED_PATCH;
        }
        return changed.containsKey(transition) ? Mark.CHANGED : transition.ranPatch() ? Mark.RAN_PATCH : Mark.PASSED;
    }

    private int index(String text) {
        return texts.computeIfAbsent(text, any -> texts.size());
    }
}
