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
 * An ASM visitor that rewrites one method of a user's design (the implementation under test). {@link GuardWriter}
 * creates such a visitor for each method of a class. The visitor handles three dangerous uses of the JDK:
 *
 * <ul>
 *   <li>A call such as {@code System.exit} is redirected to a <em>guard</em> ({@link CallGuard}), which is code that
 *       runs in place of the JDK's method.
 *   <li>Before {@code new Random()}, {@code System.in} and the like, a <em>refusal</em> is inserted: a call that ends
 *       the test with a message.
 *   <li>A call that may return an identity hash code is left unchanged, but its line is recorded.
 * </ul>
 */
final class CallGuardingVisitor extends MethodVisitor {
    private static final String CALL_GUARDS_CLASS = Type.getInternalName(CallGuards.class);

    /**
     * The bootstrap method {@link CallGuards#link}. A guarded call becomes an {@code invokedynamic} instruction, and
     * the JVM calls this method to connect the instruction to its guard. The last three parameters are the original
     * method, the index of the guard, and the source location of the call.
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

    /** The index of the method to call among the bootstrap arguments of {@code LambdaMetafactory}. */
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
            // Replace the call with an invokedynamic, whose first parameter is the receiver, if there is one. The JVM
            // passes the three arguments after LINK to that bootstrap method.
            super.visitInvokeDynamicInsn(
                    name,
                    AsmHandles.staticDescriptor(method, Type.getObjectType(owner)),
                    LINK,
                    method,
                    guardIndex.getAsInt(),
                    classWriter.locationOf(line));
            return;
        }
        // The message is null unless the method is a nondeterministic constructor.
        String refusalMessage = NondeterminismGuards.messageForConstructor(method);
        if (refusalMessage != null) {
            emitRefusal(refusalMessage);
        } else if (IDENTITY_HASHES.contains(owner + "." + name)) {
            classWriter.reportIdentityHash(line);
        } else if (owner.equals("java/lang/reflect/Method") && name.equals("invoke")) {
            emitCheckOfReflectiveCall();
        }
        super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
    }

    /**
     * Emits {@code CallGuards.beforeInvoke(method)} before a call of {@code method.invoke(target, arguments)}, since a
     * call by reflection could reach {@code System.exit} too. {@code invoke} cannot be redirected to a guard like other
     * calls. It checks the access rights of its caller, so the caller must remain the design.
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
            // A bound reference, such as myLock::unlock, captures its receiver. The receiver's type is then
            // captured[0].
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
