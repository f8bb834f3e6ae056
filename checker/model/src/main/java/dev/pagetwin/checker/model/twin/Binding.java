package dev.pagetwin.checker.model.twin;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.state.Id;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Binds an operation to the {@link Kernel} method of the same name: {@code Reclaim.Unmap} to {@code
 * kernel.reclaim.unmap}, {@code Mmap} to {@code kernel.mmap.mmap}. Reuse instances in hot loops.
 */
public final class Binding {
    private static final MethodHandles.Lookup LOOKUP = MethodHandles.lookup();
    private static final MethodType HANDLE_TYPE = MethodType.methodType(long.class, Kernel.class, Op.class);
    private static final Map<Class<? extends Op>, MethodHandle> METHODS = new HashMap<>();

    /** The binding error, or empty. */
    private static final String BINDING_ERROR = bindAll();

    private final Op op;
    private final MethodHandle method;

    /** @throws IllegalStateException if the operation has no matching method */
    public Binding(Op op) {
        check();
        MethodHandle found = METHODS.get(op.getClass());
        if (found == null) {
            throw new IllegalStateException("not an operation: " + op.getClass());
        }
        this.op = op;
        this.method = found;
    }

    private static String bindAll() {
        for (OpKind kind : Ops.KINDS) {
            try {
                METHODS.put(kind.type(), bound(kind.type()));
            } catch (ReflectiveOperationException | IllegalArgumentException e) {
                return kind.type().getName() + " has no counterpart: " + e.getMessage();
            }
        }
        return "";
    }

    /** @throws IllegalStateException if any operation has no matching method */
    static void check() {
        if (!BINDING_ERROR.isEmpty()) {
            throw new IllegalStateException(BINDING_ERROR);
        }
    }

    public Op op() {
        return op;
    }

    /** Calls the method with the operation's arguments, and returns its {@code ResultCode}. */
    long ask(Kernel kernel) {
        HangDetector.begin(kernel.geometry().slots());
        try {
            return (long) method.invokeExact(kernel, op);
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    private static MethodHandle bound(Class<? extends Op> type) throws ReflectiveOperationException {
        Class<?> path = type.getEnclosingClass() == null ? type : type.getEnclosingClass();
        Field field = Kernel.class.getField(small(path));
        return bound(type, field, method(field.getType(), small(type), type.getRecordComponents().length));
    }

    private static String small(Class<?> type) {
        String name = type.getSimpleName();
        return name.substring(0, 1).toLowerCase(Locale.ROOT) + name.substring(1);
    }

    private static Method method(Class<?> path, String name, int arguments) throws NoSuchMethodException {
        for (Method method : path.getMethods()) {
            if (method.getName().equals(name) && method.getParameterCount() == arguments) {
                return method;
            }
        }
        throw new NoSuchMethodException(path.getName() + "." + name + " with " + arguments + " arguments");
    }

    private static MethodHandle bound(Class<? extends Op> type, Field path, Method method)
            throws ReflectiveOperationException {
        MethodHandle receiver =
                LOOKUP.unreflectGetter(path).asType(MethodType.methodType(method.getDeclaringClass(), Kernel.class));
        MethodHandle call = MethodHandles.filterArguments(LOOKUP.unreflect(method), 0, receiver);
        // Each argument is computed from the operation; the permutation merges its copies into one.
        RecordComponent[] components = type.getRecordComponents();
        int[] order = new int[1 + components.length];
        for (int i = components.length - 1; i >= 0; i--) {
            call = MethodHandles.collectArguments(call, 1 + i, argument(components[i], method, i));
            order[1 + i] = 1;
        }
        MethodType once = MethodType.methodType(long.class, Kernel.class, type);
        return MethodHandles.permuteArguments(call, once, order).asType(HANDLE_TYPE);
    }

    /** A handle that computes one method argument from the operation. */
    private static MethodHandle argument(RecordComponent components, Method method, int i)
            throws ReflectiveOperationException {
        Class<?> from = components.getType();
        Class<?> to = method.getParameterTypes()[i];
        MethodHandle value = LOOKUP.unreflect(components.getAccessor());
        if (Id.class.isAssignableFrom(from) && to == int.class) {
            MethodHandle index = LOOKUP.findStatic(Binding.class, "index", MethodType.methodType(int.class, Id.class));
            value = MethodHandles.filterReturnValue(value, index.asType(MethodType.methodType(int.class, from)));
        } else if (from == Op.Alloc.class && to == boolean.class) {
            MethodType type = MethodType.methodType(boolean.class, Op.Alloc.class);
            value = MethodHandles.filterReturnValue(value, LOOKUP.findStatic(Binding.class, "fails", type));
        } else if (from.isEnum() && to == int.class) {
            MethodType type = MethodType.methodType(int.class);
            value = MethodHandles.filterReturnValue(value, LOOKUP.findVirtual(from, "ordinal", type));
        } else if (from != to) {
            throw new IllegalArgumentException(method + " does not take " + components);
        }
        return value;
    }

    private static boolean fails(Op.Alloc alloc) {
        return alloc == Op.Alloc.FAILS;
    }

    private static int index(@Nullable Id id) {
        return id == null ? Kernel.NONE : id.index();
    }
}
