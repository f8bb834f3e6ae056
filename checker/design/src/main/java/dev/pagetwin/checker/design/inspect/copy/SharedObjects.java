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
 * The objects that {@link FieldCopier} must not copy when it saves the state of a design (the implementation under
 * test). All saved states share them. They are the design itself, the kernel's objects that the design calls, static
 * constants, and the stateless lambdas that the design has at boot.
 *
 * <p>When the serialisation library Kryo meets an object for the second time, it writes only the object's number. So
 * to keep Kryo from copying the shared objects, this class tells it that it has already met them.
 */
final class SharedObjects {
    private final Kryo kryo;

    /**
     * Kryo writes the index in this list in place of the object. Every instance of a design builds the list in the same
     * order, so an index means the same in every instance.
     */
    private final List<Object> shared = new ArrayList<>();

    private SharedObjects(Kryo kryo) {
        this.kryo = kryo;
    }

    /**
     * Finds the shared objects of a design that has just booted. Also registers the classes that it meets with Kryo,
     * which then writes a small number instead of a class's name.
     *
     * @param fields the design's fields that will be saved
     * @param services the kernel's objects that the design was given at boot
     * @param classes the user's classes, whose constants the design may compare by identity
     */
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

    /** Before a save, tells Kryo that it has already written the shared objects. */
    void markAsWritten() {
        shared.forEach(kryo.getReferenceResolver()::addWrittenObject);
    }

    /** Before a load, tells Kryo that it has already read the shared objects. */
    void markAsRead() {
        ReferenceResolver references = kryo.getReferenceResolver();
        shared.forEach(object -> references.setReadObject(references.nextReadId(object.getClass()), object));
    }

    /** Shares every object that the static fields of a class lead to. */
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

    /**
     * Whether the object is shared already, or is a value such as a number or a string, whose identity does not matter.
     */
    private boolean isSharedOrValue(@Nullable Object object) {
        return object == null
                || !kryo.getReferenceResolver().useReferences(object.getClass())
                || shared.stream().anyMatch(other -> other == object);
    }

    /**
     * Whether the object is a lambda or a JDK comparator that captures only shared objects and values. A lambda that
     * captures anything else cannot be shared: after a load, it would still refer to the originals of the copied
     * objects.
     */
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

    /**
     * Whether a JDK comparator captures only shared objects, values and stateless lambdas. Reflection cannot read its
     * fields. So this method serialises the comparator, and looks at each object that is written.
     */
    private boolean capturesNoState(Object comparator) {
        List<Object> parts = new ArrayList<>();
        JdkInternals.serialize(comparator, parts::add);
        // Ignore the JDK's own wrappers, such as the array that holds a lambda's captured values.
        parts.removeIf(StatelessFunctionSerializer::isJdkWrapper);
        return parts.stream().allMatch(part -> isSharedOrValue(part) || isStatelessLambda(part));
    }
}
