package dev.pagetwin.checker.model.search.pair;

import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Tags;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The basic coders from which the state encoding is composed. */
final class Coders {
    private Coders() {}

    static <T> T present(@Nullable T value) {
        if (value == null) {
            throw new IllegalArgumentException("found null, expected a value");
        }
        return value;
    }

    private static int checked(int number, int values) {
        if (number < 0 || number >= values) {
            throw new IllegalArgumentException(number + " is not one of " + values);
        }
        return number;
    }

    /** A value that is the same in every state. Takes no bits. */
    record Constant(@Nullable Object value) implements Coder {
        @Override
        public void put(@Nullable Object any, Bits out) {
            if (!Objects.equals(any, value)) {
                throw new IllegalArgumentException("found " + any + ", expected " + value);
            }
        }

        @Override
        public @Nullable Object get(Bits in) {
            return value;
        }

        @Override
        public int most() {
            return 0;
        }
    }

    /** A boolean or enum, encoded by ordinal. */
    record Choice(List<?> values, int width) implements Coder {
        Choice(List<?> values) {
            this(values, Bits.width(values.size()));
        }

        @Override
        public void put(@Nullable Object value, Bits out) {
            int index = value instanceof Boolean b ? (b ? 1 : 0) : ((Enum<?>) present(value)).ordinal();
            out.put(checked(index, values.size()), width);
        }

        @Override
        public @Nullable Object get(Bits in) {
            return values.get(in.get(width));
        }

        @Override
        public int most() {
            return width;
        }
    }

    /** A number from 0 to a bound. */
    record Number(int values, int width) implements Coder {
        Number(int values) {
            this(values, Bits.width(values));
        }

        @Override
        public void put(@Nullable Object value, Bits out) {
            out.put(checked((Integer) present(value), values), width);
        }

        @Override
        public Object get(Bits in) {
            return in.get(width);
        }

        @Override
        public int most() {
            return width;
        }
    }

    /** An id, by its number. */
    record Ids(int kind, List<? extends Id> universe, int width) implements Coder {
        Ids(int kind, List<? extends Id> universe) {
            this(kind, universe, Bits.width(universe.size()));
        }

        @Override
        public void put(@Nullable Object value, Bits out) {
            int index = checked(((Id) present(value)).index(), universe.size());
            out.put(index, width);
        }

        @Override
        public Object get(Bits in) {
            return universe.get(in.get(width));
        }

        @Override
        public void pass(AnnotatedBits in) {
            in.note(in.at(), kind, in.get(width));
        }

        @Override
        public int most() {
            return width;
        }
    }

    /** The tags of a page. */
    record TagList(int granules, int values, int width) implements Coder {
        TagList(int granules, int values) {
            this(granules, values, Bits.width(values));
        }

        @Override
        public void put(@Nullable Object value, Bits out) {
            Tags tags = (Tags) present(value);
            if (tags.granules() != granules) {
                throw new IllegalArgumentException(tags.granules() + " granules, expected " + granules);
            }
            for (int i = 0; i < granules; i++) {
                out.put(checked(tags.get(i), values), width);
            }
        }

        @Override
        public Object get(Bits in) {
            byte[] tags = new byte[granules];
            for (int i = 0; i < granules; i++) {
                tags[i] = (byte) in.get(width);
            }
            return Tags.of(tags);
        }

        @Override
        public int most() {
            return granules * width;
        }
    }

    /** A value or null: one bit more. */
    record Optional(Coder coder) implements Coder {
        @Override
        public void put(@Nullable Object value, Bits out) {
            out.put(value == null ? 0 : 1, 1);
            if (value != null) {
                coder.put(value, out);
            }
        }

        @Override
        public @Nullable Object get(Bits in) {
            return in.get(1) == 0 ? null : coder.get(in);
        }

        @Override
        public void pass(AnnotatedBits in) {
            if (in.get(1) == 1) {
                coder.pass(in);
            }
        }

        @Override
        public int most() {
            return 1 + coder.most();
        }
    }

    /** A value of a sealed interface: the index of its class, then its encoding. */
    record Sum(List<Class<?>> types, List<Coder> coders, int width) implements Coder {
        Sum(List<Class<?>> types, List<Coder> coders) {
            this(types, coders, Bits.width(types.size()));
        }

        @Override
        public void put(@Nullable Object value, Bits out) {
            int type = types.indexOf(present(value).getClass());
            out.put(type, width);
            coders.get(type).put(value, out);
        }

        @Override
        public @Nullable Object get(Bits in) {
            return coders.get(in.get(width)).get(in);
        }

        @Override
        public void pass(AnnotatedBits in) {
            coders.get(in.get(width)).pass(in);
        }

        @Override
        public int most() {
            return width + coders.stream().mapToInt(Coder::most).max().orElse(0);
        }
    }
}
