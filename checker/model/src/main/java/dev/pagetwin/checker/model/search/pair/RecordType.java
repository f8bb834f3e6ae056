package dev.pagetwin.checker.model.search.pair;

import java.lang.invoke.LambdaMetafactory;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The accessors and constructor of a Java record as functions. Cached per type, because each function is a class that
 * the JVM must load and compile.
 */
record RecordType(
        List<RecordComponent> components,
        List<Function<Object, @Nullable Object>> getters,
        Function<@Nullable Object[], Object> constructor) {
    private static final ClassValue<RecordType> KNOWN = new ClassValue<>() {
        @Override
        protected RecordType computeValue(Class<?> type) {
            List<RecordComponent> components = List.of(type.getRecordComponents());
            return new RecordType(
                    components, components.stream().map(RecordType::getter).toList(), constructor(type, components));
        }
    };

    static RecordType of(Class<?> type) {
        return KNOWN.get(type);
    }

    private static Function<Object, @Nullable Object> getter(RecordComponent component) {
        MethodHandles.Lookup lookup = MethodHandles.lookup();
        try {
            MethodHandle getter = lookup.unreflect(component.getAccessor());
            Object made = LambdaMetafactory.metafactory(
                            lookup,
                            "apply",
                            MethodType.methodType(Function.class),
                            MethodType.methodType(Object.class, Object.class),
                            getter,
                            getter.type().wrap())
                    .getTarget()
                    .invoke();
            @SuppressWarnings("unchecked") // the metafactory was asked for a Function
            Function<Object, @Nullable Object> function = (Function<Object, @Nullable Object>) made;
            return function;
        } catch (Throwable e) {
            throw new IllegalStateException(component.toString(), e);
        }
    }

    private static Function<@Nullable Object[], Object> constructor(Class<?> type, List<RecordComponent> components) {
        Class<?>[] types = components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new);
        try {
            MethodHandle make = MethodHandles.lookup()
                    .unreflectConstructor(type.getDeclaredConstructor(types))
                    .asSpreader(Object[].class, types.length)
                    .asType(MethodType.methodType(Object.class, Object[].class));
            return values -> {
                try {
                    @SuppressWarnings("nullness:argument") // a record takes null where its component is nullable
                    Object made = (Object) make.invokeExact(values);
                    return made;
                } catch (Throwable e) {
                    throw new IllegalStateException(type.getName(), e);
                }
            };
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(type.getName(), e);
        }
    }
}
