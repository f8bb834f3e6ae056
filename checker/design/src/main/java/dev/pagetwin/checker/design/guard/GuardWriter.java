package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.CodeOrigin;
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
 * Rewrites one class file of a design (a user's implementation under test) or of its libraries, with the ASM library.
 * The aim is that the design cannot end the JVM, hang, or behave differently from run to run unnoticed. Each method
 * passes through three visitors:
 *
 * <ol>
 *   <li>{@link GuardingMethod} redirects calls to guards. A <em>guard</em> ({@link CallGuard}) is code that runs in
 *       place of a JDK method such as {@code System.exit}. The call becomes an {@code invokedynamic}, which
 *       {@link CallGuards#link} connects to the guard. This visitor also inserts <em>refusals</em>. A refusal is a call
 *       that ends the test with a message. It is placed before {@code new Random()}, {@code System.in} and the like.
 *   <li>{@link LockingMethod} reports each use of {@code synchronized} to pagetwin's checks of locking. Libraries skip
 *       this visitor.
 *   <li>{@link CountingMethod} counts the method's work, to detect hangs.
 * </ol>
 *
 * <p>A class file from before Java 7 cannot have {@code invokedynamic}, and passes only through {@link CountingMethod}.
 */
public final class GuardWriter extends ClassVisitor {
    private static final String GUARDS = Type.getInternalName(CallGuards.class);

    /**
     * The bootstrap method {@link CallGuards#link}. Its last three parameters are the original method, the index of its
     * guard, and the source location of the call.
     */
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
     * The methods that may return an identity hash code. Such a code differs from run to run. The calls are allowed,
     * but their locations are recorded. If a failure later does not repeat, the error message lists them.
     */
    private static final Set<String> IDENTITY_HASHES =
            Set.of("java/lang/System.identityHashCode", "java/lang/Object.hashCode");
    /** The position of the major version in a class file. */
    private static final int MAJOR_VERSION_OFFSET = 6;

    /** The index of the lambda's body among the bootstrap arguments of {@code LambdaMetafactory}. */
    private static final int LAMBDA_BODY = 1;

    private final ClassReader original;
    private final GuardFinder guards;
    /** Gets the file and line of each call of one of the {@link #IDENTITY_HASHES}. */
    private final Consumer<String> identityHashes;

    private final boolean inLibrary;
    /** The name of the class's source file, for messages; the class's name if the class file does not record it. */
    private String sourceFile;
    /** The number of methods that {@link GuardingMethod#addLambda} has added, which makes their names unique. */
    private int addedLambdas;

    private GuardWriter(ClassReader original, ClassWriter next, ClassLoader loader, Consumer<String> identityHashes) {
        super(Opcodes.ASM9, next);
        this.original = original;
        this.inLibrary = CodeOrigin.LIBRARY_LOADER.equals(loader.getName());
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
        // Each visitor passes its output to the next one, so the chain is built from its end.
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
     * the first parameter, and a constructor returns the new object. For example, {@code void lock()} of the class
     * {@code Lock} becomes {@code static void lock(Lock)}. ASM calls the kind of a method handle its tag.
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
    private static @Nullable String findRefusalMessage(Handle method) {
        String owner = method.getOwner();
        // The advice on what to use instead; null if the class has no forbidden constructor.
        String remedy = Refusals.CONSTRUCTORS.get(owner);
        // Only the constructor without arguments is refused. With a seed, for example, Random is deterministic.
        boolean isNoArgConstructor =
                method.getName().equals("<init>") && method.getDesc().equals("()V");
        if (remedy == null || !isNoArgConstructor) {
            return null;
        }
        String simpleName = owner.substring(owner.lastIndexOf('/') + 1);
        return Refusals.message("new " + simpleName + "()", remedy);
    }

    /** Redirects the guarded calls of one method. See the comment of the outer class. */
    private final class GuardingMethod extends MethodVisitor {
        private final String methodName;
        /** The source line of the instruction that is being visited. */
        private int line;

        GuardingMethod(MethodVisitor next, String methodName) {
            super(Opcodes.ASM9, next);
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
            OptionalInt guardIndex = guards.find(method);
            if (guardIndex.isPresent() && !isClockReadInLibraryInitialiser(method)) {
                // Replace the call. The arguments after LINK are passed to that bootstrap method.
                super.visitInvokeDynamicInsn(
                        name,
                        staticDescriptor(method, Type.getObjectType(owner)),
                        LINK,
                        method,
                        guardIndex.getAsInt(),
                        sourceFile + ":" + line);
                return;
            }
            String refusal = findRefusalMessage(method);
            if (refusal != null) {
                emitRefusal(refusal);
            } else if (IDENTITY_HASHES.contains(owner + "." + name)) {
                identityHashes.accept(sourceFile + ":" + line);
            } else if (owner.equals("java/lang/reflect/Method") && name.equals("invoke")) {
                // A call by reflection could reach System.exit too. Method.invoke checks its caller's access, so it
                // cannot be moved into a guard. Instead, call CallGuards.beforeInvoke(method) first. The next three
                // instructions copy the method to the top of the operand stack. The stack starts as "method, target,
                // arguments", and each comment shows the stack after its instruction.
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
        private boolean isClockReadInLibraryInitialiser(Handle method) {
            return inLibrary
                    && methodName.equals("<clinit>")
                    && method.getOwner().equals("java/lang/System")
                    && method.getName().matches("nanoTime|currentTimeMillis");
        }

        /** Emits the call {@code CallGuards.refuse(message)}, which throws when it is reached. */
        private void emitRefusal(String message) {
            super.visitLdcInsn(message);
            emitCallOfGuards("refuse", "(Ljava/lang/String;)V");
        }

        /** Emits a call of a static method of {@link CallGuards}. */
        private void emitCallOfGuards(String name, String descriptor) {
            super.visitMethodInsn(Opcodes.INVOKESTATIC, GUARDS, name, descriptor, /* isInterface= */ false);
        }

        /**
         * Handles method references. {@code Math::random} contains no call instruction that could be guarded. So a
         * reference to a guarded or refused method is turned into a lambda, {@code () -> Math.random()}, whose call is
         * then rewritten like any other call.
         */
        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... constants) {
            Object[] newConstants = constants.clone();
            if (bootstrap.getOwner().equals("java/lang/invoke/LambdaMetafactory")
                    && constants[LAMBDA_BODY] instanceof Handle method
                    && (guards.find(method).isPresent() || findRefusalMessage(method) != null)) {
                Type[] captured = Type.getArgumentTypes(descriptor);
                // A bound reference, such as lock::lock, captures its receiver.
                Type receiver = captured.length > 0 ? captured[0] : Type.getObjectType(method.getOwner());
                newConstants[LAMBDA_BODY] = addLambda(method, staticDescriptor(method, receiver));
            }
            super.visitInvokeDynamicInsn(name, descriptor, bootstrap, newConstants);
        }

        /**
         * Adds a static method to the class, and returns the new method's handle. Its body only calls the given method
         * or constructor. The new method passes through the same visitors as all others.
         */
        @SuppressWarnings("nullness:argument") // ASM takes null for no signature and no exceptions
        private Handle addLambda(Handle method, String descriptor) {
            // The name of an added method must not contain the angle brackets of <init> and <clinit>.
            String name = "lambda$" + methodName.replaceAll("[<>]", "") + "$guarded" + addedLambdas++;
            MethodVisitor body = visitMethod(
                    Opcodes.ACC_PRIVATE | Opcodes.ACC_STATIC | Opcodes.ACC_SYNTHETIC,
                    name,
                    descriptor,
                    /* signature= */ null,
                    /* exceptions= */ null);
            Label start = new Label();
            body.visitCode();
            body.visitLabel(start);
            body.visitLineNumber(line, start);
            // For a constructor, create the object first. The duplicate reference remains as the return value.
            if (method.getTag() == Opcodes.H_NEWINVOKESPECIAL) {
                body.visitTypeInsn(Opcodes.NEW, method.getOwner());
                body.visitInsn(Opcodes.DUP);
            }
            // Push all parameters. getOpcode adapts ILOAD to the parameter's type. A long or double takes two locals.
            int local = 0;
            for (Type parameter : Type.getArgumentTypes(descriptor)) {
                body.visitVarInsn(parameter.getOpcode(Opcodes.ILOAD), local);
                local += parameter.getSize();
            }
            body.visitMethodInsn(
                    invokeOpcode(method), method.getOwner(), method.getName(), method.getDesc(), method.isInterface());
            body.visitInsn(Type.getReturnType(descriptor).getOpcode(Opcodes.IRETURN));
            // ASM computes the real sizes.
            body.visitMaxs(0, 0);
            body.visitEnd();
            boolean inInterface = (original.getAccess() & Opcodes.ACC_INTERFACE) != 0;
            return new Handle(Opcodes.H_INVOKESTATIC, original.getClassName(), name, descriptor, inInterface);
        }
    }

    /** The kind of method handle that corresponds to an invoke instruction. */
    private static int handleKind(int opcode) {
        return switch (opcode) {
            case Opcodes.INVOKESTATIC -> Opcodes.H_INVOKESTATIC;
            case Opcodes.INVOKEVIRTUAL -> Opcodes.H_INVOKEVIRTUAL;
            case Opcodes.INVOKEINTERFACE -> Opcodes.H_INVOKEINTERFACE;
            default -> Opcodes.H_INVOKESPECIAL;
        };
    }

    /** The invoke instruction that calls the method of a handle. */
    private static int invokeOpcode(Handle method) {
        return switch (method.getTag()) {
            case Opcodes.H_INVOKESTATIC -> Opcodes.INVOKESTATIC;
            case Opcodes.H_INVOKEVIRTUAL -> Opcodes.INVOKEVIRTUAL;
            case Opcodes.H_INVOKEINTERFACE -> Opcodes.INVOKEINTERFACE;
            default -> Opcodes.INVOKESPECIAL;
        };
    }
}
