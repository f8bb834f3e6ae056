package dev.pagetwin.checker.design.guard;

import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/** Makes a method report to {@link JavaLocks} each monitor that it enters and, if it is a hook, its return. */
final class MonitorReportingVisitor extends MethodVisitor {
    private static final Set<String> HOOKS = Stream.of(ArchHooks.class, PageTableHooks.class, TagStorageHooks.class)
            .flatMap(hooks -> Stream.of(hooks.getMethods()))
            .map(hook -> hook.getName() + Type.getMethodDescriptor(hook))
            .collect(Collectors.toUnmodifiableSet());

    private final String className;
    private final String sourceFile;
    private final int access;
    private final String name;
    private final boolean isHook;
    private int line;

    MonitorReportingVisitor(
            MethodVisitor next, String className, String sourceFile, int access, String name, String descriptor) {
        super(Opcodes.ASM9, next);
        this.className = className;
        this.sourceFile = sourceFile;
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
            super.visitLdcInsn(Type.getObjectType(className));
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
            reportMonitor(sourceFile + ":" + line);
        } else if (isHook && isReturn) {
            emitCallOfJavaLocks("hookReturns", "()V");
        }
        super.visitInsn(opcode);
    }

    private void reportMonitor(String place) {
        super.visitLdcInsn(place);
        emitCallOfJavaLocks("entersMonitor", "(Ljava/lang/Object;Ljava/lang/String;)V");
    }

    private void emitCallOfJavaLocks(String method, String descriptor) {
        super.visitMethodInsn(
                Opcodes.INVOKESTATIC,
                Type.getInternalName(JavaLocks.class),
                method,
                descriptor,
                /* isInterface= */ false);
    }
}
