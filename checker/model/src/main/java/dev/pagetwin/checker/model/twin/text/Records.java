package dev.pagetwin.checker.model.twin.text;

import java.lang.reflect.RecordComponent;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Reflective access to Java record components. */
public final class Records {
    /** Cached because {@code getRecordComponents()} allocates on every call. */
    private static final ClassValue<List<RecordComponent>> COMPONENTS = new ClassValue<>() {
        @Override
        protected List<RecordComponent> computeValue(Class<?> type) {
            return List.of(type.getRecordComponents());
        }
    };

    private Records() {}

    public static List<RecordComponent> components(Record value) {
        return COMPONENTS.get(value.getClass());
    }

    /** @throws IllegalStateException if the accessor is inaccessible or throws */
    public static @Nullable Object get(Record value, RecordComponent component) {
        try {
            return component.getAccessor().invoke(value);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(component.getName(), e);
        }
    }
}
