package dev.pagetwin.checker.design.lines;

import java.net.URL;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;

/**
 * The static fields that a design (the user's implementation under test) may read. They are found in the design's
 * bytecode, so the result also covers code that has not run yet.
 *
 * <p>A JUnit test might set such a field in order to configure the design. That would have no effect, because pagetwin
 * loads the design's classes anew. {@code TestStaticsCheck} uses this record to detect the mistake.
 *
 * @param reads an entry for each instruction that reads a static field
 * @param ownClasses the full names of the design's own classes, whose code was searched
 * @param calledClasses the full names of the other classes that the design calls, such as those of libraries
 */
public record StaticReads(List<Read> reads, Set<String> ownClasses, Set<String> calledClasses) {
    /**
     * One read of a static field.
     *
     * @param className the class that declares or inherits the field
     * @param field the field's name
     * @param asCache whether the field is read in order to call {@code computeIfAbsent} on it, as is usual for a cache
     */
    public record Read(String className, String field, boolean asCache) {}

    /**
     * Searches the code of a design.
     *
     * @param className the full name of the design's class
     * @param classpath finds the class file for a full class name; gives null if the class is not the design's own
     */
    public static StaticReads search(String className, Function<String, @Nullable URL> classpath) {
        StaticReads found = new StaticReads(new ArrayList<>(), new TreeSet<>(), new TreeSet<>());
        ReachableCode code = ReachableCode.read(className.replace('.', '/'), classpath);
        for (DesignMethod method : code.methods()) {
            found.ownClasses.add(fullName(method.owner().name));
            for (DesignMethod.Callee callee : method.allCallees()) {
                String owner = fullName(callee.owner());
                if (classpath.apply(owner) != null) {
                    found.ownClasses.add(owner);
                } else {
                    found.calledClasses.add(owner);
                }
            }
            for (AbstractInsnNode instruction : method.instructions()) {
                if (instruction instanceof FieldInsnNode field && field.getOpcode() == Opcodes.GETSTATIC) {
                    found.reads.add(new Read(fullName(field.owner), field.name, isCacheLookup(field)));
                }
            }
        }
        return found;
    }

    /**
     * Whether the read begins an expression such as {@code CACHE.computeIfAbsent(key, k -> ...)}. In bytecode, the read
     * of {@code CACHE} comes first, then the arguments, and then the call. Only simple arguments are skipped. After
     * any other instruction, a call of {@code computeIfAbsent} might be on another map.
     */
    private static boolean isCacheLookup(FieldInsnNode read) {
        AbstractInsnNode next = read.getNext();
        while (next != null && isSimpleArgument(next)) {
            next = next.getNext();
        }
        return next instanceof MethodInsnNode call && call.name.equals("computeIfAbsent");
    }

    /** Whether the instruction is a label, or pushes a constant, a local variable, a boxed value or a lambda. */
    private static boolean isSimpleArgument(AbstractInsnNode instruction) {
        // The opcodes up to ALOAD push constants and local variables. A label has the opcode -1.
        boolean isLabelConstantOrLocal = instruction.getOpcode() <= Opcodes.ALOAD;
        boolean createsLambda = instruction.getOpcode() == Opcodes.INVOKEDYNAMIC;
        boolean boxesValue = instruction instanceof MethodInsnNode call && call.name.equals("valueOf");
        return isLabelConstantOrLocal || createsLambda || boxesValue;
    }

    private static String fullName(String internalName) {
        return internalName.replace('/', '.');
    }
}
