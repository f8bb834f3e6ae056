package dev.pagetwin.checker.design.guard;

import java.util.OptionalInt;
import java.util.Set;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Redirects a method's dangerous JDK calls to guards, inserts {@link CallGuards#refuse} before {@code new Random()} and
 * the like, and records the lines that may use an identity hash code.
 */
final class CallGuardingVisitor extends MethodVisitor {
    private static final String CALL_GUARDS_CLASS = Type.getInternalName(CallGuards.class);

    /** Allowed, but recorded: their results differ between runs, so they may explain a failure that does not repeat. */
    private static final Set<String> IDENTITY_HASHES =
            Set.of("java/lang/System.identityHashCode", "java/lang/Object.hashCode");

    private static final int REFERENCED_METHOD = 1;

    private final GuardWriter enclosingClass;

    private final String methodName;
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

    /** Emits an {@code invokedynamic} in place of the call, which {@link CallGuards#link} connects to the guard. */
    private void emitGuardedCall(Handle callee, int guardIndex) {
        String descriptor = AsmHandles.staticDescriptor(callee, Type.getObjectType(callee.getOwner()));
        String sourceLine = enclosingClass.locationOf(line);
        super.visitInvokeDynamicInsn(callee.getName(), descriptor, CallGuards.LINK, callee, guardIndex, sourceLine);
    }

    /**
     * Reflection could reach {@code System.exit} too. {@code invoke} checks its caller's access rights, so it cannot be
     * redirected to a guard, and gets a check before it.
     */
    private void emitCheckOfReflectiveCall() {
        // Copy the method to the top of the stack, which starts as "method, target, arguments".
        super.visitInsn(Opcodes.DUP2_X1); // target, arguments, method, target, arguments
        super.visitInsn(Opcodes.POP2); // target, arguments, method
        super.visitInsn(Opcodes.DUP_X2); // method, target, arguments, method
        emitCallOfGuards("beforeInvoke", "(Ljava/lang/reflect/Method;)V");
    }

    /** Guava does this to salt a hash function. It is allowed, since the value stays constant afterwards. */
    private boolean isClockReadInLibraryInitialiser(Handle callee) {
        return enclosingClass.isInLibrary()
                && methodName.equals("<clinit>")
                && callee.getOwner().equals("java/lang/System")
                && callee.getName().matches("nanoTime|currentTimeMillis");
    }

    private void emitRefusal(String message) {
        super.visitLdcInsn(message);
        emitCallOfGuards("refuse", "(Ljava/lang/String;)V");
    }

    private void emitCallOfGuards(String name, String descriptor) {
        super.visitMethodInsn(Opcodes.INVOKESTATIC, CALL_GUARDS_CLASS, name, descriptor, /* isInterface= */ false);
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
        return enclosingClass.findGuard(callee).isPresent()
                || NondeterminismGuards.messageForConstructor(callee) != null;
    }

    private Handle addLambdaThatCalls(Handle callee, Type[] capturedTypes) {
        // myLock::unlock captures its receiver. Lock::unlock captures nothing.
        Type receiver = capturedTypes.length > 0 ? capturedTypes[0] : Type.getObjectType(callee.getOwner());
        return enclosingClass.addLambda(callee, AsmHandles.staticDescriptor(callee, receiver), methodName, line);
    }
}
