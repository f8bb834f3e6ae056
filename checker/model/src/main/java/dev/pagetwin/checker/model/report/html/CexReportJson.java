package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.model.report.Lane;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Serialises a {@link CexReportData} as the report's embedded JSON. Strings are indices into {@code texts}; states and
 * enabled operations are delta-encoded. See {@code schema.json}.
 */
final class CexReportJson {
    /** Incremented on incompatible format changes. */
    static final int VERSION = 1;

    private static final int GONE = -1;
    private static final int UNREADABLE = -2;

    private final CexReportData report;
    private final Map<String, Integer> texts = new LinkedHashMap<>();

    private CexReportJson(CexReportData report) {
        this.report = report;
    }

    static Record of(CexReportData report) {
        return new CexReportJson(report).json();
    }

    private Record json() {
        Counterexample cex = report.cex();
        // The texts come last, because the other arguments add to them.
        return new Document(
                VERSION,
                cex == null ? null : CexJson.withoutSteps(cex),
                steps(),
                report.history().stream()
                        .map(sentence -> List.of(sentence.step(), text(sentence.text())))
                        .toList(),
                report.lanes().stream()
                        .map(lane -> List.of(text(lane.kind().id()), text(lane.name())))
                        .toList(),
                changes(),
                report.states().paths().stream().map(this::text).toList(),
                report.recording().firstStep(),
                states(),
                words(),
                report.possibleFrom(),
                kinds(),
                possible(),
                report.exercised().stream().map(PropertyJson::of).toList(),
                report.found().stream().map(OpText::of).toList(),
                new ArrayList<String>(texts.keySet()));
    }

    private record Document(
            int version,
            @Nullable CexJson counterexample,
            List<List<Integer>> steps,
            List<List<Integer>> history,
            List<List<Integer>> lanes,
            List<List<List<Object>>> changes,
            List<Integer> paths,
            int statesFrom,
            List<List<Integer>> states,
            List<List<Integer>> words,
            int possibleFrom,
            List<List<Integer>> kinds,
            List<List<List<Integer>>> possible,
            List<PropertyJson> properties,
            List<String> found,
            List<String> texts) {}

    private int text(String text) {
        return texts.computeIfAbsent(text, t -> texts.size());
    }

    private List<List<Integer>> steps() {
        List<Counterexample.Step> taken = report.taken().subList(0, report.steps());
        return taken.stream().map(this::step).toList();
    }

    private List<Integer> step(Counterexample.Step step) {
        Op op = step.op();
        return List.of(
                text(Ops.kindOf(op).name()),
                text(OpText.args(op)),
                text(step.result().text()));
    }

    // ---- timelines

    private List<List<List<Object>>> changes() {
        List<List<List<Object>>> bySteps = new ArrayList<>();
        for (int step = 0; step <= report.steps(); step++) {
            bySteps.add(new ArrayList<>());
        }
        for (int i = 0; i < report.lanes().size(); i++) {
            for (Lane.Change change : report.lanes().get(i).changes()) {
                List<Object> cell = new ArrayList<>();
                cell.add(i);
                change.attributes().forEach(attribute -> cell.add(attribute(attribute)));
                bySteps.get(change.step()).add(cell);
            }
        }
        return bySteps;
    }

    private Object attribute(Lane.Attribute attribute) {
        String impl = attribute.impl();
        int spec = text(attribute.spec());
        return impl == null ? spec : List.of(spec, text(impl));
    }

    // ---- states

    private List<List<Integer>> states() {
        List<String> paths = report.states().paths();
        List<List<Integer>> stepStates = new ArrayList<>();
        Map<Integer, List<Integer>> before = new LinkedHashMap<>();
        for (States.StepState stepState : report.states().stepStates()) {
            List<Integer> changed = new ArrayList<>();
            for (int i = 0; i < paths.size(); i++) {
                List<Integer> now = sides(stepState, paths.get(i));
                if (!now.equals(before.getOrDefault(i, List.of(GONE, GONE)))) {
                    changed.add(i);
                    now.forEach(changed::add);
                    before.put(i, now);
                }
            }
            stepStates.add(changed);
        }
        return stepStates;
    }

    private List<Integer> sides(States.StepState stepState, String path) {
        Map<String, String> impl = stepState.impl();
        int other = impl == null ? UNREADABLE : place(impl.get(path));
        return List.of(place(stepState.spec().get(path)), other);
    }

    private int place(@Nullable String text) {
        return text == null ? GONE : text(text);
    }

    private List<List<Integer>> words() {
        List<String> paths = report.states().paths();
        List<List<Integer>> stepStates = new ArrayList<>();
        Map<String, String> before = Map.of();
        for (States.StepState stepState : report.states().stepStates()) {
            List<Integer> changed = new ArrayList<>();
            for (int i = 0; i < paths.size(); i++) {
                String word = stepState.words().get(paths.get(i));
                if (!Objects.equals(word, before.get(paths.get(i)))) {
                    changed.add(i);
                    changed.add(place(word));
                }
            }
            stepStates.add(changed);
            before = stepState.words();
        }
        return stepStates;
    }

    // ---- enabled operations

    private List<List<Integer>> kinds() {
        List<EnabledOps> first =
                report.possible().isEmpty() ? List.of() : report.possible().get(0);
        return first.stream()
                .map(kind -> List.of(text(kind.name()), kind.combinations()))
                .toList();
    }

    private List<List<List<Integer>>> possible() {
        List<List<List<Integer>>> stepStates = new ArrayList<>();
        List<EnabledOps> before = List.of();
        for (List<EnabledOps> now : report.possible()) {
            List<List<Integer>> changed = new ArrayList<>();
            for (int i = 0; i < now.size(); i++) {
                EnabledOps kind = now.get(i);
                if (before.isEmpty() || !kind.equals(before.get(i))) {
                    changed.add(List.of(i, kind.possible(), text(kind.can()), text(kind.cannot())));
                }
            }
            stepStates.add(changed);
            before = now;
        }
        return stepStates;
    }

    private record PropertyJson(String name, String sentence, boolean monitor, String marks) {
        static PropertyJson of(Marks row) {
            return new PropertyJson(row.name(), row.sentence(), row.monitor(), row.runs());
        }
    }

    /** Whether the replay failed at the recorded step, with the recorded failure class. */
    static boolean matchesRecording(Counterexample cex, RecordedRun recording) {
        var found = recording.divergence();
        return found != null
                && found.step() == cex.divergence().step()
                && found.failure() == cex.divergence().failure();
    }
}
