package dev.pagetwin.checker.design.guard;

import java.util.OptionalInt;
import java.util.Set;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * An ASM visitor that rewrites one method of a user's design (the implementation under test), so that its dangerous
 * uses of the JDK are noticed:
 *
 * <ul>
 *   <li>A call such as {@code System.exit} is redirected to a <em>guard</em> ({@link CallGuard}), which is code that
 *       runs in place of the JDK's method.
 *   <li>Before {@code new Random()}, {@code System.in} and the like, a call of {@link CallGuards#refuse} is inserted,
 *       which ends the test with a message.
 *   <li>A call that may return an identity hash code is left unchanged, but its line is recorded.
 * </ul>
 */
final class CallGuardingVisitor extends MethodVisitor {
    private static final String CALL_GUARDS_CLASS = Type.getInternalName(CallGuards.class);

    /**
     * The methods that may return an identity hash code. Such a code differs from run to run. The calls are allowed,
     * but their locations are recorded. If a failure later does not repeat, the error message lists them.
     */
    private static final Set<String> IDENTITY_HASHES =
            Set.of("java/lang/System.identityHashCode", "java/lang/Object.hashCode");

    /** The index of the referenced method among the bootstrap arguments of a method reference. */
    private static final int REFERENCED_METHOD = 1;

    /** The rewriter of the class that this method belongs to. */
    private final GuardWriter enclosingClass;

    private final String methodName;
    /** The source line of the instruction that is being visited. */
    private int line;

    CallGuardingVisitor(MethodVisitor next, GuardWriter enclosingClass, String methodName) {
        super(Opcodes.ASM9, next);
        this.enclosingClass = enclosingClass;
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
        Handle callee = new Handle(AsmHandles.handleKind(opcode), owner, name, descriptor, isInterface);
        OptionalInt guardIndex = enclosingClass.findGuard(callee);
        if (guardIndex.isPresent() && !isClockReadInLibraryInitialiser(callee)) {
            emitGuardedCall(callee, guardIndex.getAsInt());
            return;
        }
        String forbiddenConstructorMessage = NondeterminismGuards.messageForConstructor(callee);
        if (forbiddenConstructorMessage != null) {
            emitRefusal(forbiddenConstructorMessage);
        } else if (IDENTITY_HASHES.contains(owner + "." + name)) {
            enclosingClass.reportIdentityHash(line);
        } else if (owner.equals("java/lang/reflect/Method") && name.equals("invoke")) {
            emitCheckOfReflectiveCall();
        }
        super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
    }

    /**
     * Emits an {@code invokedynamic} instruction in place of a call. When it first runs, the JVM passes the last three
     * arguments below to {@link CallGuards#link}, which connects the instruction to the guard.
     */
    private void emitGuardedCall(Handle callee, int guardIndex) {
        // An invokedynamic has no receiver, so the callee's receiver becomes the first parameter.
        String descriptor = AsmHandles.staticDescriptor(callee, Type.getObjectType(callee.getOwner()));
        String sourceLine = enclosingClass.locationOf(line);
        super.visitInvokeDynamicInsn(callee.getName(), descriptor, CallGuards.LINK, callee, guardIndex, sourceLine);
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
    private boolean isClockReadInLibraryInitialiser(Handle callee) {
        return enclosingClass.isInLibrary()
                && methodName.equals("<clinit>")
                && callee.getOwner().equals("java/lang/System")
                && callee.getName().matches("nanoTime|currentTimeMillis");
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
     * Handles method references. {@code Math::random} contains no call instruction that could be rewritten. So a
     * reference to a dangerous method is turned into a lambda, {@code () -> Math.random()}, whose call is then
     * rewritten like any other call.
     */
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
        return enclosingClass.findGuard(callee).isPresent()
                || NondeterminismGuards.messageForConstructor(callee) != null;
    }

    private Handle addLambdaThatCalls(Handle callee, Type[] capturedTypes) {
        // myLock::unlock captures its receiver. Lock::unlock captures nothing.
        Type receiver = capturedTypes.length > 0 ? capturedTypes[0] : Type.getObjectType(callee.getOwner());
        return enclosingClass.addLambda(callee, AsmHandles.staticDescriptor(callee, receiver), methodName, line);
    }
}
