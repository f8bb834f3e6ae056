package dev.pagetwin.checker.model.twin.text;

import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Offset;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Formats specification values for diffs, counterexample files and tables. */
public final class ValueText {
    /** Rare flags, printed only when set. */
    private static final Set<String> RARE = Set.of(
            "allocating",
            "dontCopy",
            "empty",
            "ksm",
            "lazyFree",
            "locked",
            "reserved",
            "sawUntagged",
            "waits",
            "wipeOnFork");

    private ValueText() {}

    /** The value as one short line. */
    public static String text(@Nullable Object value) {
        if (value == null) {
            return "none";
        }
        if (value instanceof Boolean b) {
            return b ? "yes" : "no";
        }
        if (value instanceof Id id) {
            return id.symbol();
        }
        if (value instanceof Enum<?> constant) {
            return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
        if (value instanceof Collection<?> collection) {
            return collection.isEmpty()
                    ? "none"
                    : collection.stream().map(ValueText::text).collect(Collectors.joining("; "));
        }
        return value instanceof Record r && !(value instanceof Op.Alloc) ? recordText(r) : value.toString();
    }

    /** The result that a counterexample file records as this text; null if the text is no result. */
    public static @Nullable Result parseResult(String text) {
        List<Result> candidates = new ArrayList<>(List.of(Result.OK));
        Stream.of(Errno.values()).map(Result.Failed::new).forEach(candidates::add);
        Stream.of(Rejection.values()).map(Result.Rejected::new).forEach(candidates::add);
        if (text.matches("[0-9a-f]{1,8}")) {
            candidates.add(new Result.Value(Integer.parseUnsignedInt(text, 16)));
        }
        return candidates.stream()
                .filter(result -> result.text().equals(text))
                .findFirst()
                .orElse(null);
    }

    /** Formats a record as its name and its components, as in {@code present page=p0 dirty=yes}. */
    private static String recordText(Record value) {
        StringBuilder text = new StringBuilder(OpKind.kebab(value.getClass().getSimpleName()));
        for (RecordComponent component : Records.components(value)) {
            Object part = Records.get(value, component);
            if (!isDefault(component, part)) {
                text.append(' ')
                        .append(OpKind.kebab(component.getName()))
                        .append('=')
                        .append(text(part));
            }
        }
        return text.toString();
    }

    /** Whether a component has its usual value, and is left out: no file offset, a young PTE, or a rare flag unset. */
    private static boolean isDefault(RecordComponent component, @Nullable Object value) {
        if (value == null) {
            return component.getType() == Offset.class;
        }
        return value == AccessFlag.YOUNG || (RARE.contains(component.getName()) && Boolean.FALSE.equals(value));
    }
}
