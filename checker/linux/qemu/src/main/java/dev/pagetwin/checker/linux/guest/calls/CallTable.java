package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The types of call, from the resource {@code calls.txt}. The comment at its top has the format. */
public final class CallTable {
    private static final CallTable TABLE = parse(Resource.text(CallTable.class, "calls.txt"));

    private final List<CallRow> rows = new ArrayList<>();
    private final List<Feature> features = new ArrayList<>(Feature.NEEDED_BY_ARGUMENTS);
    private final Map<String, Set<CallType>> callsByFeature = new HashMap<>();
    private final List<StateChangingCall> stateChangingCalls = new ArrayList<>();
    private final Map<CallType, Program> preconditions = new EnumMap<>(CallType.class);

    /** The part of a folio that a call is applied to. {@code HEAD}, {@code MIDDLE} and {@code TAIL} are one page. */
    public enum Part {
        WHOLE,
        HEAD,
        MIDDLE,
        TAIL,
        /** The folio without its first and last quarter, or its middle page if the call takes no length. */
        INNER,
        /** The range after the folio's first one: pages 4 to 7 for a folio at pages 0 to 3. */
        NEXT,
        /** No part is chosen: the call's own arguments give its addresses. */
        GIVEN
    }

    /** A {@code builds} line: a call that changes a folio's state. The search fills in process and addresses. */
    public record StateChangingCall(Call call, Part part) {}

    private CallTable() {}

    /**
     * @throws IllegalArgumentException if a line is malformed, or the rows do not match the constants of
     *     {@link CallType} in their order
     */
    static CallTable parse(String text) {
        CallTable table = new CallTable();
        for (String line : text.split("\n")) {
            try {
                table.addLine(line);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("calls.txt: " + line.strip() + ": " + e.getMessage(), e);
            }
        }
        for (CallType type : CallType.values()) {
            if (table.rows.size() <= type.ordinal()
                    || table.rows.get(type.ordinal()).type() != type) {
                throw new IllegalArgumentException(
                        "calls.txt: expected " + type.text() + " in row " + (type.ordinal() + 1));
            }
        }
        return table;
    }

    private void addLine(String line) {
        if (line.isBlank() || line.startsWith("#")) {
            return;
        }
        if (!line.startsWith(" ")) {
            rows.add(CallRow.parse(columns(line)));
            return;
        }
        CallType type = rows.getLast().type();
        String keyword = firstWord(line.strip());
        String rest = line.strip().substring(keyword.length()).strip();
        switch (keyword) {
            case "needs" -> addNeed(type, columns(rest));
            case "probe" -> addFeatureIfDefinedHere(columns(rest));
            case "builds" -> addStateChangingCall(type, rest);
            case "after" -> {
                String program = rest.startsWith("setup") ? rest : "setup; " + rest;
                preconditions.put(type, Program.parse(program));
            }
            default ->
                throw new IllegalArgumentException("found " + keyword + ", expected needs, probe, builds or after");
        }
    }

    private void addNeed(CallType type, List<String> columns) {
        addFeatureIfDefinedHere(columns);
        callsByFeature.computeIfAbsent(columns.get(0), _ -> new HashSet<>()).add(type);
    }

    /** Columns: name, probe, and a vmstat counter that it must raise. A bare name refers to another definition. */
    private void addFeatureIfDefinedHere(List<String> columns) {
        boolean hasOnlyName = columns.size() <= 1;
        if (hasOnlyName) {
            return;
        }
        String name = columns.get(0);
        String probe = columns.get(1);
        String counter = columns.size() > 2 ? columns.get(2) : "";
        features.add(Feature.independentOfArguments(name, probe, counter));
    }

    private void addStateChangingCall(CallType type, String text) {
        String part = firstWord(text);
        Call call = Call.parse(type.text() + text.substring(part.length()));
        stateChangingCalls.add(new StateChangingCall(call, Part.valueOf(part.toUpperCase(Locale.ROOT))));
    }

    private static String firstWord(String text) {
        return text.split(" ", 2)[0];
    }

    private static List<String> columns(String line) {
        return Stream.of(line.split("\\|")).map(String::strip).toList();
    }

    public static List<CallRow> rows() {
        return List.copyOf(TABLE.rows);
    }

    public static CallRow row(CallType type) {
        return TABLE.rows.get(type.ordinal());
    }

    public static List<StateChangingCall> stateChangingCalls() {
        return List.copyOf(TABLE.stateChangingCalls);
    }

    /** In the order of detection: those that argument values need, then those of {@code calls.txt}. */
    public static List<Feature> features() {
        return List.copyOf(TABLE.features);
    }

    /** Whether a call needs a feature, whatever its arguments. */
    public static boolean needs(CallType type, Feature feature) {
        return TABLE.callsByFeature.getOrDefault(feature.name(), Set.of()).contains(type);
    }

    /** The call's {@code after} line; empty if a mapped anonymous page is all that it needs. */
    static Optional<Program> precondition(CallType type) {
        return Optional.ofNullable(TABLE.preconditions.get(type));
    }
}
