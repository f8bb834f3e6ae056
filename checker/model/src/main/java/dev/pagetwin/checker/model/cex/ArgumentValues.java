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

/**
 * The legal values of one argument of an operation, on a machine of a given size. Parses a value from its text in a
 * counterexample, and lists the legal values in the error message.
 */
public final class ArgumentValues {
    /**
     * Matches {@code fails-at-3} (only the third allocation fails) and {@code fails-from-3} (all from the third on).
     */
    private static final Pattern FAIL_NTH = Pattern.compile("fails-(at|from)-([1-9][0-9]{0,2})");

    /** A decimal number without leading zeros that fits an int. */
    private static final Pattern DECIMAL = Pattern.compile("0|[1-9][0-9]{0,8}");

    private final OpKind.Arg arg;
    private final List<@Nullable Object> values;

    public ArgumentValues(OpKind.Arg arg, Bounds bounds) {
        this.arg = arg;
        this.values = arg.domain(bounds);
    }

    /** Parses a value. */
    @Nullable
    Object read(Word word) throws CexException {
        Matcher failNth = FAIL_NTH.matcher(word.text());
        if (acceptsFailNth() && failNth.matches()) {
            int nth = Integer.parseInt(String.valueOf(failNth.group(2)));
            boolean laterOnesFail = "from".equals(failNth.group(1));
            return new Op.Alloc(nth, laterOnesFail);
        }
        int index = indexOf(word.text());
        if (index < 0) {
            throw word.unexpected(describeLegalValues());
        }
        return values.get(index);
    }

    /**
     * Parses a value of a hand-written step, which may be a decimal number as in a call: {@code va=1}, {@code tag=10}.
     *
     * @throws CexException if the word is no value of the argument
     */
    public @Nullable Object readHandWritten(Word word) throws CexException {
        // Processes are always named by letters, never by numbers.
        if (DECIMAL.matcher(word.text()).matches() && arg.type() != MmId.class) {
            int number = Integer.parseInt(word.text());
            for (Object value : values) {
                boolean hasThatNumber = value instanceof Id id ? id.index() == number : Objects.equals(value, number);
                if (hasThatNumber) {
                    return value;
                }
            }
        }
        return read(word);
    }

    /** Whether the value is legal. */
    boolean isLegal(@Nullable Object value) {
        String text = OpText.value(arg, value);
        return indexOf(text) >= 0 || acceptsFailNth() && FAIL_NTH.matcher(text).matches();
    }

    /**
     * Whether the argument may name the allocation that fails. Only {@code tagalloc} may, since saving tags is the only
     * step in which a design can allocate several times.
     */
    private boolean acceptsFailNth() {
        return arg.name().equals("tagalloc");
    }

    /**
     * The index of the value with this text, or -1. There may be many values, so the search starts near the number at
     * the end of the text, such as 17 for {@code v17}, and wraps around.
     */
    private int indexOf(String text) {
        int number = 0;
        // Parse the digits at the end of the text. Any other character resets the number.
        for (char digit : text.toCharArray()) {
            number = Character.isDigit(digit) ? 10 * number + digit - '0' : 0;
        }
        for (int i = 0; i < values.size(); i++) {
            // Start one position early, since some lists count from 1.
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

    /** The legal values for an error message, such as "v0 to v3 or none". */
    private String describeLegalValues() {
        if (values.isEmpty()) {
            return "no value, as these bounds have none";
        }
        if (acceptsFailNth()) {
            return "ok, fails, fails-at-N or fails-from-N";
        }
        boolean isRange = Id.class.isAssignableFrom(arg.type()) || arg.type() == int.class;
        int nonNullValues = values.size() - (arg.nullable() ? 1 : 0);
        String orNone = arg.nullable() ? " or none" : "";
        if (nonNullValues == 0) {
            return "none of any kind: the bounds have no "
                    + arg.type().getSimpleName().toLowerCase(Locale.ROOT) + "s";
        }
        if (isRange) {
            return text(0) + (nonNullValues > 1 ? " to " + text(nonNullValues - 1) : "") + orNone;
        }
        StringBuilder choices = new StringBuilder(text(0));
        for (int i = 1; i < nonNullValues; i++) {
            choices.append(i == nonNullValues - 1 ? " or " : ", ").append(text(i));
        }
        return choices + orNone;
    }
}
