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
 * Generates the {@link Binding} subclass for one kind of operation with ASM. An exhaustive search tries every operation
 * in every state, and most are rejected at once, so a reflective or virtual call would cost more than the operation.
 */
final class BindingCompiler {
    private static final String BINDING = Type.getInternalName(Binding.class);

    private static final Variable THIS = Variable.object(0);

    /** The first parameter of {@code call} and of {@code rejectsAlike}. */
    private static final Variable KERNEL = Variable.object(1);

    private final Class<?> opClass;

    private final ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_FRAMES);

    private BindingCompiler(Class<?> opClass) {
        this.opClass = opClass;
    }

    /** @throws IllegalStateException if the operation has no matching method */
    static Binding compile(Class<?> opClass) {
        try {
            Class<?> compiled = MethodHandles.lookup()
                    .defineHiddenClass(new BindingCompiler(opClass).classFile(), /* initialize= */ true)
                    .lookupClass();
            return (Binding) compiled.getDeclaredConstructor().newInstance();
        } catch (ReflectiveOperationException e) {
            // KernelPaths, the superclass of Kernel, declares the fields such as kernel.reclaim.
            throw new IllegalStateException(
                    opClass.getName() + " has no counterpart in KernelPaths: " + e.getMessage(), e);
        }
    }

    @SuppressWarnings("nullness:argument") // ASM takes null for no signature and no interfaces
    private byte[] classFile() throws ReflectiveOperationException {
        writer.visit(Opcodes.V17, Opcodes.ACC_FINAL, BINDING + "Of" + opClass.getSimpleName(), null, BINDING, null);
        writeConstructor();
        writeCall();
        writeRejectsAlike();
        return writer.toByteArray();
    }

    private void writeConstructor() {
        Code code = beginMethod("<init>", "()V");
        code.callSuperConstructor();
        code.instruction(Opcodes.RETURN);
        code.end();
    }

    private void writeCall() throws ReflectiveOperationException {
        Variable op = Variable.object(2);
        Code code = beginOverride("call");
        code.push(op);
        code.castTo(opClass);
        code.storeObjectIn(op);
        writeKernelCall(code, op);
        code.instruction(Opcodes.LRETURN);
        code.end();
    }

    private void writeRejectsAlike() throws ReflectiveOperationException {
        // The parameters after the kernel, and then two local variables.
        Variable ops = Variable.object(2);
        Variable i = Variable.integer(3);
        Variable end = Variable.integer(4);
        Variable spec = Variable.object(5);
        Variable reasons = Variable.object(6);
        Variable op = Variable.object(7);
        Variable reason = Variable.object(8);
        Label loop = new Label();
        Label done = new Label();
        Code code = beginOverride("rejectsAlike");

        // loop: if (i >= end) goto done;
        code.label(loop);
        code.push(i, end);
        code.jump(Opcodes.IF_ICMPGE, done);

        // op = (Zap) ops[i];
        code.push(ops, i);
        code.instruction(Opcodes.AALOAD);
        code.castTo(opClass);
        code.storeObjectIn(op);

        // reason = op.guard(spec);
        code.push(op, spec);
        code.invoke(opClass.getMethod("guard", Machine.class));
        code.storeObjectIn(reason);

        // reasons[i] = Binding.ordinal(reason); i++;
        code.push(reasons, i, reason);
        code.invoke(findMethod(Binding.class, "ordinal"));
        code.instruction(Opcodes.IASTORE);
        code.increment(i);

        // if (reason == null) goto loop;
        code.push(reason);
        code.jump(Opcodes.IFNULL, loop);

        // if (isRejected(call(kernel, op), reason)) goto loop; else return false;
        writeKernelCall(code, op);
        code.push(reason);
        code.invoke(ResultDecoder.class.getDeclaredMethod("isRejected", long.class, Rejection.class));
        code.jumpIfTrue(loop);
        code.returnBoolean(false);

        // done: return true;
        code.label(done);
        code.returnBoolean(true);
        code.end();
    }

    /** Writes a call such as {@code kernel.zap.zap(Binding.index(op.mm()))}, with an argument for each component. */
    private void writeKernelCall(Code code, Variable op) throws ReflectiveOperationException {
        // Reclaim.Unmap calls kernel.reclaim.unmap(), and Zap, which is not nested, calls kernel.zap.zap().
        Class<?> enclosing = opClass.getEnclosingClass();
        Field subsystem = Kernel.class.getField(lowerCamelName(enclosing == null ? opClass : enclosing));
        RecordComponent[] components = opClass.getRecordComponents();
        Method method = findKernelMethod(subsystem.getType(), components.length);
        code.push(KERNEL);
        code.getField(Kernel.class, subsystem);
        for (int i = 0; i < components.length; i++) {
            code.push(op);
            code.invoke(components[i].getAccessor());
            convertArgument(code, components[i], method, method.getParameterTypes()[i]);
        }
        code.invoke(method);
    }

    private static void convertArgument(Code code, RecordComponent component, Method method, Class<?> to)
            throws NoSuchMethodException {
        Class<?> from = component.getType();
        if (Id.class.isAssignableFrom(from) && to == int.class) {
            code.invoke(findMethod(Binding.class, "index"));
        } else if (from == Op.Alloc.class && to == boolean.class) {
            code.invoke(findMethod(Binding.class, "fails"));
        } else if (from == Op.Alloc.class && to == FailNth.class) {
            code.invoke(findMethod(Binding.class, "failNth"));
        } else if (from.isEnum() && to == int.class) {
            code.invoke(findMethod(Enum.class, "ordinal"));
        } else if (from != to) {
            throw new NoSuchMethodException(method + " does not take " + component);
        }
    }

    private Method findKernelMethod(Class<?> subsystem, int arguments) throws NoSuchMethodException {
        String name = lowerCamelName(opClass);
        for (Method method : subsystem.getMethods()) {
            if (method.getName().equals(name) && method.getParameterCount() == arguments) {
                return method;
            }
        }
        throw new NoSuchMethodException(subsystem.getName() + "." + name + " with " + arguments + " arguments");
    }

    private Code beginOverride(String name) throws NoSuchMethodException {
        return beginMethod(name, Type.getMethodDescriptor(findMethod(Binding.class, name)));
    }

    @SuppressWarnings("nullness:argument") // ASM takes null for no signature and no exceptions
    private Code beginMethod(String name, String descriptor) {
        return new Code(
                writer.visitMethod(/* access= */ 0, name, descriptor, /* signature= */ null, /* exceptions= */ null));
    }

    private static Method findMethod(Class<?> owner, String name) throws NoSuchMethodException {
        for (Method method : owner.getDeclaredMethods()) {
            if (method.getName().equals(name)) {
                return method;
            }
        }
        throw new NoSuchMethodException(owner.getName() + "." + name);
    }

    private static String lowerCamelName(Class<?> type) {
        String name = type.getSimpleName();
        return name.substring(0, 1).toLowerCase(Locale.ROOT) + name.substring(1);
    }

    /** The JVM numbers variables: 0 is {@code this}, then come parameters and locals. */
    private record Variable(int number, int loadOpcode) {
        static Variable object(int number) {
            return new Variable(number, Opcodes.ALOAD);
        }

        static Variable integer(int number) {
            return new Variable(number, Opcodes.ILOAD);
        }
    }

    private record Code(MethodVisitor out) {
        void push(Variable... variables) {
            for (Variable variable : variables) {
                out.visitVarInsn(variable.loadOpcode(), variable.number());
            }
        }

        void storeObjectIn(Variable variable) {
            out.visitVarInsn(Opcodes.ASTORE, variable.number());
        }

        void increment(Variable variable) {
            out.visitIincInsn(variable.number(), 1);
        }

        void castTo(Class<?> type) {
            out.visitTypeInsn(Opcodes.CHECKCAST, Type.getInternalName(type));
        }

        void getField(Class<?> owner, Field field) {
            out.visitFieldInsn(
                    Opcodes.GETFIELD,
                    Type.getInternalName(owner),
                    field.getName(),
                    Type.getDescriptor(field.getType()));
        }

        void invoke(Method method) {
            int opcode = Modifier.isStatic(method.getModifiers()) ? Opcodes.INVOKESTATIC : Opcodes.INVOKEVIRTUAL;
            out.visitMethodInsn(
                    opcode,
                    Type.getInternalName(method.getDeclaringClass()),
                    method.getName(),
                    Type.getMethodDescriptor(method),
                    /* isInterface= */ false);
        }

        void callSuperConstructor() {
            push(THIS);
            out.visitMethodInsn(Opcodes.INVOKESPECIAL, BINDING, "<init>", "()V", /* isInterface= */ false);
        }

        void label(Label label) {
            out.visitLabel(label);
        }

        void jump(int conditionOpcode, Label target) {
            out.visitJumpInsn(conditionOpcode, target);
        }

        void jumpIfTrue(Label target) {
            jump(Opcodes.IFNE, target);
        }

        void returnBoolean(boolean value) {
            instruction(value ? Opcodes.ICONST_1 : Opcodes.ICONST_0);
            instruction(Opcodes.IRETURN);
        }

        void instruction(int opcode) {
            out.visitInsn(opcode);
        }

        /** ASM computes the sizes of the stack and the locals, and ignores the two zeros. */
        void end() {
            out.visitMaxs(0, 0);
        }
    }
}
