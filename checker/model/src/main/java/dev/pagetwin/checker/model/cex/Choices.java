package dev.pagetwin.checker.model.cex;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The legal values of an operation's argument. */
public final class Choices {
    private static final Pattern FAIL_NTH = Pattern.compile("fails-(at|from)-([1-9][0-9]{0,2})");

    private final OpKind.Arg arg;
    private final List<@Nullable Object> values;

    public Choices(OpKind.Arg arg, Bounds bounds) {
        this.arg = arg;
        this.values = arg.domain(bounds);
    }

    /** Parses a value. */
    @Nullable
    Object read(Word word) throws CexException {
        Matcher failNth = FAIL_NTH.matcher(word.text());
        if (countsAllocations() && failNth.matches()) {
            return new Op.Alloc(Integer.parseInt(String.valueOf(failNth.group(2))), "from".equals(failNth.group(1)));
        }
        int index = indexOf(word.text());
        if (index < 0) {
            throw word.unexpected(described());
        }
        return values.get(index);
    }

    /**
     * Parses a value of a hand-written step, which may be a decimal number as in a call: {@code va=1}, {@code tag=10}.
     *
     * @throws CexException if the word is no value of the argument
     */
    public @Nullable Object readHandWritten(Word word) throws CexException {
        if (word.text().matches("0|[1-9][0-9]{0,8}") && arg.type() != MmId.class) {
            int number = Integer.parseInt(word.text());
            for (Object value : values) {
                if (value instanceof Id id ? id.index() == number : Objects.equals(value, number)) {
                    return value;
                }
            }
        }
        return read(word);
    }

    /** Whether the value is legal. */
    boolean has(@Nullable Object value) {
        String text = OpText.value(arg, value);
        return indexOf(text) >= 0
                || countsAllocations() && FAIL_NTH.matcher(text).matches();
    }

    /** Only a design's own allocations are counted. The kernel's other steps make one. */
    private boolean countsAllocations() {
        return arg.name().equals("tagalloc");
    }

    /**
     * The index of the value with this text, or -1. The search starts near the number in the text, since there may be
     * many values.
     */
    private int indexOf(String text) {
        int number = 0;
        for (char digit : text.toCharArray()) {
            number = Character.isDigit(digit) ? 10 * number + digit - '0' : 0;
        }
        for (int i = 0; i < values.size(); i++) {
            int index = Math.floorMod(number - 1L + i, values.size());
            if (text(index).equals(text)) {
                return index;
            }
        }
        return -1;
    }

    private String text(int index) {
        return OpText.value(arg, values.get(index));
    }

    private String described() {
        if (values.isEmpty()) {
            return "no value, as these bounds have none";
        }
        if (countsAllocations()) {
            return "ok, fails, fails-at-N or fails-from-N";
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
