package dev.pagetwin.checker.model.html;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.twin.ValueReader;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The state graph around a divergence: the last states of the run, their other successors in the specification, and the
 * final states of specification and implementation.
 *
 * @param nodes the states in run order, each followed by its other successors
 * @param edges the transitions
 */
public record StateGraph(List<Node> nodes, List<Edge> edges) {
    /** The number of final steps shown. */
    private static final int STEPS = 3;

    /** The number of other successors shown per state; the rest are only counted. */
    private static final int OTHERS = 4;

    /**
     * A state.
     *
     * @param name its DOT identifier
     * @param lines its title and changed fields
     * @param bad whether it is the implementation's incorrect state
     */
    public record Node(String name, List<String> lines, boolean bad) {}

    /** A transition; {@code bad} marks the implementation's failing step, {@code run} a step of the counterexample. */
    public record Edge(String from, String to, String label, boolean run, boolean bad) {}

    /** Builds the graph, step by step. */
    private static final class Builder {
        private final Counterexample cex;
        private final RecordedRun recording;
        private final List<List<Op>> alphabet;
        private final Map<Machine, String> names = new LinkedHashMap<>();
        private final List<Node> nodes = new ArrayList<>();
        private final List<Edge> edges = new ArrayList<>();

        Builder(Counterexample cex, RecordedRun recording) {
            this.cex = cex;
            this.recording = recording;
            this.alphabet = EnabledOps.alphabet(cex);
        }

        StateGraph graph() {
            int last = recording.lastStep();
            int first = Math.max(recording.firstStep(), last - STEPS);
            for (int step = first; step <= last; step++) {
                names.putIfAbsent(machine(step), "s" + step);
            }
            for (int step = first; step <= last; step++) {
                Machine before = step == first ? null : machine(step - 1);
                if (name(step).equals("s" + step)) {
                    List<String> lines = lines("step " + step, before, machine(step));
                    nodes.add(new Node("s" + step, lines, false));
                }
                if (before != null) {
                    edges.add(new Edge(name(step - 1), name(step), label(step), /* run= */ true, /* bad= */ false));
                }
                if (step < last) {
                    others(step);
                }
            }
            impl(last);
            return new StateGraph(nodes, edges);
        }

        private Machine machine(int step) {
            return recording.after(step).spec().machine();
        }

        private String name(int step) {
            return names.getOrDefault(machine(step), "s" + step);
        }

        private String label(int step) {
            return OpText.of(cex.ops().get(step - 1));
        }

        private void impl(int last) {
            RecordedRun.Side impl = recording.after(last).impl();
            if (recording.divergence() == null || last == recording.firstStep()) {
                return;
            }
            List<String> lines = impl == null
                    ? List.of("implementation", "cannot be read")
                    : lines("implementation", machine(last), impl.machine());
            nodes.add(new Node("impl", lines, true));
            edges.add(new Edge(name(last - 1), "impl", label(last), /* run= */ true, /* bad= */ true));
        }

        /** Adds the other successors of a state, each labelled with the first operation that reaches it. */
        private void others(int step) {
            Machine from = machine(step);
            Map<Machine, List<Op>> outcomes = new LinkedHashMap<>();
            for (List<Op> kind : alphabet) {
                for (Op op : kind) {
                    if (op.guard(from) == null && !op.equals(cex.ops().get(step))) {
                        Machine to = op.step(from).machine();
                        if (!to.equals(from) && !to.equals(machine(step + 1))) {
                            outcomes.computeIfAbsent(to, state -> new ArrayList<>())
                                    .add(op);
                        }
                    }
                }
            }
            int shown = 0;
            for (Map.Entry<Machine, List<Op>> outcome : outcomes.entrySet()) {
                String name = names.get(outcome.getKey());
                if (name == null && shown == OTHERS) {
                    continue;
                }
                if (name == null) {
                    shown++;
                    name = "s" + step + "o" + shown;
                    nodes.add(new Node(name, lines("", from, outcome.getKey()), false));
                }
                List<Op> ops = outcome.getValue();
                String more = ops.size() == 1 ? "" : " and " + (ops.size() - 1) + " more";
                edges.add(new Edge(name(step), name, OpText.of(ops.get(0)) + more, /* run= */ false, /* bad= */ false));
            }
            long hidden = outcomes.keySet().stream()
                            .filter(state -> !names.containsKey(state))
                            .count()
                    - shown;
            if (hidden > 0) {
                String name = "s" + step + "more";
                String more = "and " + hidden + " more " + (hidden == 1 ? "state" : "states");
                nodes.add(new Node(name, List.of(more), false));
                edges.add(new Edge(name(step), name, "", /* run= */ false, /* bad= */ false));
            }
        }

        private static List<String> lines(String title, @Nullable Machine before, Machine now) {
            List<String> lines = new ArrayList<>();
            if (!title.isEmpty()) {
                lines.add(title);
            }
            if (before != null) {
                Map<String, String> old = new ValueReader().parts(before);
                List<String> changed = new ArrayList<>();
                new ValueReader().parts(now).forEach((path, value) -> {
                    if (!Objects.equals(old.get(path), value)) {
                        changed.add(path + ": " + value);
                    }
                });
                // Two fields are enough to distinguish neighbours.
                lines.addAll(changed.subList(0, Math.min(2, changed.size())));
            }
            return lines.isEmpty() ? List.of("another state") : lines;
        }
    }

    /** The graph of a run. */
    public static StateGraph of(Counterexample cex, RecordedRun recording) {
        return new Builder(cex, recording).graph();
    }

    /** The graph for Graphviz. */
    public String dot() {
        StringBuilder dot = new StringBuilder("digraph pagetwin {\n  rankdir=LR;\n");
        dot.append("  node [shape=box, style=rounded];\n");
        for (Node node : nodes) {
            String label = String.join("\n", node.lines());
            String colour = node.bad() ? ", color=red, peripheries=2" : "";
            dot.append("  ")
                    .append(node.name())
                    .append(" [label=")
                    .append(quoted(label))
                    .append(colour)
                    .append("];\n");
        }
        for (Edge edge : edges) {
            String style = ", color=gray";
            if (edge.bad()) {
                style = ", style=dashed, color=red";
            } else if (edge.run()) {
                style = ", penwidth=2";
            }
            dot.append("  ").append(edge.from()).append(" -> ").append(edge.to());
            dot.append(" [label=").append(quoted(edge.label())).append(style).append("];\n");
        }
        return dot.append("}\n").toString();
    }

    private static String quoted(String text) {
        return "\"" + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + "\"";
    }
}
