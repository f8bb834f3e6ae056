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
 * The static fields that a design's own code may read, found in its bytecode. So the list includes the reads in hooks
 * that have not run yet. {@code TestStaticsCheck} checks that no test has set these fields.
 *
 * @param reads the places where a field is read
 * @param ownClasses the full names of the classes whose code was searched
 * @param calledClasses the full names of the other classes that this code calls
 */
public record StaticReads(List<Read> reads, Set<String> ownClasses, Set<String> calledClasses) {
    /**
     * One read of a static field.
     *
     * @param className the class that declares or inherits the field
     * @param field the field's name
     * @param asCache whether the code goes on to call {@code computeIfAbsent}
     */
    public record Read(String className, String field, boolean asCache) {}

    /**
     * Searches the code of a design.
     *
     * @param classpath finds the file of one of the design's own classes, by its full name
     */
    public static StaticReads search(String className, Function<String, @Nullable URL> classpath) {
        StaticReads found = new StaticReads(new ArrayList<>(), new TreeSet<>(), new TreeSet<>());
        for (DesignMethod method :
                ReachableCode.read(className.replace('.', '/'), classpath).methods()) {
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
     * Whether {@code computeIfAbsent} is called on the value that the instruction reads. Only simple arguments may come
     * between the read and the call, since otherwise the call might be on another map.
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
        // The opcodes up to ALOAD push constants and local variables. Labels have a negative one.
        return instruction.getOpcode() <= Opcodes.ALOAD
                || instruction.getOpcode() == Opcodes.INVOKEDYNAMIC
                || instruction instanceof MethodInsnNode call && call.name.equals("valueOf");
    }

    private static String fullName(String internalName) {
        return internalName.replace('/', '.');
    }
}
