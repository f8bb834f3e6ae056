package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.HangDetector;
import java.util.HashSet;
import java.util.Set;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Rewrites one method of a design (the implementation under test) so that the {@link HangDetector} can abort it. The
 * detector gives each step a budget of work, and the inserted calls use it up:
 *
 * <ul>
 *   <li>Each backward jump and each return counts once, which ends endless loops and runaway recursion.
 *   <li>A new one-dimensional array counts by its length, unless it is small.
 * </ul>
 *
 * <p>Each catch block also gets a call of {@link CallGuards#beforeCatch}, so that the design cannot swallow a fatal
 * error.
 */
final class WorkCountingVisitor extends MethodVisitor {
    /** The labels before the current instruction. A jump to one of them goes backward. */
    private final Set<Label> visitedLabels = new HashSet<>();

    /** The labels at which catch blocks start. */
    private final Set<Label> catchBlocks = new HashSet<>();

    /** Whether a catch block has just started, and still needs its call of {@code beforeCatch}. */
    private boolean atCatchBlock;

    WorkCountingVisitor(MethodVisitor next) {
        super(Opcodes.ASM9, next);
    }

    private void emitStaticCall(Class<?> owner, String name, String descriptor) {
        super.visitMethodInsn(
                Opcodes.INVOKESTATIC, Type.getInternalName(owner), name, descriptor, /* isInterface= */ false);
    }

    /**
     * Notes where a catch block starts. A handler without a type is left alone: it is a finally block or releases a
     * monitor, and must always run.
     */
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
     * Inserts the call of {@code beforeCatch}. ASM visits a catch block's label, then its stack map frame, and then its
     * code. So the call must be inserted here, and not in {@link #visitLabel}.
     */
    @Override
    public void visitFrame(int type, int localCount, Object[] locals, int stackCount, Object[] stack) {
        super.visitFrame(type, localCount, locals, stackCount, stack);
        if (atCatchBlock) {
            atCatchBlock = false;
            // Pass a copy of the caught exception's reference, which is on top of the stack.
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
