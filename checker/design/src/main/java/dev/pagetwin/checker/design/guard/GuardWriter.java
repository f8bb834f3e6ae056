package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Rewrites a class of a design or its libraries, so that pagetwin notices exits, hangs and nondeterminism. A class from
 * before Java 7 cannot have {@code invokedynamic}, and passes only through {@link WorkCountingVisitor}.
 */
public final class GuardWriter extends ClassVisitor {
    private static final int MAJOR_VERSION_OFFSET = 6;

    private final ClassReader original;
    private final GuardFinder guards;
    private final Consumer<String> identityHashes;

    private final boolean inLibrary;
    private String sourceFile;
    private int addedLambdas;

    private GuardWriter(ClassReader original, ClassWriter next, ClassLoader loader, Consumer<String> identityHashes) {
        super(Opcodes.ASM9, next);
        this.original = original;
        this.inLibrary = ClassOrigin.loadsLibraries(loader);
        this.guards = new GuardFinder(loader);
        this.identityHashes = identityHashes;
        this.sourceFile = original.getClassName();
    }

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
        MethodVisitor counting =
                new WorkCountingVisitor(super.visitMethod(access, name, descriptor, signature, exceptions));
        boolean allowsInvokeDynamic = original.readUnsignedShort(MAJOR_VERSION_OFFSET) >= Opcodes.V1_7;
        if (!allowsInvokeDynamic) {
            return counting;
        }
        // The lock checks cover only the design's own use of synchronized, not a library's.
        MethodVisitor locking = inLibrary ? counting : new MonitorReportingVisitor(counting, access, name, descriptor);
        return new CallGuardingVisitor(locking, name);
    }

    private static void emitStaticCall(MethodVisitor code, Class<?> owner, String name, String descriptor) {
        code.visitMethodInsn(
                Opcodes.INVOKESTATIC, Type.getInternalName(owner), name, descriptor, /* isInterface= */ false);
    }

    private String locationOf(int line) {
        return sourceFile + ":" + line;
    }

    /**
     * Adds a static method that calls {@code method}, and returns its handle. Unlike a method reference, its body has a
     * call that the visitors can redirect.
     */
    @SuppressWarnings("nullness:argument") // ASM takes null for no signature and no exceptions
    private Handle addLambda(Handle method, String descriptor, String enclosingMethod, int line) {
        // The name of an added method must not contain the angle brackets of <init> and <clinit>.
        String name = "lambda$" + enclosingMethod.replaceAll("[<>]", "") + "$guarded" + addedLambdas++;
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
        // The duplicate reference remains as the return value.
        if (method.getTag() == Opcodes.H_NEWINVOKESPECIAL) {
            body.visitTypeInsn(Opcodes.NEW, method.getOwner());
            body.visitInsn(Opcodes.DUP);
        }
        // getOpcode adapts ILOAD to the parameter's type. A long or double takes two locals.
        int local = 0;
        for (Type parameter : Type.getArgumentTypes(descriptor)) {
            body.visitVarInsn(parameter.getOpcode(Opcodes.ILOAD), local);
            local += parameter.getSize();
        }
        body.visitMethodInsn(
                invokeOpcode(method), method.getOwner(), method.getName(), method.getDesc(), method.isInterface());
        body.visitInsn(Type.getReturnType(descriptor).getOpcode(Opcodes.IRETURN));
        // The zeros are placeholders: ASM computes the real sizes.
        body.visitMaxs(/* maxStack= */ 0, /* maxLocals= */ 0);
        body.visitEnd();
        boolean inInterface = (original.getAccess() & Opcodes.ACC_INTERFACE) != 0;
        return new Handle(Opcodes.H_INVOKESTATIC, original.getClassName(), name, descriptor, inInterface);
    }

    // ---- conversions between invoke instructions and ASM's handles

    private static int handleKind(int opcode) {
        return switch (opcode) {
            case Opcodes.INVOKESTATIC -> Opcodes.H_INVOKESTATIC;
            case Opcodes.INVOKEVIRTUAL -> Opcodes.H_INVOKEVIRTUAL;
            case Opcodes.INVOKEINTERFACE -> Opcodes.H_INVOKEINTERFACE;
            default -> Opcodes.H_INVOKESPECIAL;
        };
    }

    private static int invokeOpcode(Handle method) {
        return switch (method.getTag()) {
            case Opcodes.H_INVOKESTATIC -> Opcodes.INVOKESTATIC;
            case Opcodes.H_INVOKEVIRTUAL -> Opcodes.INVOKEVIRTUAL;
            case Opcodes.H_INVOKEINTERFACE -> Opcodes.INVOKEINTERFACE;
            default -> Opcodes.INVOKESPECIAL;
        };
    }

    /**
     * For example, {@code void lock()} of {@code Lock} becomes {@code static void lock(Lock)}. A constructor returns
     * the new object.
     */
    private static String staticDescriptor(Handle method, Type receiver) {
        return switch (method.getTag()) {
            case Opcodes.H_INVOKESTATIC -> method.getDesc();
            case Opcodes.H_NEWINVOKESPECIAL ->
                Type.getMethodDescriptor(receiver, Type.getArgumentTypes(method.getDesc()));
            default -> "(" + receiver.getDescriptor() + method.getDesc().substring(1);
        };
    }

    /**
     * Outside the {@code java} packages, reads supertypes from class files: a class cannot be loaded while it is
     * rewritten.
     */
    private record GuardFinder(ClassLoader loader) {
        OptionalInt find(Handle method) {
            for (int i = 0; i < CallGuards.ALL.size(); i++) {
                CallGuard guard = CallGuards.ALL.get(i);
                if (guard.matches(method.getName(), method.getDesc()) && isSubtype(method.getOwner(), guard.type())) {
                    return OptionalInt.of(i);
                }
            }
            return OptionalInt.empty();
        }

        private boolean isSubtype(String name, Class<?> type) {
            try {
                if (name.startsWith("java/")) {
                    return type.isAssignableFrom(
                            Class.forName(name.replace('/', '.'), /* initialize= */ false, loader));
                }
                try (InputStream in = loader.getResourceAsStream(name + ".class")) {
                    if (in == null) {
                        return type == Object.class;
                    }
                    ClassReader file = new ClassReader(in);
                    return isSubtype(file.getSuperName(), type)
                            || Stream.of(file.getInterfaces()).anyMatch(parent -> isSubtype(parent, type));
                }
            } catch (ClassNotFoundException | IOException e) {
                // The JVM reports the missing class if the call is ever made.
                return false;
            }
        }
    }

    /**
     * Redirects a method's dangerous JDK calls to guards, inserts {@link CallGuards#refuse} before {@code new Random()}
     * and the like, and records the lines that may use an identity hash code.
     */
    private final class CallGuardingVisitor extends MethodVisitor {

        /**
         * Allowed, but recorded: their results differ between runs, so they may explain a failure that does not repeat.
         */
        private static final Set<String> IDENTITY_HASHES =
                Set.of("java/lang/System.identityHashCode", "java/lang/Object.hashCode");

        private static final int REFERENCED_METHOD = 1;

        private final String methodName;
        private int line;

        CallGuardingVisitor(MethodVisitor next, String methodName) {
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
                emitRefusal(NondeterminismGuards.STANDARD_INPUT);
            }
            super.visitFieldInsn(opcode, owner, name, descriptor);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            Handle callee = new Handle(handleKind(opcode), owner, name, descriptor, isInterface);
            OptionalInt guardIndex = guards.find(callee);
            if (guardIndex.isPresent() && !isClockReadInLibraryInitialiser(callee)) {
                emitGuardedCall(callee, guardIndex.getAsInt());
                return;
            }
            String forbiddenConstructorMessage = NondeterminismGuards.messageForConstructor(callee);
            if (forbiddenConstructorMessage != null) {
                emitRefusal(forbiddenConstructorMessage);
            } else if (IDENTITY_HASHES.contains(owner + "." + name)) {
                identityHashes.accept(locationOf(line));
            } else if (owner.equals("java/lang/reflect/Method") && name.equals("invoke")) {
                emitCheckOfReflectiveCall();
            }
            super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
        }

        /** Emits an {@code invokedynamic} in place of the call, which {@link CallGuards#link} connects to the guard. */
        private void emitGuardedCall(Handle callee, int guardIndex) {
            String descriptor = staticDescriptor(callee, Type.getObjectType(callee.getOwner()));
            String sourceLine = locationOf(line);
            super.visitInvokeDynamicInsn(callee.getName(), descriptor, CallGuards.LINK, callee, guardIndex, sourceLine);
        }

        /**
         * Reflection could reach {@code System.exit} too. {@code invoke} checks its caller's access rights, so it
         * cannot be redirected to a guard, and gets a check before it.
         */
        private void emitCheckOfReflectiveCall() {
            // Copy the method to the top of the stack, which starts as "method, target, arguments".
            super.visitInsn(Opcodes.DUP2_X1); // target, arguments, method, target, arguments
            super.visitInsn(Opcodes.POP2); // target, arguments, method
            super.visitInsn(Opcodes.DUP_X2); // method, target, arguments, method
            emitStaticCall(mv, CallGuards.class, "beforeInvoke", "(Ljava/lang/reflect/Method;)V");
        }

        /** Guava does this to salt a hash function. It is allowed, since the value stays constant afterwards. */
        private boolean isClockReadInLibraryInitialiser(Handle callee) {
            return inLibrary
                    && methodName.equals("<clinit>")
                    && callee.getOwner().equals("java/lang/System")
                    && callee.getName().matches("nanoTime|currentTimeMillis");
        }

        private void emitRefusal(String message) {
            super.visitLdcInsn(message);
            emitStaticCall(mv, CallGuards.class, "refuse", "(Ljava/lang/String;)V");
        }

        /** {@code Math::random} has no call instruction to rewrite, so it is turned into a lambda that has. */
        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
            Object[] newArguments = arguments.clone();
            boolean createsLambda = bootstrap.getOwner().equals("java/lang/invoke/LambdaMetafactory");
            if (createsLambda && arguments[REFERENCED_METHOD] instanceof Handle callee && isDangerous(callee)) {
                newArguments[REFERENCED_METHOD] = addLambdaThatCalls(callee, Type.getArgumentTypes(descriptor));
            }
            super.visitInvokeDynamicInsn(name, descriptor, bootstrap, newArguments);
        }

        private boolean isDangerous(Handle callee) {
            return guards.find(callee).isPresent() || NondeterminismGuards.messageForConstructor(callee) != null;
        }

        private Handle addLambdaThatCalls(Handle callee, Type[] capturedTypes) {
            // myLock::unlock captures its receiver. Lock::unlock captures nothing.
            Type receiver = capturedTypes.length > 0 ? capturedTypes[0] : Type.getObjectType(callee.getOwner());
            return addLambda(callee, staticDescriptor(callee, receiver), methodName, line);
        }
    }

    /** Makes a method report to {@link JavaLocks} each monitor that it enters and, if it is a hook, its return. */
    private final class MonitorReportingVisitor extends MethodVisitor {
        private static final Set<String> HOOKS = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
                .flatMap(hooks -> Stream.of(hooks.getMethods()))
                .map(hook -> hook.getName() + Type.getMethodDescriptor(hook))
                .collect(Collectors.toUnmodifiableSet());
        private final int access;
        private final String name;
        private final boolean isHook;
        private int line;

        MonitorReportingVisitor(MethodVisitor next, int access, String name, String descriptor) {
            super(Opcodes.ASM9, next);
            this.access = access;
            this.name = name;
            this.isHook = HOOKS.contains(name + descriptor);
        }

        /** No line number is known yet, so a {@code synchronized} method reports its name in place of a line. */
        @Override
        public void visitCode() {
            super.visitCode();
            if ((access & Opcodes.ACC_SYNCHRONIZED) == 0) {
                return;
            }
            if ((access & Opcodes.ACC_STATIC) == 0) {
                super.visitVarInsn(Opcodes.ALOAD, 0);
            } else {
                super.visitLdcInsn(Type.getObjectType(original.getClassName()));
            }
            reportMonitor(sourceFile + ":" + name + "()");
        }

        @Override
        public void visitLineNumber(int number, Label start) {
            line = number;
            super.visitLineNumber(number, start);
        }

        @Override
        public void visitInsn(int opcode) {
            boolean isReturn = opcode >= Opcodes.IRETURN && opcode <= Opcodes.RETURN;
            if (opcode == Opcodes.MONITORENTER) {
                // The report and MONITORENTER each consume the monitor's object, so duplicate it.
                super.visitInsn(Opcodes.DUP);
                reportMonitor(locationOf(line));
            } else if (isHook && isReturn) {
                emitStaticCall(mv, JavaLocks.class, "hookReturns", "()V");
            }
            super.visitInsn(opcode);
        }

        private void reportMonitor(String place) {
            super.visitLdcInsn(place);
            emitStaticCall(mv, JavaLocks.class, "entersMonitor", "(Ljava/lang/Object;Ljava/lang/String;)V");
        }
    }

    /**
     * Makes a method charge the {@link HangDetector}'s budget for each backward jump, return and large one-dimensional
     * array. Each catch block calls {@link CallGuards#beforeCatch}.
     */
    private static final class WorkCountingVisitor extends MethodVisitor {
        private final Set<Label> visitedLabels = new HashSet<>();

        private final Set<Label> catchBlocks = new HashSet<>();

        private boolean atCatchBlock;

        WorkCountingVisitor(MethodVisitor next) {
            super(Opcodes.ASM9, next);
        }

        /** A handler without a type is a finally block or releases a monitor, and must always run. */
        @Override
        public void visitTryCatchBlock(Label start, Label end, Label handler, String type) {
            if (type != null) {
                catchBlocks.add(handler);
            }
            super.visitTryCatchBlock(start, end, handler, type);
        }

        @Override
        public void visitLabel(Label label) {
            visitedLabels.add(label);
            atCatchBlock = catchBlocks.contains(label);
            super.visitLabel(label);
        }

        /**
         * ASM visits a catch block's label, then its frame, then its code, so {@code beforeCatch} cannot go in
         * {@link #visitLabel}.
         */
        @Override
        public void visitFrame(int type, int localCount, Object[] locals, int stackCount, Object[] stack) {
            super.visitFrame(type, localCount, locals, stackCount, stack);
            if (atCatchBlock) {
                atCatchBlock = false;
                super.visitInsn(Opcodes.DUP);
                emitStaticCall(mv, CallGuards.class, "beforeCatch", "(Ljava/lang/Throwable;)V");
            }
        }

        @Override
        public void visitJumpInsn(int opcode, Label to) {
            if (visitedLabels.contains(to)) {
                emitStaticCall(mv, HangDetector.class, "count", "()V");
            }
            super.visitJumpInsn(opcode, to);
        }

        @Override
        public void visitInsn(int opcode) {
            boolean isReturn = opcode >= Opcodes.IRETURN && opcode <= Opcodes.RETURN;
            if (isReturn) {
                emitStaticCall(mv, HangDetector.class, "count", "()V");
            }
            super.visitInsn(opcode);
        }

        @Override
        public void visitIntInsn(int opcode, int operand) {
            if (opcode == Opcodes.NEWARRAY) {
                countElements();
            }
            super.visitIntInsn(opcode, operand);
        }

        @Override
        public void visitTypeInsn(int opcode, String type) {
            if (opcode == Opcodes.ANEWARRAY) {
                countElements();
            }
            super.visitTypeInsn(opcode, type);
        }

        /** Reports the length of the array that is about to be created, which is on top of the stack. */
        private void countElements() {
            super.visitInsn(Opcodes.DUP);
            emitStaticCall(mv, HangDetector.class, "allocate", "(I)V");
        }
    }
}
