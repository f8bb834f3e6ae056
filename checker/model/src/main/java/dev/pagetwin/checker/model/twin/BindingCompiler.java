package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.state.Abstraction;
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
 * Writes the {@link Binding} of one kind of operation. An exhaustive search tries every operation in every state, and
 * most are rejected in less time than an indirect call takes. In a class of its own, each kind has only direct calls.
 */
final class BindingCompiler {
    private static final String BINDING = Type.getInternalName(Binding.class);
    private static final int THIS = 0;
    private static final int KERNEL = 1;

    private final Class<?> type;
    private final ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_FRAMES);

    private BindingCompiler(Class<?> type) {
        this.type = type;
    }

    /** @throws IllegalStateException if the operation has no matching method */
    static Binding compile(Class<?> type) {
        try {
            Class<?> compiled = MethodHandles.lookup()
                    .defineHiddenClass(new BindingCompiler(type).classFile(), true)
                    .lookupClass();
            return (Binding) compiled.getDeclaredConstructor().newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    type.getName() + " has no counterpart in KernelPaths: " + e.getMessage(), e);
        }
    }

    @SuppressWarnings("nullness:argument") // ASM takes null for no signature and no interfaces
    private byte[] classFile() throws ReflectiveOperationException {
        writer.visit(Opcodes.V17, Opcodes.ACC_FINAL, BINDING + "Of" + type.getSimpleName(), null, BINDING, null);
        writeConstructor();
        writeCall();
        writeRejectsAlike();
        return writer.toByteArray();
    }

    private void writeConstructor() {
        MethodVisitor code = method("<init>", "()V");
        code.visitVarInsn(Opcodes.ALOAD, THIS);
        code.visitMethodInsn(Opcodes.INVOKESPECIAL, BINDING, "<init>", "()V", false);
        code.visitInsn(Opcodes.RETURN);
        code.visitMaxs(0, 0);
    }

    private void writeCall() throws ReflectiveOperationException {
        int op = 2;
        MethodVisitor code = override("call");
        code.visitVarInsn(Opcodes.ALOAD, op);
        castAndStore(code, op);
        callKernel(code, op);
        code.visitInsn(Opcodes.LRETURN);
        code.visitMaxs(0, 0);
    }

    private void writeRejectsAlike() throws ReflectiveOperationException {
        int ops = 2;
        int index = 3;
        int end = 4;
        int spec = 5;
        int reasons = 6;
        int op = 7;
        int reason = 8;
        Label loop = new Label();
        Label done = new Label();
        MethodVisitor code = override("rejectsAlike");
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
        invoke(code, type.getMethod("guard", Machine.class));
        code.visitVarInsn(Opcodes.ASTORE, reason);
        // reasons[index++] = ordinal(reason);
        code.visitVarInsn(Opcodes.ALOAD, reasons);
        code.visitVarInsn(Opcodes.ILOAD, index);
        code.visitVarInsn(Opcodes.ALOAD, reason);
        invoke(code, declared(Binding.class, "ordinal"));
        code.visitInsn(Opcodes.IASTORE);
        code.visitIincInsn(index, 1);
        // if (reason != null && !isRejected(call(kernel, op), reason)) return false;
        code.visitVarInsn(Opcodes.ALOAD, reason);
        code.visitJumpInsn(Opcodes.IFNULL, loop);
        callKernel(code, op);
        code.visitVarInsn(Opcodes.ALOAD, reason);
        invoke(code, Abstraction.class.getDeclaredMethod("isRejected", long.class, Rejection.class));
        code.visitJumpInsn(Opcodes.IFNE, loop);
        code.visitInsn(Opcodes.ICONST_0);
        code.visitInsn(Opcodes.IRETURN);
        // return true;
        code.visitLabel(done);
        code.visitInsn(Opcodes.ICONST_1);
        code.visitInsn(Opcodes.IRETURN);
        code.visitMaxs(0, 0);
    }

    /** Writes, for example, {@code kernel.zap.zap(index(op.mm()))}. */
    private void callKernel(MethodVisitor code, int op) throws ReflectiveOperationException {
        Class<?> enclosing = type.getEnclosingClass();
        Field path = Kernel.class.getField(camelCase(enclosing == null ? type : enclosing));
        RecordComponent[] components = type.getRecordComponents();
        Method method = kernelMethod(path.getType(), components.length);
        code.visitVarInsn(Opcodes.ALOAD, KERNEL);
        code.visitFieldInsn(
                Opcodes.GETFIELD,
                Type.getInternalName(Kernel.class),
                path.getName(),
                Type.getDescriptor(path.getType()));
        for (int i = 0; i < components.length; i++) {
            code.visitVarInsn(Opcodes.ALOAD, op);
            invoke(code, components[i].getAccessor());
            Class<?> from = components[i].getType();
            Class<?> to = method.getParameterTypes()[i];
            if (Id.class.isAssignableFrom(from) && to == int.class) {
                invoke(code, declared(Binding.class, "index"));
            } else if (from == Op.Alloc.class && to == boolean.class) {
                invoke(code, declared(Binding.class, "fails"));
            } else if (from == Op.Alloc.class && to == FailNth.class) {
                invoke(code, declared(Binding.class, "failNth"));
            } else if (from.isEnum() && to == int.class) {
                invoke(code, declared(Enum.class, "ordinal"));
            } else if (from != to) {
                throw new NoSuchMethodException(method + " does not take " + components[i]);
            }
        }
        invoke(code, method);
    }

    private Method kernelMethod(Class<?> path, int arguments) throws NoSuchMethodException {
        String name = camelCase(type);
        for (Method method : path.getMethods()) {
            if (method.getName().equals(name) && method.getParameterCount() == arguments) {
                return method;
            }
        }
        throw new NoSuchMethodException(path.getName() + "." + name + " with " + arguments + " arguments");
    }

    private void castAndStore(MethodVisitor code, int variable) {
        code.visitTypeInsn(Opcodes.CHECKCAST, Type.getInternalName(type));
        code.visitVarInsn(Opcodes.ASTORE, variable);
    }

    private MethodVisitor override(String name) throws NoSuchMethodException {
        return method(name, Type.getMethodDescriptor(declared(Binding.class, name)));
    }

    @SuppressWarnings("nullness:argument") // ASM takes null for no signature and no exceptions
    private MethodVisitor method(String name, String descriptor) {
        return writer.visitMethod(0, name, descriptor, null, null);
    }

    private static void invoke(MethodVisitor code, Method method) {
        int opcode = Modifier.isStatic(method.getModifiers()) ? Opcodes.INVOKESTATIC : Opcodes.INVOKEVIRTUAL;
        code.visitMethodInsn(
                opcode,
                Type.getInternalName(method.getDeclaringClass()),
                method.getName(),
                Type.getMethodDescriptor(method),
                false);
    }

    private static Method declared(Class<?> owner, String name) throws NoSuchMethodException {
        for (Method method : owner.getDeclaredMethods()) {
            if (method.getName().equals(name)) {
                return method;
            }
        }
        throw new NoSuchMethodException(owner.getName() + "." + name);
    }

    private static String camelCase(Class<?> type) {
        String name = type.getSimpleName();
        return name.substring(0, 1).toLowerCase(Locale.ROOT) + name.substring(1);
    }
}
