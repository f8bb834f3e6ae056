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
 * Serializes functions: lambdas, loggers and JDK comparators. They cannot be copied, but a stateless one needs no copy.
 * A save puts it in a table of this process, under a key derived from its class and captured values, so that equal
 * states give equal bytes. One that captures state, such as a list, is refused.
 */
final class StatelessFunctionSerializer extends Serializer<Object> {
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

    /** @throws KryoException if the object has state */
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

    /** Reflection cannot read a JDK function's fields, but serialisation visits its parts, and shows their nesting. */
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

    static boolean isJdkWrapper(Object part) {
        return part instanceof SerializedLambda
                || part.getClass() == Object[].class
                || (part instanceof Comparator && ReflectedClasses.isJdk(part.getClass()));
    }
}
