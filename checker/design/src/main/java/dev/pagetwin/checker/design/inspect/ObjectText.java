package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Text;
import dev.pagetwin.checker.design.guard.ClassOrigin;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.twin.text.RunLengths;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.api.PrimitiveIterable;
import org.eclipse.collections.api.RichIterable;

/** Describes a design's object in a few words, without identity hash codes or the design's own {@code toString}. */
public final class ObjectText {
    private static final int DEPTH = 2;

    private static final int PARTS_SHOWN = 4;

    /** The text of a single value, such as a string, is cut off after this many characters. */
    private static final int MAX_LENGTH = 60;

    private static final List<String> HEX_BYTES = IntStream.range(0, 256)
            .mapToObj(i -> HexFormat.of().toHexDigits((byte) i))
            .toList();

    private ObjectText() {}

    /** The object as text, such as {@code Key(mm=0, va=3)}, or {@code bytes 0f 00*127} for 0x0f and 127 zeros. */
    public static String of(@Nullable Object object) {
        return of(object, DEPTH);
    }

    private static String of(@Nullable Object object, int depth) {
        if (object == null) {
            return "null";
        }
        if (isPrimitiveArray(object)) {
            return formatElements(object, 0, Array.getLength(object));
        }
        if (isPrintedWhole(object)) {
            return formatValue(object);
        }
        List<String> parts = new ArrayList<>();
        if (depth > 0 && isDescribedByFields(object)) {
            for (Field field : ReflectedClasses.fields(object.getClass())) {
                Object value = ReflectedClasses.read(field, object);
                parts.add(SourceNames.of(field) + "=" + of(value, depth - 1));
            }
        } else if (depth > 0 && object instanceof List<?> list) {
            list.forEach(element -> parts.add(of(element, depth - 1)));
        }
        return typeName(object) + (parts.isEmpty() ? "" : "(" + Phrases.first(PARTS_SHOWN, parts) + ")");
    }

    private static String formatValue(Object value) {
        if (value instanceof Enum<?> constant) {
            return constant.name();
        }
        // A long that does not fit into an int is probably a PTE or packed tags, and reads better in hex.
        if (value instanceof Long word && word != word.intValue()) {
            return "0x" + Long.toHexString(word);
        }
        String text = value.toString();
        return Text.escapeInvisible(text.length() <= MAX_LENGTH ? text : text.substring(0, MAX_LENGTH) + "...");
    }

    static String typeName(Object object) {
        if (object instanceof List) {
            return "List";
        }
        if (object instanceof ByteBuffer) {
            return "ByteBuffer";
        }
        if (object instanceof MemorySegment) {
            return "MemorySegment";
        }
        Class<?> type = object.getClass();
        return type.isHidden() || type.isAnonymousClass() ? "object" : type.getSimpleName();
    }

    /** Formats the elements {@code from} to {@code to - 1} of an array of primitives, with run-length encoding. */
    static String formatElements(Object array, int from, int to) {
        if (from == to) {
            return "empty";
        }
        return array instanceof byte[] bytes
                ? "bytes " + RunLengths.encode(to - from, i -> HEX_BYTES.get(bytes[from + i] & 0xff))
                : RunLengths.encode(to - from, i -> of(Array.get(array, from + i)));
    }

    static boolean isPrimitiveArray(Object object) {
        return object.getClass().isArray() && !(object instanceof Object[]);
    }

    static boolean isPrintedWhole(Object object) {
        boolean printsValue = object instanceof Number
                || object instanceof CharSequence
                || object instanceof Boolean
                || object instanceof Character
                || object instanceof AtomicBoolean
                || object instanceof AtomicIntegerArray
                || object instanceof AtomicLongArray;
        return object instanceof Enum || (printsValue && ReflectedClasses.isJdk(object.getClass()));
    }

    /**
     * True for an ordinary object, and for a collection that the user wrote from scratch, whose iterator may be wrong.
     */
    static boolean isDescribedByFields(Object object) {
        Class<?> base = object.getClass();
        while (base != null && ClassOrigin.isInDesign(base)) {
            base = base.getSuperclass();
        }
        boolean isWrittenFromScratch = base == null || base == Object.class || Modifier.isAbstract(base.getModifiers());
        boolean isContainer = object instanceof Map
                || object instanceof Collection
                || object instanceof RichIterable
                || object instanceof PrimitiveIterable;
        if (isContainer && !isWrittenFromScratch) {
            return false;
        }
        boolean isKernelServiceOrLogger = ObjectGraph.isOutsideDesignState(object, /* design= */ null);
        return !isKernelServiceOrLogger
                && !ReflectedClasses.fields(object.getClass()).isEmpty();
    }
}
