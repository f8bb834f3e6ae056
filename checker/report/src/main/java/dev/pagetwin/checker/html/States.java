package dev.pagetwin.checker.html;

import dev.pagetwin.checker.report.RecordedRun;
import dev.pagetwin.checker.twin.ValueReader;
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
 * @param moments the states at boot, then after each step
 */
record States(List<String> paths, boolean whole, List<StepState> moments) {
    /** Above this many fields, constant ones are omitted. */
    private static final int MANY = 600;

    /**
     * The states after one step, keyed by field path.
     *
     * @param spec the specification's values
     * @param impl the implementation's values; null if unreadable
     * @param words the implementation's raw PTEs, in hexadecimal
     */
    record StepState(Map<String, String> spec, @Nullable Map<String, String> impl, Map<String, String> words) {}

    static States of(RecordedRun film) {
        List<StepState> moments = new ArrayList<>();
        Set<String> paths = new LinkedHashSet<>();
        for (RecordedRun.Frame frame : film.frames()) {
            RecordedRun.Side other = frame.impl();
            StepState moment = new StepState(parts(frame.spec()), other == null ? null : parts(other), words(frame));
            moments.add(moment);
            paths.addAll(moment.spec().keySet());
            if (moment.impl() != null) {
                paths.addAll(moment.impl().keySet());
            }
        }
        boolean whole = paths.size() <= MANY;
        List<String> shown =
                paths.stream().filter(path -> whole || isLively(path, moments)).toList();
        return new States(shown, whole, moments);
    }

    private static boolean isLively(String path, List<StepState> moments) {
        String boot = moments.get(0).spec().get(path);
        return moments.stream().anyMatch(moment -> {
            Map<String, String> impl = moment.impl();
            return !Objects.equals(boot, moment.spec().get(path))
                    || (impl != null && !Objects.equals(boot, impl.get(path)));
        });
    }

    private static Map<String, String> parts(RecordedRun.Side side) {
        Map<String, String> parts = ValueReader.parts(side.machine());
        // The bounds are constant and shown separately.
        parts.remove("bounds");
        parts.putAll(ValueReader.parts(side.ledger()));
        return parts;
    }

    private static Map<String, String> words(RecordedRun.Frame frame) {
        Map<String, String> words = new LinkedHashMap<>();
        for (MmId mm : frame.spec().machine().bounds().mmIds()) {
            for (Va va : frame.spec().machine().bounds().vaIds()) {
                Long word = frame.beneath().words().get(mm + " " + va);
                if (word != null) {
                    words.put("mm " + mm + " / pte " + va, String.format("0x%016x", word));
                }
            }
        }
        return words;
    }
}
