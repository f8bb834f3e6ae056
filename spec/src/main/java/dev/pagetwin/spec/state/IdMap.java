package dev.pagetwin.spec.state;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * An immutable map whose keys come from a small, fixed list of ids, its <em>universe</em>, such as all page frames of
 * the model. It is an array indexed by {@link Id#index}, with null for an absent key. Maps with the same contents are
 * equal, iteration is in id order, and a change copies the array.
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public final class IdMap<K extends Id, V> {
    private final List<K> universe;
    private final @Nullable V[] values;

    /** The number of ids that have a value. Some loops below test it to skip an empty map, which is a common case. */
    private final int size;

    private IdMap(List<K> universe, @Nullable V[] values, int size) {
        this.universe = universe;
        this.values = values;
        this.size = size;
    }

    /** Returns a map that holds {@code value.apply(id)} for each id. An id for which that is null stays absent. */
    public static <K extends Id, V> IdMap<K, V> of(List<K> universe, Function<? super K, ? extends @Nullable V> value) {
        @Nullable V[] values = array(universe.size());
        int size = 0;
        for (int i = 0; i < values.length; i++) {
            values[i] = value.apply(universe.get(i));
            size += values[i] == null ? 0 : 1;
        }
        return new IdMap<>(universe, values, size);
    }

    @SuppressWarnings("unchecked") // Java cannot create a V[]. The Object[] is never exposed as a V[].
    private static <V> @Nullable V[] array(int length) {
        return (@Nullable V[]) new @Nullable Object[length];
    }

    /** A map over these ids that holds nothing. */
    public static <K extends Id, V> IdMap<K, V> empty(List<K> universe) {
        return of(universe, _ -> null);
    }

    /** A map that holds the same value for each of these ids. */
    public static <K extends Id, V> IdMap<K, V> filled(List<K> universe, V value) {
        return of(universe, _ -> value);
    }

    /** All possible keys, in order. */
    public List<K> universe() {
        return universe;
    }

    /** The value at the id, or null where there is none. */
    public @Nullable V get(K id) {
        return values[id.index()];
    }

    /**
     * The value at an id that is known to have one.
     *
     * @throws IllegalStateException if the id has no value
     */
    public V at(K id) {
        V value = values[id.index()];
        if (value == null) {
            throw new IllegalStateException("nothing at " + id.symbol());
        }
        return value;
    }

    /** The backing array, indexed by {@link Id#index}, for fast scans. The caller must not change it. */
    @Nullable
    Object[] byIndex() {
        return values;
    }

    public boolean has(K id) {
        return values[id.index()] != null;
    }

    /** This map with the value at the id. */
    public IdMap<K, V> with(K id, V value) {
        return replaced(id.index(), value);
    }

    /** This map with nothing at the id. */
    public IdMap<K, V> without(K id) {
        return values[id.index()] == null ? this : replaced(id.index(), null);
    }

    private IdMap<K, V> replaced(int index, @Nullable V value) {
        // This avoids clone(), which is a slow call into the JVM until the optimising compiler has run.
        @Nullable V[] copy = array(values.length);
        System.arraycopy(values, 0, copy, 0, values.length);
        copy[index] = value;
        int added = value == null ? 0 : 1;
        int removed = values[index] == null ? 0 : 1;
        return new IdMap<>(universe, copy, size + added - removed);
    }

    /** The ids that have a value, in order. */
    public List<K> keys() {
        List<K> keys = new ArrayList<>();
        forEach((k, _) -> keys.add(k));
        return keys;
    }

    /** How many ids have a value. */
    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    /** How many values match the predicate. */
    public int count(Predicate<V> test) {
        int total = 0;
        for (int i = 0; size > 0 && i < values.length; i++) {
            V value = values[i];
            total += value != null && test.test(value) ? 1 : 0;
        }
        return total;
    }

    /** How many values are of exactly this class, and match the predicate. */
    public <T> int count(Class<T> kind, Predicate<T> test) {
        int total = 0;
        for (V value : values) {
            total += value != null && value.getClass() == kind && test.test(kind.cast(value)) ? 1 : 0;
        }
        return total;
    }

    /** The sum of a function over all values. */
    public int sum(ToIntFunction<V> number) {
        int total = 0;
        for (V value : values) {
            total += value == null ? 0 : number.applyAsInt(value);
        }
        return total;
    }

    /** Whether some value matches the predicate. */
    public boolean any(Predicate<V> test) {
        return first(test) != null;
    }

    /** The first id whose value matches the predicate, or null. */
    public @Nullable K first(Predicate<V> test) {
        for (int i = 0; size > 0 && i < values.length; i++) {
            V value = values[i];
            if (value != null && test.test(value)) {
                return universe.get(i);
            }
        }
        return null;
    }

    /** Visits each key and value, in id order. */
    public void forEach(BiConsumer<? super K, ? super V> visitor) {
        for (int i = 0; size > 0 && i < values.length; i++) {
            V value = values[i];
            if (value != null) {
                visitor.accept(universe.get(i), value);
            }
        }
    }

    /** This map with each value changed. */
    public IdMap<K, V> map(Function<V, V> change) {
        return of(universe, id -> has(id) ? change.apply(at(id)) : null);
    }

    @Override
    public boolean equals(@Nullable Object o) {
        return o == this || o instanceof IdMap<?, ?> that && size == that.size && Arrays.equals(values, that.values);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(values);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("{");
        forEach((k, v) -> text.append(text.length() > 1 ? ", " : "")
                .append(k.symbol())
                .append('=')
                .append(v));
        return text.append('}').toString();
    }
}
