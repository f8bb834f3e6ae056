package dev.pagetwin.checker.design.inspect.copy;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.ReferenceResolver;
import dev.pagetwin.checker.design.inspect.graph.JdkInternals;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The objects that all saved states share: the design, its services, static constants, and the stateless lambdas that
 * it has at boot. Kryo is told that it has already met them, so it writes only their numbers.
 */
final class SharedObjects {
    private final Kryo kryo;

    /** Kryo writes the index in this list, so every instance of a design builds it in the same order. */
    private final List<Object> shared = new ArrayList<>();

    private SharedObjects(Kryo kryo) {
        this.kryo = kryo;
    }

    /** Requires a design that has just booted. Also registers classes, which Kryo then writes as small numbers. */
    static SharedObjects find(
            Kryo kryo, Object design, List<Field> fields, List<Object> services, List<Class<?>> classes) {
        List<Object> objectsAtBoot = new ArrayList<>();
        for (Field field : fields) {
            ObjectGraph.walk(design, field, object -> objectsAtBoot.add(object));
        }
        SharedObjects result = new SharedObjects(kryo);
        result.share(design);
        services.forEach(result::share);
        Set<Class<?>> knownClasses = new LinkedHashSet<>(classes);
        objectsAtBoot.forEach(object -> knownClasses.add(object.getClass()));
        for (Class<?> type : knownClasses) {
            kryo.register(type);
            result.shareStaticConstants(type, design);
        }
        objectsAtBoot.stream().filter(result::isStatelessLambda).forEach(result::share);
        return result;
    }

    void markAsWritten() {
        shared.forEach(kryo.getReferenceResolver()::addWrittenObject);
    }

    void markAsRead() {
        ReferenceResolver references = kryo.getReferenceResolver();
        shared.forEach(object -> references.setReadObject(references.nextReadId(object.getClass()), object));
    }

    private void shareStaticConstants(Class<?> type, Object design) {
        for (Field field : ReflectedClasses.staticFields(type)) {
            ObjectGraph.walk(design, field, constant -> share(constant));
        }
    }

    private void share(@Nullable Object object) {
        if (object != null && !isSharedOrValue(object)) {
            shared.add(object);
            kryo.register(object.getClass());
        }
    }

    private boolean isSharedOrValue(@Nullable Object object) {
        return object == null
                || !kryo.getReferenceResolver().useReferences(object.getClass())
                || shared.stream().anyMatch(other -> other == object);
    }

    /** A lambda that captures more than shared objects and values would still refer to the originals after a load. */
    private boolean isStatelessLambda(Object object) {
        Class<?> type = object.getClass();
        if (ReflectedClasses.isJdk(type)) {
            return object instanceof Comparator && object instanceof Serializable && capturesNoState(object);
        }
        // The class of a lambda is hidden, and its fields hold what the lambda captures.
        return type.isHidden()
                && ReflectedClasses.fields(type).stream()
                        .allMatch(field -> isSharedOrValue(ReflectedClasses.read(field, object)));
    }

    /** Reflection cannot read a JDK comparator's fields, so this looks at each object that serialising it writes. */
    private boolean capturesNoState(Object comparator) {
        List<Object> parts = new ArrayList<>();
        JdkInternals.serialize(comparator, parts::add);
        // Ignore the JDK's own wrappers, such as the array that holds a lambda's captured values.
        parts.removeIf(StatelessFunctionSerializer::isJdkWrapper);
        return parts.stream().allMatch(part -> isSharedOrValue(part) || isStatelessLambda(part));
    }
}
