package dev.pagetwin.checker.design.guard;

import java.lang.invoke.CallSite;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.OptionalInt;
import java.util.Set;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Rewrites one method of a design (the implementation under test) for {@link GuardWriter}, wherever the method uses a
 * dangerous part of the JDK:
 *
 * <ul>
 *   <li>A call such as {@code System.exit} is redirected to its {@link CallGuard}, which runs in its place.
 *   <li>Before {@code new Random()}, {@code System.in} and the like, a <em>refusal</em> is inserted: a call that ends
 *       the test with a message.
 *   <li>A call that may return an identity hash code stays, and its line is reported.
 * </ul>
 */
final class CallGuardingVisitor extends MethodVisitor {
    private static final String CALL_GUARDS_CLASS = Type.getInternalName(CallGuards.class);

    /**
     * The bootstrap method {@link CallGuards#link}. Its last three parameters are the original method, the index of its
     * guard, and the source location of the call.
     */
    private static final Handle LINK = new Handle(
            Opcodes.H_INVOKESTATIC,
            CALL_GUARDS_CLASS,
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

    /** The index of the lambda's body among the bootstrap arguments of {@code LambdaMetafactory}. */
    private static final int LAMBDA_BODY = 1;

    /** The rewriter of the class that this method belongs to. */
    private final GuardWriter classWriter;

    private final String methodName;
    /** The source line of the instruction that is being visited. */
    private int line;

    CallGuardingVisitor(MethodVisitor next, GuardWriter classWriter, String methodName) {
        super(Opcodes.ASM9, next);
        this.classWriter = classWriter;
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
        Handle method = new Handle(AsmHandles.handleKind(opcode), owner, name, descriptor, isInterface);
        OptionalInt guardIndex = classWriter.findGuard(method);
        if (guardIndex.isPresent() && !isClockReadInLibraryInitialiser(method)) {
            // Replace the call. The arguments after LINK are passed to that bootstrap method.
            super.visitInvokeDynamicInsn(
                    name,
                    AsmHandles.staticDescriptor(method, Type.getObjectType(owner)),
                    LINK,
                    method,
                    guardIndex.getAsInt(),
                    classWriter.locationOf(line));
            return;
        }
        String refusal = NondeterminismGuards.messageForConstructor(method);
        if (refusal != null) {
            emitRefusal(refusal);
        } else if (IDENTITY_HASHES.contains(owner + "." + name)) {
            classWriter.reportIdentityHash(line);
        } else if (owner.equals("java/lang/reflect/Method") && name.equals("invoke")) {
            emitCheckOfReflectiveCall();
        }
        super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
    }

    /**
     * Emits {@code CallGuards.beforeInvoke(method)} before a call of {@code method.invoke(target, arguments)}, since a
     * call by reflection could reach {@code System.exit} too. {@code invoke} itself cannot be moved into a guard,
     * because it checks its caller's access.
     */
    private void emitCheckOfReflectiveCall() {
        // Copy the method to the top of the operand stack. The stack starts as "method, target, arguments", and each
        // comment shows the stack after its instruction.
        super.visitInsn(Opcodes.DUP2_X1); // target, arguments, method, target, arguments
        super.visitInsn(Opcodes.POP2); // target, arguments, method
        super.visitInsn(Opcodes.DUP_X2); // method, target, arguments, method
        emitCallOfGuards("beforeInvoke", "(Ljava/lang/reflect/Method;)V");
    }

    /**
     * Whether a library's static initialiser reads the clock, as Guava does to salt a hash function. That is
     * allowed, since the value stays constant afterwards.
     */
    private boolean isClockReadInLibraryInitialiser(Handle method) {
        return classWriter.isInLibrary()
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
        super.visitMethodInsn(Opcodes.INVOKESTATIC, CALL_GUARDS_CLASS, name, descriptor, /* isInterface= */ false);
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
                && isGuardedOrRefused(method)) {
            Type[] captured = Type.getArgumentTypes(descriptor);
            // A bound reference, such as lock::lock, captures its receiver.
            Type receiver = captured.length > 0 ? captured[0] : Type.getObjectType(method.getOwner());
            String lambdaDescriptor = AsmHandles.staticDescriptor(method, receiver);
            newConstants[LAMBDA_BODY] = classWriter.addLambda(method, lambdaDescriptor, methodName, line);
        }
        super.visitInvokeDynamicInsn(name, descriptor, bootstrap, newConstants);
    }

    private boolean isGuardedOrRefused(Handle method) {
        return classWriter.findGuard(method).isPresent() || NondeterminismGuards.messageForConstructor(method) != null;
    }
}
