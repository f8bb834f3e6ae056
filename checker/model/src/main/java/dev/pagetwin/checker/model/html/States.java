package dev.pagetwin.checker.model.html;

import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.twin.ValueReader;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The specification's and implementation's states after each step, by field.
 *
 * @param paths all field paths, in order; for a large model, only those that change or differ
 * @param whole whether no path was omitted
 * @param stepStates the states at boot, then after each step
 */
record States(List<String> paths, boolean whole, List<StepState> stepStates) {
    /** Above this many fields, constant ones are omitted. */
    private static final int MAX_FIELDS = 600;

    /**
     * The states after one step, keyed by field path.
     *
     * @param spec the specification's values
     * @param impl the implementation's values; null if unreadable
     * @param words the implementation's raw PTEs, in hexadecimal
     */
    record StepState(Map<String, String> spec, @Nullable Map<String, String> impl, Map<String, String> words) {}

    static States of(RecordedRun recording) {
        List<StepState> stepStates = new ArrayList<>();
        Set<String> paths = new LinkedHashSet<>();
        for (RecordedRun.Frame frame : recording.frames()) {
            RecordedRun.Side other = frame.impl();
            StepState stepState = new StepState(parts(frame.spec()), other == null ? null : parts(other), words(frame));
            stepStates.add(stepState);
            paths.addAll(stepState.spec().keySet());
            if (stepState.impl() != null) {
                paths.addAll(stepState.impl().keySet());
            }
        }
        boolean whole = paths.size() <= MAX_FIELDS;
        List<String> shown = paths.stream()
                .filter(path -> whole || everChanges(path, stepStates))
                .toList();
        return new States(shown, whole, stepStates);
    }

    private static boolean everChanges(String path, List<StepState> stepStates) {
        String boot = stepStates.get(0).spec().get(path);
        return stepStates.stream().anyMatch(stepState -> {
            Map<String, String> impl = stepState.impl();
            return !Objects.equals(boot, stepState.spec().get(path))
                    || (impl != null && !Objects.equals(boot, impl.get(path)));
        });
    }

    private static Map<String, String> parts(RecordedRun.Side side) {
        Map<String, String> parts = ValueReader.parts(side.machine());
        // The bounds are constant and shown separately.
        parts.remove("bounds");
        parts.putAll(ValueReader.parts(side.accounting()));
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
