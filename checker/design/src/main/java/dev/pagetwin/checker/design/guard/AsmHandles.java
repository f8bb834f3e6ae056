package dev.pagetwin.checker.design.guard;

import org.objectweb.asm.Handle;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Converts between invoke instructions and the {@link Handle} with which the ASM library describes a method. The kind
 * of a handle, which ASM calls its tag, says how the method is invoked: static, virtual, and so on.
 */
final class AsmHandles {
    private AsmHandles() {}

    /** The kind of method handle that corresponds to an invoke instruction. */
    static int handleKind(int opcode) {
        return switch (opcode) {
            case Opcodes.INVOKESTATIC -> Opcodes.H_INVOKESTATIC;
            case Opcodes.INVOKEVIRTUAL -> Opcodes.H_INVOKEVIRTUAL;
            case Opcodes.INVOKEINTERFACE -> Opcodes.H_INVOKEINTERFACE;
            default -> Opcodes.H_INVOKESPECIAL;
        };
    }

    /** The invoke instruction that calls the method of a handle. */
    static int invokeOpcode(Handle method) {
        return switch (method.getTag()) {
            case Opcodes.H_INVOKESTATIC -> Opcodes.INVOKESTATIC;
            case Opcodes.H_INVOKEVIRTUAL -> Opcodes.INVOKEVIRTUAL;
            case Opcodes.H_INVOKEINTERFACE -> Opcodes.INVOKEINTERFACE;
            default -> Opcodes.INVOKESPECIAL;
        };
    }

    /**
     * The descriptor of a static method that can stand for the given method. An instance method gets its receiver as
     * the first parameter, and a constructor returns the new object. For example, {@code void lock()} of the class
     * {@code Lock} becomes {@code static void lock(Lock)}.
     */
    static String staticDescriptor(Handle method, Type receiver) {
        return switch (method.getTag()) {
            case Opcodes.H_INVOKESTATIC -> method.getDesc();
            case Opcodes.H_NEWINVOKESPECIAL ->
                Type.getMethodDescriptor(receiver, Type.getArgumentTypes(method.getDesc()));
            // Insert the receiver after the opening parenthesis of the descriptor.
            default -> "(" + receiver.getDescriptor() + method.getDesc().substring(1);
        };
    }
}
