package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.HangDetector;
import java.util.HashSet;
import java.util.Set;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Makes a method charge the {@link HangDetector}'s budget for each backward jump, return and large one-dimensional
 * array. Each catch block calls {@link CallGuards#beforeCatch}.
 */
final class WorkCountingVisitor extends MethodVisitor {
    private final Set<Label> visitedLabels = new HashSet<>();

    private final Set<Label> catchBlocks = new HashSet<>();

    private boolean atCatchBlock;

    WorkCountingVisitor(MethodVisitor next) {
        super(Opcodes.ASM9, next);
    }

    private void emitStaticCall(Class<?> owner, String name, String descriptor) {
        super.visitMethodInsn(
                Opcodes.INVOKESTATIC, Type.getInternalName(owner), name, descriptor, /* isInterface= */ false);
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
            emitStaticCall(CallGuards.class, "beforeCatch", "(Ljava/lang/Throwable;)V");
        }
    }

    @Override
    public void visitJumpInsn(int opcode, Label to) {
        if (visitedLabels.contains(to)) {
            emitStaticCall(HangDetector.class, "count", "()V");
        }
        super.visitJumpInsn(opcode, to);
    }

    @Override
    public void visitInsn(int opcode) {
        boolean isReturn = opcode >= Opcodes.IRETURN && opcode <= Opcodes.RETURN;
        if (isReturn) {
            emitStaticCall(HangDetector.class, "count", "()V");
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
        emitStaticCall(HangDetector.class, "allocate", "(I)V");
    }
}
