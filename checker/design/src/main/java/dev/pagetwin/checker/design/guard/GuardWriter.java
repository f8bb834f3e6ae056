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
 * Rewrites one class of a design: counts its work, reports its monitors, and sends its calls of some JDK methods to
 * {@link CallGuards}.
 */
public final class GuardWriter extends ClassVisitor {
    private static final String GUARDS = Type.getInternalName(CallGuards.class);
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

    private static final Set<String> IDENTITY_HASHES =
            Set.of("java/lang/System.identityHashCode", "java/lang/Object.hashCode");
    private static final int MAJOR_VERSION_OFFSET = 6;

    private final ClassReader original;
    private final GuardFinder guards;
    private final Consumer<String> identityHashes;
    private final boolean inLibrary;
    private String sourceFile;
    private int lambdas;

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
        reader.accept(new GuardWriter(reader, writer, loader, identityHashes), 0);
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
        // A library's monitors are its own matter.
        MethodVisitor locking = inLibrary
                ? counting
                : new LockingMethod(counting, original.getClassName(), sourceFile, access, name, descriptor);
        return new GuardingMethod(locking, name);
    }

    /** The descriptor of a static method that can stand for a method or a constructor. */
    private static String staticDescriptor(Handle method, Type receiver) {
        return switch (method.getTag()) {
            case Opcodes.H_INVOKESTATIC -> method.getDesc();
            case Opcodes.H_NEWINVOKESPECIAL ->
                Type.getMethodDescriptor(receiver, Type.getArgumentTypes(method.getDesc()));
            default -> "(" + receiver.getDescriptor() + method.getDesc().substring(1);
        };
    }

    /** The message if the method is a constructor that is not deterministic; else null. */
    private static @Nullable String refusal(Handle method) {
        String owner = method.getOwner();
        String needed = Refusals.CONSTRUCTORS.get(owner);
        if (needed == null
                || !method.getName().equals("<init>")
                || !method.getDesc().equals("()V")) {
            return null;
        }
        return Refusals.message("new " + owner.substring(owner.lastIndexOf('/') + 1) + "()", needed);
    }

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
                refuse(Refusals.STANDARD_INPUT);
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
                refuse(refusal);
            } else if (IDENTITY_HASHES.contains(owner + "." + name)) {
                identityHashes.accept(sourceFile + ":" + line);
            } else if (owner.equals("java/lang/reflect/Method") && name.equals("invoke")) {
                // Copies the Method from below its two arguments. The call itself stays, as it checks its caller's
                // access.
                super.visitInsn(Opcodes.DUP2_X1);
                super.visitInsn(Opcodes.POP2);
                super.visitInsn(Opcodes.DUP_X2);
                callGuards("beforeInvoke", "(Ljava/lang/reflect/Method;)V");
            }
            super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
        }

        /**
         * A library may note when it was loaded, as Guava does to salt a hash function. That is constant in a process.
         */
        private boolean readsLoadTime(Handle method) {
            return inLibrary
                    && methodName.equals("<clinit>")
                    && method.getOwner().equals("java/lang/System")
                    && method.getName().matches("nanoTime|currentTimeMillis");
        }

        private void refuse(String message) {
            super.visitLdcInsn(message);
            callGuards("refuse", "(Ljava/lang/String;)V");
        }

        private void callGuards(String name, String descriptor) {
            super.visitMethodInsn(Opcodes.INVOKESTATIC, GUARDS, name, descriptor, /* isInterface= */ false);
        }

        /** Turns a reference to a guarded method into a lambda, whose call is then guarded like any other. */
        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... constants) {
            Object[] changed = constants.clone();
            if (bootstrap.getOwner().equals("java/lang/invoke/LambdaMetafactory")
                    && constants[1] instanceof Handle method
                    && (guards.find(method).isPresent() || refusal(method) != null)) {
                Type[] captured = Type.getArgumentTypes(descriptor);
                Type receiver = captured.length > 0 ? captured[0] : Type.getObjectType(method.getOwner());
                changed[1] = addLambda(method, staticDescriptor(method, receiver));
            }
            super.visitInvokeDynamicInsn(name, descriptor, bootstrap, changed);
        }

        @SuppressWarnings("nullness:argument") // ASM takes null for no signature and no exceptions
        private Handle addLambda(Handle method, String descriptor) {
            String name = "lambda$" + methodName.replaceAll("[<>]", "") + "$guarded" + lambdas++;
            MethodVisitor body = visitMethod(
                    Opcodes.ACC_PRIVATE | Opcodes.ACC_STATIC | Opcodes.ACC_SYNTHETIC, name, descriptor, null, null);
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
