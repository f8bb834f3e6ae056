package dev.pagetwin.checker.design.inspect.copy;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.KryoException;
import com.esotericsoftware.kryo.kryo5.Serializer;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import com.esotericsoftware.kryo.kryo5.util.Util;
import dev.pagetwin.checker.design.inspect.graph.JdkInternals;
import dev.pagetwin.checker.design.inspect.graph.Loggers;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import java.io.Serializable;
import java.lang.invoke.SerializedLambda;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The Kryo serializer for lambdas, loggers and the JDK's comparators, which this class calls <em>functions</em>. It is
 * used when an exhaustive search saves and loads the state of a design (the implementation under test).
 *
 * <p>A function cannot be copied. But if it has no state, it needs no copy. So a save puts the function itself into a
 * table, and writes only its key. A load looks the key up, and fails unless this process has saved that key.
 *
 * <p>Interchangeable functions must get the same key, so that equal states give equal bytes. The key is derived from
 * the function's class and from what it captures. For example, all instances of {@code slot -> slot + offset} with an
 * {@code offset} of 4 have one key. A lambda that captures a list has state, and is refused.
 */
final class StatelessFunctionSerializer extends Serializer<Object> {
    /** A separate table of functions for each design class. */
    private static final ClassValue<Map<String, Object>> TABLES = new ClassValue<>() {
        @Override
        protected Map<String, Object> computeValue(Class<?> design) {
            return new ConcurrentHashMap<>();
        }
    };

    private final Map<String, Object> functionsByKey;

    StatelessFunctionSerializer(Class<?> design) {
        this.functionsByKey = TABLES.get(design);
    }

    static boolean covers(Class<?> type) {
        return isLambda(type) || Loggers.isLogger(type) || isJdkComparator(type);
    }

    private static boolean isLambda(Class<?> type) {
        return type.isHidden();
    }

    private static boolean isJdkComparator(Class<?> type) {
        return ReflectedClasses.isJdk(type) && Comparator.class.isAssignableFrom(type) && !type.isEnum();
    }

    /** @throws KryoException if the function has state */
    @Override
    public void write(Kryo kryo, Output out, Object function) {
        String key = keyOf(function);
        functionsByKey.putIfAbsent(key, function);
        out.writeString(key);
    }

    /** @throws KryoException if only another process has saved the function */
    @Override
    public Object read(Kryo kryo, Input in, Class<?> type) {
        Object function = functionsByKey.get(in.readString());
        if (function == null) {
            throw new KryoException("a lambda or logger that another worker has made");
        }
        return function;
    }

    /**
     * The key of a function, or of a value that a function has captured.
     *
     * @throws KryoException if the object has state
     */
    private static String keyOf(@Nullable Object object) {
        if (object == null) {
            return "null";
        }
        String className = object.getClass().getName();
        if (isPlainValue(object)) {
            return className + " " + object;
        }
        // The UUID only serves as a short hash.
        String description = className + describeContents(object);
        return UUID.nameUUIDFromBytes(description.getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    private static boolean isPlainValue(Object object) {
        return object instanceof String
                || object instanceof Enum
                || object instanceof Class
                || Util.isWrapperClass(object.getClass());
    }

    /** Describes what tells an object from the other instances of its class. */
    private static List<String> describeContents(Object object) {
        Class<?> type = object.getClass();
        if (Loggers.isLogger(type)) {
            return Collections.singletonList(Loggers.name(object));
        }
        if (ReflectedClasses.isJdk(type)) {
            if (covers(type) && object instanceof Serializable) {
                return describeJdkFunction(object);
            }
        } else if (isLambda(type) || hasNoFields(type)) {
            // The fields of a lambda hold what it has captured.
            return ReflectedClasses.fields(type).stream()
                    .map(field -> keyOf(ReflectedClasses.read(field, object)))
                    .toList();
        }
        throw new KryoException("a lambda with state");
    }

    private static boolean hasNoFields(Class<?> type) {
        return ReflectedClasses.fields(type).isEmpty() && ReflectedClasses.hasOnlyReadableFields(type);
    }

    /**
     * Describes a function of the JDK, such as the result of {@code Comparator.comparing(f).reversed()}. Reflection
     * cannot read its fields. But Java's serialisation visits each object inside it, here {@code f}, and the serialised
     * bytes show how those objects are nested.
     */
    private static List<String> describeJdkFunction(Object function) {
        List<String> description = new ArrayList<>();
        byte[] nesting = JdkInternals.serialize(function, part -> {
            if (!isJdkWrapper(part)) {
                description.add(keyOf(part));
            }
        });
        description.add(Arrays.toString(nesting));
        return description;
    }

    /**
     * Whether an object inside a serialised JDK comparator is only a wrapper around other objects. The wrappers are the
     * serialised form of a lambda, the array of its captured values, and a nested JDK comparator.
     */
    static boolean isJdkWrapper(Object part) {
        return part instanceof SerializedLambda
                || part.getClass() == Object[].class
                || (part instanceof Comparator && ReflectedClasses.isJdk(part.getClass()));
    }
}
