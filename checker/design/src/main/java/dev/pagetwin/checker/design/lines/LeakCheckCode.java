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
 * What the bytecode of a design's own {@code leakedTags} does. A design without that method reads and reports nothing.
 *
 * @param canReport whether the method uses its parameter
 * @param fieldsRead the names of the instance fields that it reads, itself or in the user's methods that it calls
 */
public record LeakCheckCode(boolean canReport, Set<String> fieldsRead) {
    private static final String SIGNATURE = "leakedTags(Ljava/util/function/Consumer;)V";

    /** The local variable that holds the first parameter of an instance method. */
    private static final int FIRST_PARAMETER = 1;

    /**
     * Reads the code of a design.
     *
     * @param classpath finds the file of one of the design's own classes, by its full name
     */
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
