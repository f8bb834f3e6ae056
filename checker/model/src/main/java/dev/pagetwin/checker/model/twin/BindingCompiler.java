package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.state.ResultDecoder;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Id;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.Locale;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Generates the {@link Binding} subclass for one kind of operation, as bytecode written with the ASM library. A binding
 * takes an operation of the specification, which is a record, and calls the implementation's method of the same name.
 *
 * <p>The reason is speed. An exhaustive search tries every operation in every state. Most operations are rejected at
 * once, so a reflective or virtual call would cost more than the operation itself. A generated class makes only direct
 * calls. For the operation {@code Zap}, it amounts to this:
 *
 * <pre>
 * long call(Kernel kernel, Op op) {
 *     return kernel.zap.zap(index(((Zap) op).mm()));
 * }
 * boolean rejectsAlike(Kernel kernel, Op[] ops, int index, int end, Machine spec, int[] reasons) {
 *     for (; index &lt; end; index++) {
 *         Zap op = (Zap) ops[index];
 *         Rejection reason = op.guard(spec);
 *         reasons[index] = ordinal(reason);
 *         if (reason != null &amp;&amp; !isRejected(call(kernel, op), reason)) {
 *             return false;
 *         }
 *     }
 *     return true;
 * }
 * </pre>
 *
 * <p>{@code call} runs one operation on the kernel. Its helper {@code index} turns an id, such as a process, into the
 * number that the kernel takes. {@code rejectsAlike} checks that the kernel rejects each operation that the
 * specification rejects. An operation's {@code guard} returns the reason for a rejection, or null.
 */
final class BindingCompiler {
    /** The JVM's internal name of the superclass. */
    private static final String BINDING = Type.getInternalName(Binding.class);

    /** The local variable slot of {@code this} in each generated method. */
    private static final int THIS = 0;

    /** The local variable slot of the first parameter, which is the kernel. */
    private static final int KERNEL = 1;

    /** The record class of the operation, such as {@code Reclaim.Unmap}. */
    private final Class<?> opClass;

    private final ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_FRAMES);

    private BindingCompiler(Class<?> opClass) {
        this.opClass = opClass;
    }

    /**
     * Generates and instantiates the binding for an operation's class.
     *
     * @throws IllegalStateException if the operation has no matching method
     */
    static Binding compile(Class<?> opClass) {
        try {
            Class<?> compiled = MethodHandles.lookup()
                    .defineHiddenClass(new BindingCompiler(opClass).classFile(), /* initialize= */ true)
                    .lookupClass();
            return (Binding) compiled.getDeclaredConstructor().newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    opClass.getName() + " has no counterpart in KernelPaths: " + e.getMessage(), e);
        }
    }

    @SuppressWarnings("nullness:argument") // ASM takes null for no signature and no interfaces
    private byte[] classFile() throws ReflectiveOperationException {
        // Declares, for example, "final class BindingOfZap extends Binding".
        writer.visit(Opcodes.V17, Opcodes.ACC_FINAL, BINDING + "Of" + opClass.getSimpleName(), null, BINDING, null);
        writeConstructor();
        writeCall();
        writeRejectsAlike();
        return writer.toByteArray();
    }

    private void writeConstructor() {
        MethodVisitor code = beginMethod("<init>", "()V");
        code.visitVarInsn(Opcodes.ALOAD, THIS);
        code.visitMethodInsn(Opcodes.INVOKESPECIAL, BINDING, "<init>", "()V", /* isInterface= */ false);
        code.visitInsn(Opcodes.RETURN);
        endMethod(code);
    }

    /** Writes {@link Binding#call}. */
    private void writeCall() throws ReflectiveOperationException {
        // The local variable slot of the second parameter.
        int op = 2;
        MethodVisitor code = beginOverride("call");
        code.visitVarInsn(Opcodes.ALOAD, op);
        castAndStore(code, op);
        callKernel(code, op);
        code.visitInsn(Opcodes.LRETURN);
        endMethod(code);
    }

    /** Writes {@link Binding#rejectsAlike}. */
    private void writeRejectsAlike() throws ReflectiveOperationException {
        // The local variable slots: the parameters after the kernel, and then two locals.
        int ops = 2;
        int index = 3;
        int end = 4;
        int spec = 5;
        int reasons = 6;
        int op = 7;
        int reason = 8;
        Label loop = new Label();
        Label done = new Label();
        MethodVisitor code = beginOverride("rejectsAlike");
        // while (index < end)
        code.visitLabel(loop);
        code.visitVarInsn(Opcodes.ILOAD, index);
        code.visitVarInsn(Opcodes.ILOAD, end);
        code.visitJumpInsn(Opcodes.IF_ICMPGE, done);
        // op = ops[index]; reason = op.guard(spec);
        code.visitVarInsn(Opcodes.ALOAD, ops);
        code.visitVarInsn(Opcodes.ILOAD, index);
        code.visitInsn(Opcodes.AALOAD);
        castAndStore(code, op);
        code.visitVarInsn(Opcodes.ALOAD, op);
        code.visitVarInsn(Opcodes.ALOAD, spec);
        invoke(code, opClass.getMethod("guard", Machine.class));
        code.visitVarInsn(Opcodes.ASTORE, reason);
        // reasons[index++] = ordinal(reason);
        code.visitVarInsn(Opcodes.ALOAD, reasons);
        code.visitVarInsn(Opcodes.ILOAD, index);
        code.visitVarInsn(Opcodes.ALOAD, reason);
        invoke(code, findMethod(Binding.class, "ordinal"));
        code.visitInsn(Opcodes.IASTORE);
        code.visitIincInsn(index, 1);
        // if (reason != null && !isRejected(call(kernel, op), reason)) return false;
        code.visitVarInsn(Opcodes.ALOAD, reason);
        code.visitJumpInsn(Opcodes.IFNULL, loop);
        callKernel(code, op);
        code.visitVarInsn(Opcodes.ALOAD, reason);
        invoke(code, ResultDecoder.class.getDeclaredMethod("isRejected", long.class, Rejection.class));
        // IFNE jumps if the result is true, and so goes on to the next operation.
        code.visitJumpInsn(Opcodes.IFNE, loop);
        code.visitInsn(Opcodes.ICONST_0);
        code.visitInsn(Opcodes.IRETURN);
        // return true;
        code.visitLabel(done);
        code.visitInsn(Opcodes.ICONST_1);
        code.visitInsn(Opcodes.IRETURN);
        endMethod(code);
    }

    /**
     * Writes the call of the kernel's method, such as {@code kernel.zap.zap(index(op.mm()))}. Each component of the
     * operation's record becomes one argument, converted to the type that the method takes.
     *
     * @param op the local variable slot that holds the operation
     */
    private void callKernel(MethodVisitor code, int op) throws ReflectiveOperationException {
        // Reclaim.Unmap calls kernel.reclaim.unmap(), and Zap, which is not nested, calls kernel.zap.zap().
        Class<?> enclosing = opClass.getEnclosingClass();
        // The field of Kernel that holds the code of the operation, such as kernel.reclaim.
        Field subsystem = Kernel.class.getField(camelCase(enclosing == null ? opClass : enclosing));
        RecordComponent[] components = opClass.getRecordComponents();
        Method method = findKernelMethod(subsystem.getType(), components.length);
        code.visitVarInsn(Opcodes.ALOAD, KERNEL);
        code.visitFieldInsn(
                Opcodes.GETFIELD,
                Type.getInternalName(Kernel.class),
                subsystem.getName(),
                Type.getDescriptor(subsystem.getType()));
        for (int i = 0; i < components.length; i++) {
            code.visitVarInsn(Opcodes.ALOAD, op);
            invoke(code, components[i].getAccessor());
            convertArgument(code, components[i], method, method.getParameterTypes()[i]);
        }
        invoke(code, method);
    }

    /**
     * Writes the conversion of a component's value, on top of the stack, to the type that the kernel's method takes.
     */
    private static void convertArgument(MethodVisitor code, RecordComponent component, Method method, Class<?> to)
            throws NoSuchMethodException {
        Class<?> from = component.getType();
        // An id becomes its index. An Op.Alloc says whether an allocation fails. A kernel method takes that either
        // as a boolean, or as a FailNth, which says which of several allocations fails.
        if (Id.class.isAssignableFrom(from) && to == int.class) {
            invoke(code, findMethod(Binding.class, "index"));
        } else if (from == Op.Alloc.class && to == boolean.class) {
            invoke(code, findMethod(Binding.class, "fails"));
        } else if (from == Op.Alloc.class && to == FailNth.class) {
            invoke(code, findMethod(Binding.class, "failNth"));
        } else if (from.isEnum() && to == int.class) {
            invoke(code, findMethod(Enum.class, "ordinal"));
        } else if (from != to) {
            throw new NoSuchMethodException(method + " does not take " + component);
        }
    }

    /** Finds the method that is named like the operation, in the class of a field such as {@code kernel.reclaim}. */
    private Method findKernelMethod(Class<?> subsystem, int arguments) throws NoSuchMethodException {
        String name = camelCase(opClass);
        for (Method method : subsystem.getMethods()) {
            if (method.getName().equals(name) && method.getParameterCount() == arguments) {
                return method;
            }
        }
        throw new NoSuchMethodException(subsystem.getName() + "." + name + " with " + arguments + " arguments");
    }

    /** Writes code that casts the top of the stack to the operation's class, and stores it in a local variable. */
    private void castAndStore(MethodVisitor code, int variable) {
        code.visitTypeInsn(Opcodes.CHECKCAST, Type.getInternalName(opClass));
        code.visitVarInsn(Opcodes.ASTORE, variable);
    }

    /** Begins a method that overrides {@link Binding}'s method of this name. */
    private MethodVisitor beginOverride(String name) throws NoSuchMethodException {
        return beginMethod(name, Type.getMethodDescriptor(findMethod(Binding.class, name)));
    }

    @SuppressWarnings("nullness:argument") // ASM takes null for no signature and no exceptions
    private MethodVisitor beginMethod(String name, String descriptor) {
        return writer.visitMethod(/* access= */ 0, name, descriptor, /* signature= */ null, /* exceptions= */ null);
    }

    /** Ends a method. ASM computes the sizes of its stack and its locals, and ignores the arguments. */
    private static void endMethod(MethodVisitor code) {
        code.visitMaxs(0, 0);
    }

    /** Writes the call of a static or virtual method, whose arguments are on the stack. */
    private static void invoke(MethodVisitor code, Method method) {
        int opcode = Modifier.isStatic(method.getModifiers()) ? Opcodes.INVOKESTATIC : Opcodes.INVOKEVIRTUAL;
        code.visitMethodInsn(
                opcode,
                Type.getInternalName(method.getDeclaringClass()),
                method.getName(),
                Type.getMethodDescriptor(method),
                /* isInterface= */ false);
    }

    private static Method findMethod(Class<?> owner, String name) throws NoSuchMethodException {
        for (Method method : owner.getDeclaredMethods()) {
            if (method.getName().equals(name)) {
                return method;
            }
        }
        throw new NoSuchMethodException(owner.getName() + "." + name);
    }

    /** The simple name of a class, with its first letter in lower case. */
    private static String camelCase(Class<?> opClass) {
        String name = opClass.getSimpleName();
        return name.substring(0, 1).toLowerCase(Locale.ROOT) + name.substring(1);
    }
}
