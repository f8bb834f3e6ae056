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
 * The result of analysing the bytecode of a design's leak check. A design is the user's implementation under test. Its
 * leak check is the optional method {@code leakedTags(Consumer<String> report)}, which calls {@code report} for each
 * leak of saved tags that it finds.
 *
 * @param canReport whether {@code leakedTags} uses its parameter {@code report}; false if the design lacks the method
 * @param fieldsRead the names of the instance fields that {@code leakedTags} reads, either directly or through other
 *     methods of the user or of the design's superclasses; empty if the design lacks the method
 */
public record LeakCheckCode(boolean canReport, Set<String> fieldsRead) {
    private static final String SIGNATURE = "leakedTags(Ljava/util/function/Consumer;)V";

    /** The local variable that holds the first parameter of an instance method. */
    private static final int FIRST_PARAMETER = 1;

    /**
     * Analyses the {@code leakedTags} method of a design.
     *
     * @param className the full name of the design's class
     * @param classpath finds the class file for a full class name; gives null for a class that is not to be read
     */
    public static LeakCheckCode analyse(String className, Function<String, @Nullable URL> classpath) {
        String design = className.replace('.', '/');
        ReachableCode code = ReachableCode.read(design, classpath);
        // This list has one element, or is empty if the design does not implement the method.
        List<DesignMethod> leakedTags = code.resolve(design, SIGNATURE).toList();
        // Collect the field reads of leakedTags, and of all methods that it calls directly or indirectly.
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
