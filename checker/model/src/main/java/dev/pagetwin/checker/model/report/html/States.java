package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.twin.ReportedMachine;
import dev.pagetwin.checker.model.twin.ValueReader;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The specification's and implementation's states after each step, by field.
 *
 * @param paths all field paths, in order; for a large model, only those that change or differ
 * @param whole whether no path was omitted
 * @param stepStates the states of each recorded frame
 * @param leftOut the number of paths that change, and are omitted all the same
 */
record States(List<String> paths, boolean whole, List<StepState> stepStates, int leftOut) {
    /** Above this many fields, constant ones are omitted, and then those that have nothing to do with the failure. */
    private static final int MAX_FIELDS = 600;

    /**
     * The states after one step, keyed by field path.
     *
     * @param spec the specification's values
     * @param impl the implementation's values; null if unreadable
     * @param words the implementation's raw PTEs, in hexadecimal
     */
    record StepState(Map<String, String> spec, @Nullable Map<String, String> impl, Map<String, String> words) {
        boolean differsAt(String path) {
            return impl != null && !Objects.equals(spec.get(path), impl.get(path));
        }
    }

    static States of(RecordedRun recording) {
        List<StepState> stepStates = new ArrayList<>();
        Set<String> paths = new LinkedHashSet<>();
        ValueReader reader = new ValueReader();
        for (RecordedRun.Frame frame : recording.frames()) {
            RecordedRun.Side other = frame.impl();
            Map<String, String> spec = parts(reader, frame.spec());
            Map<String, String> impl = null;
            if (other != null) {
                impl = other == frame.spec() ? spec : parts(reader, other);
            }
            StepState stepState = new StepState(spec, impl, words(frame));
            stepStates.add(stepState);
            paths.addAll(stepState.spec().keySet());
            if (stepState.impl() != null) {
                paths.addAll(stepState.impl().keySet());
            }
        }
        boolean whole = paths.size() <= MAX_FIELDS;
        List<String> changing = paths.stream()
                .filter(path -> whole || everChanges(path, stepStates))
                .toList();
        StepState last = stepStates.get(stepStates.size() - 1);
        Set<String> shown = changing.stream()
                .sorted(Comparator.comparing((String path) ->
                        !last.differsAt(path) && !recording.focus().isAbout(path)))
                .limit(MAX_FIELDS)
                .collect(Collectors.toSet());
        return new States(
                changing.stream().filter(shown::contains).toList(), whole, stepStates, changing.size() - shown.size());
    }

    private static boolean everChanges(String path, List<StepState> stepStates) {
        String boot = stepStates.get(0).spec().get(path);
        return stepStates.stream().anyMatch(stepState -> {
            Map<String, String> impl = stepState.impl();
            return !Objects.equals(boot, stepState.spec().get(path))
                    || (impl != null && !Objects.equals(boot, impl.get(path)));
        });
    }

    private static Map<String, String> parts(ValueReader reader, RecordedRun.Side side) {
        Map<String, String> parts = reader.parts(ReportedMachine.of(side.machine()));
        // The bounds are constant and shown separately.
        parts.remove("bounds");
        parts.putAll(reader.parts(side.accounting()));
        return parts;
    }

    private static Map<String, String> words(RecordedRun.Frame frame) {
        Map<String, String> words = new LinkedHashMap<>();
        for (MmId mm : frame.spec().machine().bounds().mmIds()) {
            for (Va va : frame.spec().machine().bounds().vaIds()) {
                Long word = frame.implOnly().words().get(mm + " " + va);
                if (word != null) {
                    words.put("mm " + mm + " / pte " + va, String.format("0x%016x", word));
                }
            }
        }
        return words;
    }
}
