package dev.pagetwin.checker.design.lines;

import java.net.URL;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.VarInsnNode;

/**
 * What the bytecode of a design's {@code leakedTags} does: whether it uses its parameter, and which instance fields it
 * reads, directly or not. False and empty if the design lacks the method.
 */
public record LeakCheckCode(boolean canReport, Set<String> fieldsRead) {
    private static final String SIGNATURE = "leakedTags(Ljava/util/function/Consumer;)V";

    private static final int FIRST_PARAMETER = 1;

    public static LeakCheckCode analyse(String className, Function<String, @Nullable URL> classpath) {
        String design = className.replace('.', '/');
        ReachableCode code = ReachableCode.read(design, classpath);
        List<DesignMethod> leakedTags = code.resolve(design, SIGNATURE).toList();
        Set<String> fieldsRead = new HashSet<>();
        Set<DesignMethod> visited = new HashSet<>();
        Deque<DesignMethod> pending = new ArrayDeque<>(leakedTags);
        while (!pending.isEmpty()) {
            DesignMethod method = pending.remove();
            if (visited.add(method)) {
                for (AbstractInsnNode instruction : method.instructions()) {
                    if (instruction instanceof FieldInsnNode field && field.getOpcode() == Opcodes.GETFIELD) {
                        fieldsRead.add(field.name);
                    }
                }
                method.allCallees().stream().flatMap(code::possibleTargets).forEach(pending::add);
            }
        }
        return new LeakCheckCode(leakedTags.stream().anyMatch(LeakCheckCode::usesParameter), fieldsRead);
    }

    private static boolean usesParameter(DesignMethod method) {
        return method.instructions().stream()
                .anyMatch(instruction -> instruction instanceof VarInsnNode load
                        && load.getOpcode() == Opcodes.ALOAD
                        && load.var == FIRST_PARAMETER);
    }
}
