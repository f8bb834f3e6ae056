package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The enabled argument combinations of one operation in a specification state.
 *
 * @param name the operation
 * @param combinations the total number of combinations
 * @param possible the number whose preconditions hold
 * @param examples the first few of those
 * @param stopped the number of rejected combinations, by reason
 */
record EnabledOps(String name, int combinations, int possible, List<String> examples, Map<String, Integer> stopped) {
    /** More combinations of arguments than this are not tried. */
    static final int MAX = 20_000;

    private static final int EXAMPLES = 3;

    /** The operations that the counterexample's preset allows, by kind; empty if there are too many. */
    static List<List<Op>> alphabet(Counterexample cex) {
        Preset named = Presets.named(cex.preset());
        // The successor of a former preset may lack some of the steps.
        Preset preset = named != null && named.name().equals(cex.preset()) ? named : null;
        if (preset != null && size(Ops.KINDS, cex.bounds()) <= MAX) {
            return preset.withBounds(cex.bounds()).alphabet();
        }
        List<OpKind> kinds = Ops.KINDS.stream()
                .filter(kind -> preset == null || preset.paths().contains(kind.path()))
                .toList();
        return size(kinds, cex.bounds()) > MAX
                ? List.of()
                : kinds.stream().map(kind -> kind.all(cex.bounds())).toList();
    }

    private static long size(List<OpKind> kinds, Bounds bounds) {
        return kinds.stream().mapToLong(kind -> kind.count(bounds)).sum();
    }

    /** Evaluates each kind of operation that has candidates, in order. */
    static List<EnabledOps> in(Machine machine, List<List<Op>> alphabet) {
        return alphabet.stream()
                .filter(ops -> !ops.isEmpty())
                .map(ops -> of(machine, ops))
                .toList();
    }

    private static EnabledOps of(Machine machine, List<Op> ops) {
        List<String> examples = new ArrayList<>();
        Map<Rejection, Integer> stopped = new TreeMap<>();
        int possible = 0;
        for (Op op : ops) {
            Rejection rejection = op.guard(machine);
            if (rejection != null) {
                stopped.merge(rejection, 1, Integer::sum);
            } else if (possible++ < EXAMPLES) {
                examples.add(OpText.args(op));
            }
        }
        Map<String, Integer> guards = new TreeMap<>();
        stopped.forEach((reason, n) -> guards.put(reason.text(), n));
        return new EnabledOps(Ops.kindOf(ops.get(0)).name(), ops.size(), possible, examples, guards);
    }

    /** Example arguments of enabled operations; empty if none. */
    String can() {
        if (possible == 0) {
            return "";
        }
        String exampleText = examples.stream().filter(args -> !args.isEmpty()).collect(Collectors.joining("; "));
        return exampleText + (possible > examples.size() ? "; and " + (possible - examples.size()) + " more" : "");
    }

    /** The rejection reasons with their counts; empty if none. */
    String cannot() {
        return stopped.entrySet().stream()
                .map(e -> e.getKey() + " " + e.getValue())
                .collect(Collectors.joining(", "));
    }
}
