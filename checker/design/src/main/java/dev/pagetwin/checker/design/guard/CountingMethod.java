package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.HangDetector;
import java.util.HashSet;
import java.util.Set;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Reports a method's returns, backward jumps and new arrays to the {@link HangDetector}, and guards its catch blocks.
 */
final class CountingMethod extends MethodVisitor {
    private final Set<Label> behind = new HashSet<>();
    private final Set<Label> catchBlocks = new HashSet<>();
    private boolean atCatchBlock;

    CountingMethod(MethodVisitor to) {
        super(Opcodes.ASM9, to);
    }

    private void call(Class<?> owner, String name, String descriptor) {
        super.visitMethodInsn(
                Opcodes.INVOKESTATIC, Type.getInternalName(owner), name, descriptor, /* isInterface= */ false);
    }

    /** A handler without a type is a finally block or releases a monitor, and must run. */
    @Override
    public void visitTryCatchBlock(Label start, Label end, Label handler, String type) {
        if (type != null) {
            catchBlocks.add(handler);
        }
        super.visitTryCatchBlock(start, end, handler, type);
    }

    @Override
    public void visitLabel(Label label) {
        behind.add(label);
        atCatchBlock = catchBlocks.contains(label);
        super.visitLabel(label);
    }

    /** A catch block's code starts after its stack map frame. */
    @Override
    public void visitFrame(int type, int localCount, Object[] locals, int stackCount, Object[] stack) {
        super.visitFrame(type, localCount, locals, stackCount, stack);
        if (atCatchBlock) {
            atCatchBlock = false;
            super.visitInsn(Opcodes.DUP);
            call(CallGuards.class, "beforeCatch", "(Ljava/lang/Throwable;)V");
        }
    }

    @Override
    public void visitJumpInsn(int opcode, Label to) {
        if (behind.contains(to)) {
            call(HangDetector.class, "count", "()V");
        }
        super.visitJumpInsn(opcode, to);
    }

    @Override
    public void visitInsn(int opcode) {
        if (opcode >= Opcodes.IRETURN && opcode <= Opcodes.RETURN) {
            call(HangDetector.class, "count", "()V");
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

    private void countElements() {
        super.visitInsn(Opcodes.DUP);
        call(HangDetector.class, "allocate", "(I)V");
    }
}
