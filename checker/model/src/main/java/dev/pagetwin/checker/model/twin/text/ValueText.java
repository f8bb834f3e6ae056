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

/** Formats the values of the specification's state as short text. */
public final class ValueText {
    /** The names of boolean record components that are rarely true. */
    private static final Set<String> PRINTED_ONLY_IF_TRUE = Set.of(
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

    public static String text(@Nullable Object value) {
        return switch (value) {
            case null -> "none";
            case Boolean b -> b ? "yes" : "no";
            case Id id -> id.symbol();
            case Enum<?> constant -> constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
            case Collection<?> collection ->
                collection.isEmpty()
                        ? "none"
                        : collection.stream().map(ValueText::text).collect(Collectors.joining("; "));
            // Op.Alloc is a record too, but has a short text of its own.
            case Record record when !(record instanceof Op.Alloc) -> recordText(record);
            case Object other -> other.toString();
        };
    }

    /** Parses a result such as {@code ok} or {@code failed EAGAIN}. Null if the text is none. */
    public static @Nullable Result parseResult(String text) {
        List<Result> candidates = new ArrayList<>(List.of(Result.OK));
        Stream.of(Errno.values()).map(Result.Failed::new).forEach(candidates::add);
        Stream.of(Rejection.values()).map(Result.Rejected::new).forEach(candidates::add);
        // A returned value is printed as up to eight hex digits.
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
        StringBuilder text =
                new StringBuilder(OpKind.toKebabCase(value.getClass().getSimpleName()));
        for (RecordComponent component : Records.components(value)) {
            Object part = Records.get(value, component);
            if (!isDefault(component, part)) {
                text.append(' ')
                        .append(OpKind.toKebabCase(component.getName()))
                        .append('=')
                        .append(text(part));
            }
        }
        return text.toString();
    }

    private static boolean isDefault(RecordComponent component, @Nullable Object value) {
        if (value == null) {
            return component.getType() == Offset.class;
        }
        return value == AccessFlag.YOUNG
                || (PRINTED_ONLY_IF_TRUE.contains(component.getName()) && Boolean.FALSE.equals(value));
    }
}
