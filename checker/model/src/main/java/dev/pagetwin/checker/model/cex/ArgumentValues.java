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

/** The legal values of one argument of a step, such as {@code va}, on a machine of a given size. */
public final class ArgumentValues {
    /** {@code fails-at-3} fails only the step's third allocation, and {@code fails-from-3} all from the third on. */
    private static final Pattern FAIL_NTH = Pattern.compile("fails-(at|from)-([1-9][0-9]{0,2})");

    /** No leading zeros, and fits an int. */
    private static final Pattern DECIMAL = Pattern.compile("0|[1-9][0-9]{0,8}");

    private final OpKind.Arg arg;

    /** If the argument is optional, the last value is null, which is written "none". */
    private final List<@Nullable Object> values;

    public ArgumentValues(OpKind.Arg arg, Bounds bounds) {
        this.arg = arg;
        this.values = arg.domain(bounds);
    }

    /** Returns null for "none". */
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
     * Like {@link #read}, but also accepts a plain decimal number, such as {@code va=1} for {@code va=v1}.
     *
     * @throws CexException if the word is no value of the argument
     */
    public @Nullable Object readHandWritten(Word word) throws CexException {
        // Processes are always named by letters, never by numbers.
        if (DECIMAL.matcher(word.text()).matches() && arg.type() != MmId.class) {
            int number = Integer.parseInt(word.text());
            for (Object value : values) {
                if (hasNumber(value, number)) {
                    return value;
                }
            }
        }
        return read(word);
    }

    private static boolean hasNumber(@Nullable Object value, int number) {
        return value instanceof Id id ? id.index() == number : Objects.equals(value, number);
    }

    boolean isLegal(@Nullable Object value) {
        String text = OpText.value(arg, value);
        boolean isListed = indexOf(text) >= 0;
        return isListed || (acceptsFailNth() && FAIL_NTH.matcher(text).matches());
    }

    /** The allocation arguments other than {@code tagalloc} each stand for one allocation. */
    private boolean acceptsFailNth() {
        return arg.name().equals("tagalloc");
    }

    /** Returns -1 if no value has this text. */
    private int indexOf(String text) {
        // The list can be long, so start near the likely place, and wrap around at the end of the list.
        // The value 17 has index 16 in a list that starts at 1, and v17 has index 17.
        long start = numberAtEnd(text) - 1L;
        for (int i = 0; i < values.size(); i++) {
            int index = Math.floorMod(start + i, values.size());
            if (textAt(index).equals(text)) {
                return index;
            }
        }
        return -1;
    }

    /** Returns 0 if the text does not end with a digit. */
    private static int numberAtEnd(String text) {
        int number = 0;
        for (char c : text.toCharArray()) {
            if (Character.isDigit(c)) {
                number = 10 * number + (c - '0');
            } else {
                number = 0;
            }
        }
        return number;
    }

    private String textAt(int index) {
        return OpText.value(arg, values.get(index));
    }

    private String describeLegalValues() {
        if (values.isEmpty()) {
            return "no value, as these bounds have none";
        }
        if (acceptsFailNth()) {
            return "ok, fails, fails-at-N or fails-from-N";
        }
        int nonNullCount = values.size() - (arg.nullable() ? 1 : 0);
        if (nonNullCount == 0) {
            // The argument is optional, and the machine has nothing that it could name. Only the word "none" is legal.
            return "none of any kind: the bounds have no "
                    + arg.type().getSimpleName().toLowerCase(Locale.ROOT) + "s";
        }
        boolean isNumbered = Id.class.isAssignableFrom(arg.type()) || arg.type() == int.class;
        String description = isNumbered ? describeAsRange(nonNullCount) : describeAsList(nonNullCount);
        return arg.nullable() ? description + " or none" : description;
    }

    private String describeAsRange(int count) {
        return count > 1 ? textAt(0) + " to " + textAt(count - 1) : textAt(0);
    }

    private String describeAsList(int count) {
        StringBuilder list = new StringBuilder(textAt(0));
        for (int i = 1; i < count; i++) {
            list.append(i == count - 1 ? " or " : ", ").append(textAt(i));
        }
        return list.toString();
    }
}
