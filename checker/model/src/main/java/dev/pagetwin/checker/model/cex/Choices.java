package dev.pagetwin.checker.model.cex;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.state.Id;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The legal values of an operation's argument, indexed by their text. */
final class Choices {
    private final OpKind.Arg arg;
    private final List<@Nullable Object> values;
    private final Map<String, Integer> byText = new HashMap<>();

    Choices(OpKind.Arg arg, Bounds bounds) {
        this.arg = arg;
        this.values = arg.domain(bounds);
        for (int i = 0; i < values.size(); i++) {
            byText.put(text(i), i);
        }
    }

    /** Parses a value. */
    @Nullable
    Object read(Word word) throws CexException {
        Integer index = byText.get(word.text());
        if (index == null) {
            throw word.unexpected(described());
        }
        return values.get(index);
    }

    /** Whether the value is legal. */
    boolean has(@Nullable Object value) {
        return byText.containsKey(OpText.value(arg, value));
    }

    private String text(int index) {
        return OpText.value(arg, values.get(index));
    }

    private String described() {
        if (values.isEmpty()) {
            return "no value, as these bounds have none";
        }
        boolean range = Id.class.isAssignableFrom(arg.type()) || arg.type() == int.class;
        int present = values.size() - (arg.nullable() ? 1 : 0);
        String orNone = arg.nullable() ? " or none" : "";
        if (present == 0) {
            return "none of any kind: the bounds have no "
                    + arg.type().getSimpleName().toLowerCase(Locale.ROOT) + "s";
        }
        if (range) {
            return text(0) + (present > 1 ? " to " + text(present - 1) : "") + orNone;
        }
        StringBuilder choices = new StringBuilder(text(0));
        for (int i = 1; i < present; i++) {
            choices.append(i == present - 1 ? " or " : ", ").append(text(i));
        }
        return choices + orNone;
    }
}
