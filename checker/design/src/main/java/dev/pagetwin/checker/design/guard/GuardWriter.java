package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.Thrown;
import java.lang.invoke.CallSite;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Rewrites one class file of a design or its libraries, with the ASM library. Each method passes through three
 * visitors:
 *
 * <ol>
 *   <li>{@link GuardingMethod} replaces each call that has a {@link CallGuard} by an {@code invokedynamic}, which
 *       {@link CallGuards#link} connects to the guard. A guard is code that runs in place of a JDK method, such as
 *       {@code System.exit}. This visitor also inserts a refusal, which is a call that ends the test, before
 *       {@code new Random()}, {@code System.in} and the like.
 *   <li>{@link LockingMethod} reports monitors to the lock checks. Libraries skip this visitor.
 *   <li>{@link CountingMethod} counts the method's work, to detect hangs.
 * </ol>
 *
 * <p>A class file from before Java 7 cannot have {@code invokedynamic}, and passes only through {@link CountingMethod}.
 */
public final class GuardWriter extends ClassVisitor {
    private static final String GUARDS = Type.getInternalName(CallGuards.class);

    /** The bootstrap method {@link CallGuards#link}. */
    private static final Handle LINK = new Handle(
            Opcodes.H_INVOKESTATIC,
            GUARDS,
            "link",
            MethodType.methodType(
                            CallSite.class,
                            MethodHandles.Lookup.class,
                            String.class,
                            MethodType.class,
                            MethodHandle.class,
                            int.class,
                            String.class)
                    .toMethodDescriptorString(),
            /* isInterface= */ false);

    /**
     * The methods that may return an identity hash code. Their calls are allowed, but are noted as suspects in case a
     * failure does not repeat.
     */
    private static final Set<String> IDENTITY_HASHES =
            Set.of("java/lang/System.identityHashCode", "java/lang/Object.hashCode");
    /** The position of the major version in a class file. */
    private static final int MAJOR_VERSION_OFFSET = 6;

    /** The index of the lambda's body among the bootstrap arguments of {@code LambdaMetafactory}. */
    private static final int LAMBDA_BODY = 1;

    private final ClassReader original;
    private final GuardFinder guards;
    private final Consumer<String> identityHashes;
    private final boolean inLibrary;
    private String sourceFile;
    private int addedLambdas;

    private GuardWriter(ClassReader original, ClassWriter to, ClassLoader loader, Consumer<String> identityHashes) {
        super(Opcodes.ASM9, to);
        this.original = original;
        this.inLibrary = Thrown.LIBRARY_LOADER.equals(loader.getName());
        this.guards = new GuardFinder(loader);
        this.identityHashes = identityHashes;
        this.sourceFile = original.getClassName();
    }

    /**
     * Returns the rewritten class file.
     *
     * @param identityHashes gets the file and line of each call that may return an identity hash code
     */
    public static byte[] rewrite(byte[] classFile, ClassLoader loader, Consumer<String> identityHashes) {
        ClassReader reader = new ClassReader(classFile);
        ClassWriter writer = new ClassWriter(reader, ClassWriter.COMPUTE_MAXS);
        reader.accept(new GuardWriter(reader, writer, loader, identityHashes), /* parsingOptions= */ 0);
        return writer.toByteArray();
    }

    @Override
    public void visitSource(String source, String debug) {
        sourceFile = source;
        super.visitSource(source, debug);
    }

    @Override
    public MethodVisitor visitMethod(
            int access, String name, String descriptor, String signature, String[] exceptions) {
        MethodVisitor counting = new CountingMethod(super.visitMethod(access, name, descriptor, signature, exceptions));
        boolean hasInvokeDynamic = original.readUnsignedShort(MAJOR_VERSION_OFFSET) >= Opcodes.V1_7;
        if (!hasInvokeDynamic) {
            return counting;
        }
        // The lock checks cover only the user's monitors, not the monitors inside a library.
        MethodVisitor locking = inLibrary
                ? counting
                : new LockingMethod(counting, original.getClassName(), sourceFile, access, name, descriptor);
        return new GuardingMethod(locking, name);
    }

    /**
     * The descriptor of a static method that can stand for the given method. An instance method gets its receiver as
     * the first parameter, and a constructor returns the new object.
     */
    private static String staticDescriptor(Handle method, Type receiver) {
        return switch (method.getTag()) {
            case Opcodes.H_INVOKESTATIC -> method.getDesc();
            case Opcodes.H_NEWINVOKESPECIAL ->
                Type.getMethodDescriptor(receiver, Type.getArgumentTypes(method.getDesc()));
            // Insert the receiver after the opening parenthesis of the descriptor.
            default -> "(" + receiver.getDescriptor() + method.getDesc().substring(1);
        };
    }

    /**
     * Returns the error message for a nondeterministic constructor, such as {@code new Random()}, and otherwise null.
     */
    private static @Nullable String refusal(Handle method) {
        String owner = method.getOwner();
        String remedy = Refusals.CONSTRUCTORS.get(owner);
        if (remedy == null
                || !method.getName().equals("<init>")
                || !method.getDesc().equals("()V")) {
            return null;
        }
        return Refusals.message("new " + owner.substring(owner.lastIndexOf('/') + 1) + "()", remedy);
    }

    /** Redirects the guarded calls of one method. See the comment of the outer class. */
    private final class GuardingMethod extends MethodVisitor {
        private final String methodName;
        private int line;

        GuardingMethod(MethodVisitor to, String methodName) {
            super(Opcodes.ASM9, to);
            this.methodName = methodName;
        }

        @Override
        public void visitLineNumber(int number, Label start) {
            line = number;
            super.visitLineNumber(number, start);
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            if (owner.equals("java/lang/System") && name.equals("in")) {
                emitRefusal(Refusals.STANDARD_INPUT);
            }
            super.visitFieldInsn(opcode, owner, name, descriptor);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            Handle method = new Handle(handleKind(opcode), owner, name, descriptor, isInterface);
            OptionalInt guard = guards.find(method);
            if (guard.isPresent() && !readsLoadTime(method)) {
                super.visitInvokeDynamicInsn(
                        name,
                        staticDescriptor(method, Type.getObjectType(owner)),
                        LINK,
                        method,
                        guard.getAsInt(),
                        sourceFile + ":" + line);
                return;
            }
            String refusal = refusal(method);
            if (refusal != null) {
                emitRefusal(refusal);
            } else if (IDENTITY_HASHES.contains(owner + "." + name)) {
                identityHashes.accept(sourceFile + ":" + line);
            } else if (owner.equals("java/lang/reflect/Method") && name.equals("invoke")) {
                // Method.invoke checks its caller's access, so the call must stay here. Pass a copy of the Method to
                // the guard first. The stack starts as: method, target, arguments.
                super.visitInsn(Opcodes.DUP2_X1); // target, arguments, method, target, arguments
                super.visitInsn(Opcodes.POP2); // target, arguments, method
                super.visitInsn(Opcodes.DUP_X2); // method, target, arguments, method
                emitCallOfGuards("beforeInvoke", "(Ljava/lang/reflect/Method;)V");
            }
            super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
        }

        /**
         * Whether a library's static initialiser reads the clock, as Guava does to salt a hash function. That is
         * allowed, since the value stays constant afterwards.
         */
        private boolean readsLoadTime(Handle method) {
            return inLibrary
                    && methodName.equals("<clinit>")
                    && method.getOwner().equals("java/lang/System")
                    && method.getName().matches("nanoTime|currentTimeMillis");
        }

        private void emitRefusal(String message) {
            super.visitLdcInsn(message);
            emitCallOfGuards("refuse", "(Ljava/lang/String;)V");
        }

        private void emitCallOfGuards(String name, String descriptor) {
            super.visitMethodInsn(Opcodes.INVOKESTATIC, GUARDS, name, descriptor, /* isInterface= */ false);
        }

        /**
         * Turns a method reference such as {@code Math::random} into a lambda, whose call is then guarded like any
         * other.
         */
        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... constants) {
            Object[] changed = constants.clone();
            if (bootstrap.getOwner().equals("java/lang/invoke/LambdaMetafactory")
                    && constants[LAMBDA_BODY] instanceof Handle method
                    && (guards.find(method).isPresent() || refusal(method) != null)) {
                Type[] captured = Type.getArgumentTypes(descriptor);
                // A bound reference, such as lock::lock, captures its receiver.
                Type receiver = captured.length > 0 ? captured[0] : Type.getObjectType(method.getOwner());
                changed[LAMBDA_BODY] = addLambda(method, staticDescriptor(method, receiver));
            }
            super.visitInvokeDynamicInsn(name, descriptor, bootstrap, changed);
        }

        /**
         * Adds a static method to the class, and returns the new method's handle. Its body only calls the given method
         * or constructor. The new method passes through the same visitors as all others.
         */
        @SuppressWarnings("nullness:argument") // ASM takes null for no signature and no exceptions
        private Handle addLambda(Handle method, String descriptor) {
            String name = "lambda$" + methodName.replaceAll("[<>]", "") + "$guarded" + addedLambdas++;
            MethodVisitor body = visitMethod(
                    Opcodes.ACC_PRIVATE | Opcodes.ACC_STATIC | Opcodes.ACC_SYNTHETIC, name, descriptor,
                    /* signature= */ null, /* exceptions= */ null);
            Label start = new Label();
            body.visitCode();
            body.visitLabel(start);
            body.visitLineNumber(line, start);
            if (method.getTag() == Opcodes.H_NEWINVOKESPECIAL) {
                body.visitTypeInsn(Opcodes.NEW, method.getOwner());
                body.visitInsn(Opcodes.DUP);
            }
            int local = 0;
            for (Type parameter : Type.getArgumentTypes(descriptor)) {
                body.visitVarInsn(parameter.getOpcode(Opcodes.ILOAD), local);
                local += parameter.getSize();
            }
            body.visitMethodInsn(
                    opcode(method), method.getOwner(), method.getName(), method.getDesc(), method.isInterface());
            body.visitInsn(Type.getReturnType(descriptor).getOpcode(Opcodes.IRETURN));
            // ASM computes the real sizes.
            body.visitMaxs(0, 0);
            body.visitEnd();
            boolean inInterface = (original.getAccess() & Opcodes.ACC_INTERFACE) != 0;
            return new Handle(Opcodes.H_INVOKESTATIC, original.getClassName(), name, descriptor, inInterface);
        }
    }

    private static int handleKind(int opcode) {
        return switch (opcode) {
            case Opcodes.INVOKESTATIC -> Opcodes.H_INVOKESTATIC;
            case Opcodes.INVOKEVIRTUAL -> Opcodes.H_INVOKEVIRTUAL;
            case Opcodes.INVOKEINTERFACE -> Opcodes.H_INVOKEINTERFACE;
            default -> Opcodes.H_INVOKESPECIAL;
        };
    }

    private static int opcode(Handle method) {
        return switch (method.getTag()) {
            case Opcodes.H_INVOKESTATIC -> Opcodes.INVOKESTATIC;
            case Opcodes.H_INVOKEVIRTUAL -> Opcodes.INVOKEVIRTUAL;
            case Opcodes.H_INVOKEINTERFACE -> Opcodes.INVOKEINTERFACE;
            default -> Opcodes.INVOKESPECIAL;
        };
    }
}
