package dev.pagetwin.checker.linux.calls;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The rows of {@code calls.txt}, and the features that they name. */
public final class CallTable {
    private static final CallTable TABLE = parse(Resource.text(CallTable.class, "calls.txt"));

    private final List<CallRow> rows = new ArrayList<>();
    private final List<Feature> features = new ArrayList<>(Feature.OF_ARGUMENTS);
    private final Map<String, Set<CallType>> users = new HashMap<>();

    private final List<Builder> builders = new ArrayList<>();

    /** The pages of a folio that a call names. */
    public enum Part {
        WHOLE,
        HEAD,
        MIDDLE,
        TAIL,
        /** The inner half, which is aligned to no block. */
        INNER,
        /** As many pages after the folio's first place. */
        NEXT,
        /** Those that the call has already. */
        GIVEN
    }

    /** A call with which breadth-first search builds states. Its process and pages are left open. */
    public record Builder(Call call, Part part) {}

    private CallTable() {}

    /** Throws {@link IllegalArgumentException} unless each {@link CallType} has its row, in the same order. */
    static CallTable parse(String text) {
        CallTable table = new CallTable();
        for (String line : text.split("\n")) {
            try {
                table.add(line);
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

    private void add(String line) {
        List<String> columns = Stream.of(line.split("\\|")).map(String::strip).toList();
        if (line.matches(" +(needs|probe) .*")) {
            String name = columns.get(0).split(" ", 2)[1];
            if (columns.size() > 1) {
                features.add(new Feature(name, columns.get(1), columns.size() > 2 ? columns.get(2) : "", use -> false));
            }
            if (columns.get(0).startsWith("needs")) {
                users.computeIfAbsent(name, any -> new HashSet<>())
                        .add(rows.get(rows.size() - 1).type());
            }
        } else if (line.matches(" +builds .*")) {
            String[] words = (line.strip() + " ").split(" ", 3);
            builders.add(new Builder(
                    Call.parse(rows.get(rows.size() - 1).type().text() + " " + words[2]),
                    Part.valueOf(words[1].toUpperCase(Locale.ROOT))));
        } else if (!line.isBlank() && !line.startsWith("#")) {
            rows.add(CallRow.parse(columns));
        }
    }

    /** In the order of {@link CallType}. */
    public static List<CallRow> rows() {
        return List.copyOf(TABLE.rows);
    }

    public static CallRow row(CallType type) {
        return TABLE.rows.get(type.ordinal());
    }

    public static List<Builder> builders() {
        return List.copyOf(TABLE.builders);
    }

    /** In the order of probing: those of arguments, then those of calls. */
    public static List<Feature> features() {
        return List.copyOf(TABLE.features);
    }

    /** Whether a call needs a feature, whatever its arguments. */
    public static boolean needs(CallType type, Feature feature) {
        return TABLE.users.getOrDefault(feature.text(), Set.of()).contains(type);
    }
}
